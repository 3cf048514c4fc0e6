// Event dispatch. Each entry point creates a Context, calls the module's handler and runs the
// deferred work.
#include "models/node/node.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "models/node/before_sleep.h"
#include "models/node/local_view.h"
#include "models/node/commands/dispatch.h"
#include "models/node/heartbeat_timers.h"
#include "models/node/migration/reconcile.h"
#include "models/node/persistence/persistence.h"
#include "models/node/modules.h"
#include "models/protocol/packet.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

// Reports a closed connection to clients whose commands a crash interrupted, and to any node with a
// MIGRATE to this node in progress.
void tell_disconnected(Context& context) {
  const auto message = std::make_shared<const protocol::Disconnected>();
  for (const sim::ActorId caller : context.state.unanswered) context.effects.reply(caller, message);
  context.state.unanswered.clear();
  if (!context.settings.data_links) return;
  for (const auto& [id, record] : context.config().nodes) {
    if (id != context.me()) context.effects.reply(context.actor_of(id), message);
  }
}

void end_event(Context& context) {
  after_migrate(context);
  finish(context);
  run_waiting(context);
}

}  // namespace

Node::Node(Settings settings, NodeState state)
    : settings_(std::move(settings)), state_(std::move(state)) {
  SIM_ASSERT(settings_ != nullptr && state_.config.nodes.contains(state_.config.me));
  SIM_ASSERT(state_.config.owner.size() == settings_->slots.count());
  SIM_ASSERT(state_.keys.size() == settings_->slots.count());
}

std::unique_ptr<sim::Actor> Node::clone() const { return std::make_unique<Node>(*this); }

void Node::encode(sim::Encoder& out) const {
  sim::encode(out, std::tie(state_.config, state_.memory, state_.keys, state_.expires,
                            state_.unlogged, state_.unanswered));
  if (settings_->migrations != Migrations::none) sim::encode(out, state_.jobs);
  if (settings_->can_crash) sim::encode(out, state_.written);
  if (settings_->power_loss) sim::encode(out, state_.synced);
}

void Node::enabled_steps(std::vector<sim::EnabledStep>& out) const {
  offer_steps(state_, *settings_, out);
}

void Node::append_basis_of_steps(std::vector<std::uint64_t>& out) const {
  node::append_basis_of_steps(state_, *settings_, out);
}

void Node::take(sim::StepCode code, sim::Effects& effects) {
  Context now = context(effects);
  row_of(code).take(now, code);
  end_event(now);
}

void Node::receive(sim::ActorId from, std::uint8_t stream, const sim::Message& message,
                   sim::Effects& effects) {
  Context now = context(effects);
  row_of(message).receive(now, {from, stream}, message);
  end_event(now);
}

void Node::no_answer(sim::ActorId, const sim::Message&, sim::Effects& effects) {
  effects.note("no reply; the full sync will be retried");
}

void Node::crash(sim::CrashKind kind) { lose_volatile(state_, *settings_, kind); }

void Node::restart(sim::Effects& effects) {
  Context now = context(effects);
  load_config(now);
  verify_config_with_data(now);
  revive_jobs(now);
  now.todo.update_state = true;
  finish(now);
  if (settings_->heartbeats == Heartbeats::ping_pong) greet_all(now);
  tell_disconnected(now);
}

sim::Sentence Node::step_text(sim::StepCode code) const {
  sim::Sentence sentence{.what = row_of(code).text(state_, *settings_, code)};
  if (step_kind(code) == StepKind::heartbeat) {
    sentence.does = "sends " + settings_->directory[step_node(code)].name + " a heartbeat";
  }
  return sentence;
}

bool Node::hears_while_busy(sim::ActorId, std::uint8_t stream) const {
  return stream == protocol::kDataReplies;
}

std::string Node::message_text(const sim::Message& message) const {
  return row_of(message).text(*settings_, message);
}

std::vector<sim::Fact> Node::beliefs() const { return node::beliefs(state_, *settings_); }

}  // namespace slotlab::node
