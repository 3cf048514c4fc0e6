// The synchronous operations of the design: a master waits until every member of its shard has
// acknowledged its replication stream.

#include <algorithm>

#include "models/node/handover/shard.h"
#include "models/node/migration/jobs.h"
#include "models/node/replies.h"

namespace slotlab::node::handover {
namespace {

struct PurposeRow {
  const char* subject;
  Rule rule;  // without it, the master does not wait
};
// Indexed by Purpose.
constexpr PurposeRow kPurposes[] = {{"SETSLOT", Rule::setslot_waits_for_shard},
                                    {"handover", Rule::setslot_waits_for_shard},
                                    {"RESTORE", Rule::restore_waits_for_shard},
                                    {"imported keys", Rule::restore_waits_for_shard}};
const PurposeRow& find_row(Purpose purpose) { return kPurposes[static_cast<std::size_t>(purpose)]; }

// Offsets are comparable only under one replication ID, and the model's links outlive it.
struct StreamMessage final : sim::Message {
  protocol::ReplicationId history;
  protocol::StreamEntry body;
  void encode(sim::Encoder& out) const override { sim::encode(out, std::tie(history, body)); }
};

bool has_reached(const NodeState& state, NodeId member, std::uint64_t offset) {
  const VolatileState& memory = state.memory;
  if (member == state.config.me) return true;
  if (!memory.attached.contains(member) || memory.syncing.contains(member)) return false;
  return offset <= find_or_default(memory.acknowledged, member);
}

// Every member knows that the slots are empty and where they go, so none can create another record.
void hand_over(Context& context, const PendingSetslot& pending) {
  for (const SlotClass slot : to_list(pending.slots)) {
    const ShardId target = own(context).slots[slot].target;
    if (target != kNoShard) create_record(context, slot, target);
  }
  if (pending.caller.actor == sim::kNoActor) return;
  // OK must mean that the new record survives this node.
  wait_for_shard(context, Purpose::setslot, {}, pending.timeout_ms, pending.caller);
}

void finish_wait(Context& context, const PendingSetslot& pending) {
  switch (pending.purpose) {
    case Purpose::setslot:
    case Purpose::restore:
      return send_reply(context, pending.caller, Reply::ok());
    case Purpose::hand_over:
      return hand_over(context, pending);
    case Purpose::prepare:
      if (const Job* job = find_active_job(context, pending.slots)) {
        send_job_message(context, *job, JobMessage::Kind::request);
      }
      return;
  }
}

void finish_ready_waits(Context& context) {
  const auto is_ready = [&](const PendingSetslot& each) {
    return !context.rule(find_row(each.purpose).rule) ||
           has_shard_reached(context.state, each.offset);
  };
  std::vector<PendingSetslot>& waits = context.memory().pending;
  while (true) {
    const auto ready = std::ranges::find_if(waits, is_ready);
    if (ready == waits.end()) return;
    const PendingSetslot pending = std::move(*ready);
    waits.erase(ready);
    finish_wait(context, pending);
  }
}

// The wait of a job that has ended must not complete the next job for the same slots.
void drop_waits_without_job(Context& context) {
  std::erase_if(context.memory().pending, [&](const PendingSetslot& each) {
    if (each.purpose != Purpose::prepare) return false;
    const Job* job = find_active_job(context, each.slots);
    return job == nullptr || job->phase != JobPhase::paused;
  });
}

// Starts the handovers that need no command, also after a timeout, a restart or a failover.
void start_atomic_handovers(Context& context) {
  SlotSet due;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    if (is_ours(context, slot) && own(context).slots[slot].is_atomic) due.add(slot);
  }
  for (const PendingSetslot& pending : context.memory().pending) {
    if (pending.purpose == Purpose::hand_over) due.remove_all(pending.slots);
  }
  if (!due.empty()) wait_for_shard(context, Purpose::hand_over, due);
}

}  // namespace

// Not NOREPLICAS, which valkey-cli ignores in step 5.
Reply make_no_replicas_error() { return err("Not every member of the shard is reachable"); }

bool has_shard_reached(const NodeState& state, std::uint64_t offset) {
  return std::ranges::all_of(state.config.handover->roster,
                             [&](NodeId member) { return has_reached(state, member, offset); });
}

bool can_redirect(const NodeState& state, const NodeSettings& settings, SlotClass slot) {
  if (may_target_lack_record(state, state.config.handover->slots[slot])) return false;
  if (!is_master(state) || !settings.dialect.has(Rule::setslot_waits_for_shard)) return true;
  for (const NodeId id : state.config.handover->roster) {
    // Clients do not wait for a failed member. If it is promoted, it lacks other writes too.
    const bool has_failed = !state.config.nodes.contains(id) || state.config.nodes.at(id).fail;
    if (!has_failed && !has_reached(state, id, state.memory.redirect_offset)) return false;
  }
  return true;
}

void wait_for_shard(Context& context, Purpose purpose, const SlotSet& slots,
                    std::uint64_t timeout_ms, const Caller& caller) {
  add_pending(context, {.args = {find_row(purpose).subject},
                        .caller = caller,
                        .timeout_ms = timeout_ms,
                        .offset = context.memory().offset,
                        .acknowledged = {},
                        .purpose = purpose,
                        .slots = slots});
}

bool is_waiting(const NodeState& state, Purpose purpose, SlotClass slot) {
  return std::ranges::any_of(state.memory.pending, [&](const PendingSetslot& each) {
    return each.purpose == purpose && each.slots.has(slot);
  });
}

void send_in_stream(Context& context, NodeId to, sim::MessagePtr message) {
  if (context.uses_handover()) {
    auto tagged = std::make_shared<StreamMessage>();
    tagged->history = context.memory().history.id;
    tagged->body.message = std::exchange(message, tagged);
  }
  context.effects.send(context.actor_of(to), protocol::kReplication, std::move(message));
}

const sim::Message& get_body(const sim::Message& sent) {
  const auto* tagged = sim::cast_message<StreamMessage>(sent);
  return tagged == nullptr ? sent : *tagged->body.message;
}

bool is_outdated(const NodeState& state, const sim::Message& sent) {
  const auto* tagged = sim::cast_message<StreamMessage>(sent);
  return tagged != nullptr && tagged->history != state.memory.history.id;
}

void fail_wait(Context& context, const PendingSetslot& pending) {
  if (pending.caller.actor != sim::kNoActor) {
    send_reply(context, pending.caller, make_no_replicas_error());
  } else if (Job* job = find_active_job(context, pending.slots)) {
    fail_job(context, *job, "Not every member of the shard is reachable (the slots may yet move)");
  }
}

void reconcile(Context& context) {
  record_role_change(context);
  drop_waits_without_job(context);
  if (!is_master(context.state)) {
    for (const auto& each : std::exchange(context.memory().pending, {})) fail_wait(context, each);
  } else if (!context.memory().manual.running) {  // a manual failover needs a constant offset
    start_atomic_handovers(context);
    finish_ready_waits(context);
  }
  if (!context.todo.update_state) return;  // every change of their inputs sets it
  derive_slot_table(context);
  derive_roles(context);
}

}  // namespace slotlab::node::handover
