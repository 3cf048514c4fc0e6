// The synchronous operations of the design: a master waits until every member of its shard has
// acknowledged its replication stream or, to take the slots of a lost shard, for every node.

#include <algorithm>

#include "models/node/handover/shard.h"
#include "models/node/heartbeat.h"
#include "models/node/migration/jobs.h"
#include "models/node/replies.h"

namespace slotlab::node::handover {
namespace {

struct PurposeRow {
  const char* subject;
  Rule rule;  // without it, the master does not wait
};
// Indexed by Purpose.
constexpr PurposeRow kPurposes[] = {
    {"SETSLOT", Rule::setslot_waits_for_shard}, {"handover", Rule::setslot_waits_for_shard},
    {"RESTORE", Rule::restore_waits_for_shard}, {"imported keys", Rule::restore_waits_for_shard},
    {"new member", Rule::join_waits_for_shard}, {"reassignment", Rule::slot_records},
    {"promise", Rule::destination_promises}};
const PurposeRow& find_row(Purpose purpose) { return kPurposes[static_cast<std::size_t>(purpose)]; }

// Offsets are comparable only under one replication ID, and the model's links outlive it.
struct StreamMessage final : sim::Message {
  protocol::ReplicationId history;
  protocol::StreamEntry body;
  void encode(sim::Encoder& out) const override { sim::encode(out, std::tie(history, body)); }
};

// True if the sender of a heartbeat has this node's terms and records of `slots`, and
// knows no other node that could tell it newer ones.
bool has_same_view(Context& context, const protocol::Packet& packet, const SlotSet& slots) {
  for (const SlotClass slot : to_list(slots)) {
    if (packet.handover->records[slot] != own(context).slots[slot].record) return false;
  }
  const auto is_known = [&](const auto& entry) { return is_known_node(context.state, entry.node); };
  return packet.handover->terms == own(context).terms &&
         std::ranges::all_of(packet.gossip, is_known);
}

bool have_all_nodes_acknowledged(Context& context, const PendingSetslot& pending) {
  return std::ranges::all_of(context.config().nodes, [&](const auto& entry) {
    // A node that has just sent MEET must hear from the cluster first.
    if (entry.second.handshake) return !pending.acknowledged.empty();
    const bool is_me = context.actor_of(entry.first) == context.actor_of(context.me());  // any ID
    return is_me || pending.acknowledged.contains(entry.first);
  });
}

bool has_reached(const NodeState& state, NodeId member, std::uint64_t offset) {
  const VolatileState& memory = state.memory;
  if (member == state.config.me) return true;
  if (!memory.attached.contains(member) || memory.syncing.contains(member)) return false;
  return offset <= find_or_default(memory.acknowledged, member);
}

// OK must mean that a new record survives this node.
void reply_once_replicated(Context& context, const PendingSetslot& pending) {
  if (pending.caller.actor == sim::kNoActor) return;
  wait_for_shard(context, Purpose::setslot, {}, pending.timeout_ms, pending.caller);
}

bool needs_promise(Context& context, const SlotSet& slots) {
  const auto is_lacking = [&](SlotClass slot) { return lacks_promise(context.state, slot); };
  return context.rule(Rule::destination_promises) &&
         std::ranges::any_of(to_list(slots), is_lacking);
}

// Every member knows that the slots are empty and where they go, so none can create another record.
// A cancelled migration ends with the same record, whether its destination has left or is lost.
void hand_over(Context& context, const PendingSetslot& pending) {
  bool has_left = false;
  for (const SlotClass slot : to_list(pending.slots)) {
    const SlotState mine = own(context).slots[slot];
    if (mine.target == kNoShard) continue;
    has_left = mine.is_cancelled || is_dissolved(context.state, mine.target);
    has_left ? create_assignment(context, slot) : create_record(context, slot, mine.target);
  }
  if (!has_left || pending.caller.actor == sim::kNoActor)
    return reply_once_replicated(context, pending);
  send_reply(context, pending.caller, err("The destination has left its shard"));
}

// A new record of any of the slots, or another node's attempt, has emptied `pending.slots`.
void finish_reassignment(Context& context, const PendingSetslot& pending) {
  const auto is_lost = [&](SlotClass slot) {
    const SlotState& mine = own(context).slots[slot];
    const ShardId shard = is_ours(context, slot) ? mine.target : mine.record.shard;
    return is_gone(context.state, shard) || is_dissolved(context.state, shard);
  };
  const std::vector<SlotClass> slots = to_list(pending.slots);
  if (slots.empty() || !std::ranges::all_of(slots, is_lost)) return fail_wait(context, pending);
  if (is_ours(context, slots.front())) {  // STABLE: no successor may continue the migration
    own(context).slots[slots.front()].is_cancelled = true;
    replicate(context, pending.slots);
    restart_waits(context);
    wait_for_shard(context, Purpose::hand_over, pending.slots);
  } else {
    for (const SlotClass slot : slots) create_assignment(context, slot);
  }
  reply_once_replicated(context, pending);
}

void finish_wait(Context& context, const PendingSetslot& pending) {
  switch (pending.purpose) {
    case Purpose::setslot:
    case Purpose::restore:
      return send_reply(context, pending.caller, Reply::ok());
    case Purpose::hand_over:
      return hand_over(context, pending);
    case Purpose::reassign:
      return finish_reassignment(context, pending);
    case Purpose::prepare:
      if (const Job* job = find_active_job(context, pending.slots)) {
        send_job_message(context, *job, JobMessage::Kind::request);
      }
      return;
    case Purpose::promise:
      for (const SlotClass slot : to_list(pending.slots))
        own(context).slots[slot].is_confirmed = true;
      context.todo.broadcast = true;
      return;
    case Purpose::admit:
      for (auto& [id, member] : own(context).roster) member.is_admitted = true;
      return replicate(context, {});
  }
}

void finish_ready_waits(Context& context) {
  const auto is_ready = [&](const PendingSetslot& each) {
    if (each.purpose == Purpose::reassign && !have_all_nodes_acknowledged(context, each))
      return false;
    if (each.purpose == Purpose::hand_over && needs_promise(context, each.slots)) return false;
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

// Starts the waits that need no command, also after a timeout, a restart or a failover.
void start_background_waits(Context& context) {
  SlotSet due;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const SlotState& mine = own(context).slots[slot];
    if (!is_ours(context, slot)) continue;
    const bool is_automatic = mine.is_atomic || stays(context.state, mine);
    if (is_automatic && !needs_promise(context, make_set(slot))) due.add(slot);
  }
  bool needs_admission = std::ranges::any_of(
      own(context).roster, [](const auto& entry) { return !entry.second.is_admitted; });
  for (const PendingSetslot& pending : context.memory().pending) {
    if (pending.purpose == Purpose::hand_over) due.remove_all(pending.slots);
    if (pending.purpose == Purpose::admit) needs_admission = false;
  }
  if (!due.empty()) wait_for_shard(context, Purpose::hand_over, due);
  if (needs_admission) wait_for_shard(context, Purpose::admit, {});
}

}  // namespace

// Not NOREPLICAS, which valkey-cli ignores in step 5.
Reply make_no_replicas_error() { return err("Not every member of the shard is reachable"); }

bool has_shard_reached(const NodeState& state, std::uint64_t offset) {
  return std::ranges::all_of(state.config.handover->roster, [&](const auto& entry) {
    return has_reached(state, entry.first, offset);
  });
}

bool can_redirect(const NodeState& state, const NodeSettings& settings, SlotClass slot) {
  if (may_target_lack_record(state, state.config.handover->slots[slot])) return false;
  if (!is_master(state) || !settings.dialect.has(Rule::setslot_waits_for_shard)) return true;
  for (const auto& [id, member] : state.config.handover->roster) {
    // Clients do not wait for a failed member. If it is promoted, it lacks other writes too.
    const bool has_failed = !state.config.nodes.contains(id) || state.config.nodes.at(id).fail;
    if (!member.is_admitted || has_failed) continue;
    if (!has_reached(state, id, state.memory.redirect_offset)) return false;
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

void restart_waits(Context& context) {
  for (PendingSetslot& pending : context.memory().pending) {
    pending.offset = context.memory().offset;
    pending.acknowledged.clear();
  }
}

void process_packet(Context& context, NodeId sender, const protocol::Packet& packet) {
  for (PendingSetslot& pending : context.memory().pending) {
    if (pending.purpose != Purpose::reassign || !is_heartbeat(packet.header.type)) continue;
    if (packet.handover->attempts != own(context).attempts) continue;  // it predates the command
    pending.acknowledged.erase(sender);
    if (has_same_view(context, packet, pending.slots)) pending.acknowledged.insert(sender);
  }
  receive_gossip(context, sender, *packet.handover);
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
  const auto* tagged = dynamic_cast<const StreamMessage*>(&sent);
  return tagged == nullptr ? sent : *tagged->body.message;
}

bool is_outdated(const NodeState& state, const sim::Message& sent) {
  const auto* tagged = dynamic_cast<const StreamMessage*>(&sent);
  return tagged != nullptr && tagged->history != state.memory.history.id;
}

void fail_wait(Context& context, const PendingSetslot& pending) {
  if (pending.caller.actor != sim::kNoActor) {
    Reply error = make_no_replicas_error();
    if (pending.purpose == Purpose::reassign) {
      error = err("Not every node has confirmed that the slot's shard is gone");
    } else if (pending.purpose == Purpose::hand_over && needs_promise(context, pending.slots)) {
      error = err("Not every member of the destination's shard is reachable");
    }
    send_reply(context, pending.caller, error);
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
    start_background_waits(context);
    finish_ready_waits(context);
  }
  if (!context.todo.update_state) return;  // every change of their inputs sets it
  derive_slot_table(context);
  derive_roles(context);
}

}  // namespace slotlab::node::handover
