// Event dispatch. Each entry point creates a Context, calls the module's handler and runs the
// deferred work.
#include "models/node/node.h"

#include <utility>

#include "models/node/before_sleep.h"
#include "models/node/commands/dispatch.h"
#include "models/node/handover_hooks.h"
#include "models/node/heartbeat_timers.h"
#include "models/node/lag.h"
#include "models/node/local_view.h"
#include "models/node/migration/reconcile.h"
#include "models/node/modules.h"
#include "models/node/ownership/setslot.h"
#include "models/node/persistence/persistence.h"
#include "models/node/replication.h"
#include "models/node/served_settings.h"
#include "models/protocol/packet.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

// Whether the connections between nodes, other than the cluster bus, carry anything in this run.
bool uses_node_connections(const NodeSettings& settings) {
  return settings.data_links || settings.reports_link || settings.uses_wait ||
         settings.mixed_versions || settings.dialect.has(Rule::setslot_replicated_first);
}

// Reports a closed connection to clients whose commands a crash interrupted, to replicas, and to
// any node with a MIGRATE to this node in progress.
void notify_disconnected(Context& context) {
  const auto message = std::make_shared<const protocol::Disconnected>();
  for (const sim::ActorId caller : context.state.interrupted_clients)
    context.effects.reply(caller, message);
  context.state.interrupted_clients.clear();
  if (!uses_node_connections(context.settings)) return;
  for (const auto& [id, record] : context.config().nodes) {
    if (id != context.me()) context.effects.reply(context.actor_of(id), message);
  }
}

}  // namespace

void Node::finish_event(Context& event) {
  resume_after_migrate(event);
  end_skipped_rejoin_delay(event);
  before_sleep(event);
  run_postponed_commands(event);
  if (end_late_work(event)) before_sleep(event);
  if (!event.new_settings) return hold_outputs(event);
  settings_ = event.new_settings;
  Context reconfigured = context(event.effects);
  reconfigured.todo.update_state = true;
  before_sleep(reconfigured);
  hold_outputs(reconfigured);
}

Node::Node(Settings settings, NodeState state)
    : settings_(std::move(settings)), state_(std::move(state)) {
  SIM_ASSERT(settings_ != nullptr && state_.config.nodes.contains(state_.config.me));
  SIM_ASSERT(state_.config.owner.size() == settings_->slots.count());
  SIM_ASSERT(state_.keys.size() == settings_->slots.count());
}

std::unique_ptr<sim::Actor> Node::clone() const { return std::make_unique<Node>(*this); }

void Node::clone_into(std::unique_ptr<sim::Actor>& copy) const {
  if (!copy) return Actor::clone_into(copy);
  static_cast<Node&>(*copy) = *this;
}

[[gnu::flatten]] void Node::encode(sim::Encoder& out) const {
  sim::encode(out, std::tie(state_.config, state_.memory, state_.keys, state_.expires,
                            state_.unlogged, state_.interrupted_clients, state_.histories_started));
  if (settings_->migrations != AtomicMigration::none) sim::encode(out, state_.jobs);
  if (settings_->can_crash) sim::encode(out, state_.written);
  if (settings_->power_loss) sim::encode(out, state_.synced);
  if (settings_->loads_dump()) sim::encode(out, state_.dump);
  if (settings_->tracks_removals) sim::encode(out, state_.removed_keys);
  sim::encode(out, state_.pending_dump);
  if (settings_->mixed_versions) sim::encode(out, settings_->upgrade != nullptr);
}

[[gnu::flatten]] bool Node::is_unchanged_from(const sim::Actor& original) const {
  const Node& other = static_cast<const Node&>(original);
  return settings_ == other.settings_ && state_ == other.state_;
}

// A manual failover compares only two byte counts. The model counts commands and no PINGs, so it
// cannot decide whether those of unrelated streams are equal. Valkey resets a replica's offset when
// it changes shards.
// SOURCE: Redis 8.8.0, clusterHandleManualFailover in src/cluster_legacy.c.
std::string Node::describe_omission() const {
  if (state_.config.handover) return handover::describe_omission(state_, *settings_);
  if (state_.memory.has_aborted)
    return settings_->directory[me()].name + " aborts: " + kSetslotInTransaction;
  const ManualFailover& manual = state_.memory.manual;
  if (!manual.offset_known || manual.can_start || !settings_->has_writers ||
      settings_->dialect.descends_from(Release::valkey_8_0)) {
    return {};
  }
  const ReplicationHistory& history = state_.memory.history;
  const bool follows_stream =
      !needs_full_sync(state_) || (history.id.is_set() && !history.from_disk);
  const bool may_be_equal = manual.master_offset == 0 || state_.memory.offset != 0;
  if (follows_stream || !may_be_equal || has_reached_paused_offset(state_)) return {};
  return "CLUSTER FAILOVER reaches " + settings_->directory[me()].name +
         " before its first sync. Redis promotes it if the offsets happen to be equal, which the "
         "model omits; wait for master_link_status:up, or add --server";
}

void Node::enabled_steps(std::vector<sim::EnabledStep>& out) const {
  append_enabled_steps(state_, *settings_, out);
}

void Node::append_enabled_cache_key(std::vector<std::uint64_t>& out) const {
  node::append_enabled_cache_key(state_, *settings_, out);
}

void Node::take(sim::StepCode code, sim::Effects& effects) {
  Context ctx = context(effects);
  find_handler(code).fire(ctx, code);
  finish_event(ctx);
}

void Node::receive(sim::ActorId from, std::uint8_t stream, const sim::Message& message,
                   sim::Effects& effects) {
  Context ctx = context(effects);
  if (handover::is_outdated(state_, message)) return ctx.record(Effect::ignore, Trigger::late);
  const sim::Message& body = handover::get_body(message);
  find_handler(body).receive(ctx, {from, stream}, body);
  finish_event(ctx);
}

void Node::wake(sim::Effects& effects) {
  Context ctx = context(effects);
  continue_iteration(ctx);
  finish_event(ctx);
  Context finished = context(effects);
  end_iteration(finished);
}

void Node::on_call_failed(sim::ActorId, const sim::Message&, sim::Effects& effects) {
  context(effects).record(Effect::retry, Trigger::sync);
}

void Node::crash(sim::CrashKind kind, sim::Effects& effects) {
  const auto before = effects.wants_notes ? std::optional(state_) : std::nullopt;
  Settings next = settings_->served ? settings_->served->saved : nullptr;  // undoes CONFIG SET
  if (settings_->upgrade) next = settings_->upgrade;
  state_.unlogged.insert(loop_.unflushed_deletions.begin(), loop_.unflushed_deletions.end());
  loop_ = {};
  discard_volatile_state(state_, settings_->upgrade ? *next : *settings_, kind);
  if (next) settings_ = next;
  if (before) record_discarded_state(context(effects), *before);
}

void Node::restart(sim::Effects& effects) {
  Context ctx = context(effects);
  load_config(ctx);
  verify_config_with_data(ctx);
  recover_jobs(ctx);
  ctx.todo.update_state = true;
  before_sleep(ctx);
  if (settings_->heartbeats == Heartbeats::ping_pong) ping_all_peers(ctx);
  notify_disconnected(ctx);
  hold_outputs(ctx);
}

void Node::resume() {
  if (settings_->timed_guards) return;  // Its timers have kept running.
  for (Job& job : state_.jobs.list) job.was_stalled = job.pauses_writes();
}

sim::EventLabel Node::describe_step(sim::StepCode code) const {
  sim::EventLabel label{.description = find_handler(code).text(state_, *settings_, code)};
  if (step_kind(code) == StepKind::heartbeat) {
    label.summary = "sends " + settings_->directory[step_node(code)].name + " a heartbeat";
  }
  label.id.args = identify_step(state_, *settings_, code);
  return label;
}

bool Node::accepts_while_blocked(sim::ActorId, std::uint8_t stream) const {
  return stream == protocol::kDataReplies;
}

std::vector<std::string> Node::identify_message(const sim::Message& message) const {
  const sim::Message& body = handover::get_body(message);
  return find_handler(body).identify(*settings_, body);
}

std::string Node::describe_message(const sim::Message& message) const {
  const sim::Message& body = handover::get_body(message);
  return find_handler(body).text(*settings_, body);
}

std::vector<sim::Fact> Node::local_view() const { return node::local_view(state_, *settings_); }

}  // namespace slotlab::node
