// The replica executes and acknowledges SETSLOT. The master counts acknowledgements, then executes
// the command or times out.
// SOURCE: Valkey 8.0.1, clusterCommandSetSlot in src/cluster_legacy.c.
#include "models/node/commands/replicated_setslot.h"

#include <fmt/format.h>

#include <algorithm>
#include <bitset>
#include <utility>

#include "models/node/before_sleep.h"
#include "models/node/blocked_clients.h"
#include "models/node/event_loop.h"
#include "models/node/failover/manual.h"
#include "models/node/handover_hooks.h"
#include "models/node/modules.h"
#include "models/node/ownership/setslot.h"
#include "models/node/replication.h"
#include "models/node/replies.h"
#include "models/protocol/rules.h"
#include "models/protocol/slot_migration.h"

namespace slotlab::node {
namespace {

void on_replicated(Context& context, Sender, const protocol::ReplicatedCommand& command) {
  if (apply_replicated(context, command) != ApplyResult::run_setslot) return;
  if (context.uses_handover()) return handover::apply_update(context, *command.handover);
  const Reply reply = context.rule(Rule::setslot_replicated_first)
                          ? run_setslot_now(context, command.args)
                          : setslot(context, command.args);
  if (reply.is_error())
    context.record(Effect::end_setslot, Trigger::replication, {.message = reply.text});
  // This comes last, because a replica that follows its last slot closes the link first.
  acknowledge(context, command.master, command.offset);
}

// The backlog of a promoted replica also has messages of its former master.
template <class Message>
void receive_from_master(Context& context, NodeId master, const sim::Message& stored) {
  const auto* original = dynamic_cast<const Message*>(&stored);
  if (original == nullptr) return;
  Message message = *original;
  message.master = master;
  find_handler(message).receive(context, {context.actor_of(master), protocol::kReplication},
                                message);
}

// Unlike a snapshot, the backlog lacks any SETSLOT that ran while no replica was online.
void on_sync_continue(Context& context, Sender, const protocol::SyncContinue& reply) {
  resume_replication(context, reply);
  apply_stream(context, reply.commands);
}

void on_acknowledged(Context& context, Sender, const protocol::ReplicationAck& ack) {
  auto& pending = context.memory().pending;
  context.memory().syncing.erase(ack.replica);
  record_replica_offset(context, ack.replica, ack.offset);
  if (context.uses_handover() || !context.memory().attached.contains(ack.replica)) return;
  for (PendingSetslot& each : pending) {
    if (ack.offset >= each.offset) each.acknowledged.insert(ack.replica);
  }
  const auto is_ready = [](const PendingSetslot& each) {
    return each.acknowledged.size() >= each.needed;
  };
  std::vector<PendingSetslot> ready = filter_to_vector(pending, is_ready);
  std::erase_if(pending, is_ready);
  // The newest comes first. SOURCE: Valkey 9.1.0, blockClientForReplicaAck in src/blocked.c.
  std::ranges::reverse(ready);
  for (const PendingSetslot& each : ready) finish_setslot(context, each.caller, each.args);
}

void enable_setslot_timeouts(const NodeState& state, const NodeSettings& settings,
                             EnabledSteps& out) {
  if (!settings.dialect.has(protocol::Rule::setslot_replicated_first)) return;
  std::bitset<256> seen;  // further commands take turns with the last timer
  for (const PendingSetslot& pending : state.memory.pending) {
    if (seen[pending.timer]) continue;
    seen.set(pending.timer);
    if (pending.timeout_ms == 0) continue;
    out.push_back(
        make_timer(make_step(StepKind::setslot_timeout, 0u, pending.timer), pending.timeout_ms));
  }
}

void on_setslot_timeout(Context& context, sim::StepCode code) {
  auto& pending = context.memory().pending;
  const auto position = std::ranges::find(pending, step_b(code), &PendingSetslot::timer);
  const PendingSetslot expired = *position;
  pending.erase(position);
  if (context.uses_handover()) return handover::fail_wait(context, expired);
  context.record(Effect::end_setslot, Trigger::timeout);
  send_reply(context, expired.caller,
             Reply::error("NOREPLICAS Not enough good replicas to write."));
}

std::string format_setslot_timeout(const NodeState&, const NodeSettings&, sim::StepCode code) {
  return fmt::format("times out replicating pending SETSLOT {}", step_b(code) + 1);
}

}  // namespace

void finish_setslot(Context& context, const Caller& caller, const Args& args) {
  if (writes_are_paused(context.state)) {
    context.memory().waiting.push_back({.caller = caller, .args = args, .is_replicated = true});
    return context.record(Effect::wait);
  }
  context.record(Effect::end_setslot);
  Reply reply = resume_setslot(context, args);
  // SOURCE: Valkey 8.0.1, beforeSleep, in which blockedBeforeSleep follows clusterBeforeSleep.
  defer_work_to_next_iteration(context);
  before_sleep(context);
  send_reply(context, caller, std::move(reply));
}

void apply_stream(Context& context, const std::vector<protocol::StreamEntry>& entries) {
  const NodeId master = context.memory().replicating_from;
  for (const protocol::StreamEntry& entry : entries) {
    receive_from_master<protocol::ReplicatedCommand>(context, master, *entry.message);
    receive_from_master<protocol::ReplicatedJob>(context, master, *entry.message);
  }
}

std::vector<TimerHandler> replicated_setslot_steps() {
  return {{StepKind::setslot_timeout, enable_setslot_timeouts, on_setslot_timeout,
           format_setslot_timeout}};
}

std::vector<MessageHandler> replicated_setslot_messages() {
  return {make_message_handler<protocol::ReplicatedCommand, on_replicated>(),
          make_message_handler<protocol::SyncContinue, on_sync_continue>(),
          make_message_handler<protocol::ReplicationAck, on_acknowledged>()};
}

}  // namespace slotlab::node
