// The replica executes and acknowledges SETSLOT. The master counts acknowledgements, then executes
// the command or times out.
// SOURCE: Valkey 8.0.1, clusterCommandSetSlot in src/cluster_legacy.c.
#include "models/node/commands/replicated_setslot.h"

#include <fmt/format.h>

#include <utility>

#include "models/node/before_sleep.h"
#include "models/node/ownership/setslot.h"
#include "models/node/replication.h"
#include "models/node/replies.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

constexpr sim::Duration kSetslotTimeout = sim::milliseconds(2000);

Caller make_caller(const PendingSetslot& pending) {
  return {.actor = pending.caller, .connection = pending.connection};
}

void on_replicated(Context& context, Sender, const protocol::ReplicatedCommand& command) {
  if (apply_replicated(context, command) != ApplyResult::run_setslot) return;
  const Reply reply = setslot_from_master(context, command.args);
  if (reply.is_error()) context.effects.note("replicated SETSLOT rejected: {}", reply.text);
  if (!context.settings.uses_wait) acknowledge(context, command.master, command.offset);
}

void on_acknowledged(Context& context, Sender, const protocol::ReplicationAck& ack) {
  auto& pending = context.memory().pending;
  context.memory().syncing.erase(ack.replica);
  record_replica_offset(context, ack.replica, ack.offset);
  for (PendingSetslot& each : pending) {
    if (ack.offset >= each.offset) each.acknowledged.insert(ack.replica);
  }
  while (!pending.empty() && pending.front().acknowledged.size() >= pending.front().needed) {
    const PendingSetslot ready = std::move(pending.front());
    pending.erase(pending.begin());
    context.effects.note_routine("SETSLOT resumed: the replicas acknowledged it");
    Reply reply = resume_setslot(context, ready.args);
    before_sleep(context);
    send_reply(context, make_caller(ready), std::move(reply));
  }
}

void enable_setslot_timeouts(const NodeState& state, const NodeSettings& settings,
                             EnabledSteps& out) {
  if (!settings.dialect.has(protocol::Rule::setslot_replicated_first)) return;
  for (std::size_t i = 0; i < state.memory.pending.size(); ++i) {
    if (!state.memory.pending[i].times_out) continue;
    out.push_back({.code = make_step(StepKind::setslot_timeout, 0u, static_cast<std::uint32_t>(i)),
                   .delay_min = kSetslotTimeout,
                   .delay_max = kSetslotTimeout});
  }
}

void on_setslot_timeout(Context& context, sim::StepCode code) {
  auto& pending = context.memory().pending;
  const PendingSetslot expired = pending.at(step_b(code));
  pending.erase(pending.begin() + step_b(code));
  context.effects.note("SETSLOT timed out: the replicas did not acknowledge it");
  send_reply(context, make_caller(expired),
             Reply::error("NOREPLICAS Not enough good replicas to write."));
}

std::string format_setslot_timeout(const NodeState&, const NodeSettings&, sim::StepCode code) {
  return fmt::format("times out replicating pending SETSLOT {}", step_b(code) + 1);
}

}  // namespace

std::span<const TimerHandler> replicated_setslot_steps() {
  static constexpr TimerHandler kHandlers[] = {{StepKind::setslot_timeout, enable_setslot_timeouts,
                                                on_setslot_timeout, format_setslot_timeout}};
  return kHandlers;
}

std::vector<MessageHandler> replicated_setslot_messages() {
  return {make_message_handler<protocol::ReplicatedCommand, on_replicated>(),
          make_message_handler<protocol::ReplicationAck, on_acknowledged>()};
}

}  // namespace slotlab::node
