// Slot records: how they spread, and the slot table that follows from them.

#include <algorithm>

#include "models/node/handover/shard.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/node/serving/keyspace.h"

namespace slotlab::node::handover {
namespace {

constexpr auto is_last_term = [](const auto& entry) { return entry.second.is_dissolved; };

protocol::ShardUpdate make_update(const HandoverState& state, const SlotSet& slots) {
  protocol::ShardUpdate update{.terms = state.terms, .roster = state.roster};
  for (const SlotClass slot : to_list(slots)) update.slots[slot] = state.slots[slot];
  // A node that knows that a shard is dissolved must know every record that it has created.
  if (update.slots.size() < state.slots.size()) erase_if(update.terms, is_last_term);
  return update;
}

bool is_kept_by(const SlotState& slot, ShardId shard) {
  return slot.record.shard == shard || slot.source != kNoShard;
}

// A migration belongs to one record, so a newer record normally closes the slot.
SlotState advance_state(Context& context, SlotClass slot, const SlotState& old, SlotRecord record) {
  SlotState next{.record = record};
  if (record.shard == own(context).shard) return next;
  if (old.target == record.shard) next.target = old.target;
  // SETSLOT IMPORTING can arrive before the record of the source that it names.
  const bool is_early_import =
      old.source == record.shard && !old.is_atomic && is_master(context.state);
  // Only a chain of handovers shows that the new owner has every key.
  const bool is_unrelated = old.has_orphans || record.assignment != old.record.assignment;
  // That a replica is empty shows nothing: keys can be in flight in the replication stream.
  const bool may_have_keys = !is_master(context.state) || has_keys(context.state, slot);
  next.has_orphans = is_unrelated && is_kept_by(old, own(context).shard) && may_have_keys;
  if (is_early_import || next.has_orphans) next.source = record.shard;
  return next;
}

NodeId derive_owner(Context& context, const SlotState& slot) {
  // The source replies ASK until the destination has the record, so clients are never in a loop.
  if (stays(context.state, slot) || find_master(context.state, slot.target) != kNoNode) {
    return find_master(context.state, own(context).shard);
  }
  const NodeId master = find_master(context.state, slot.record.shard);
  if (slot.target != kNoShard || master == kNoNode) return kNoNode;  // it cannot redirect
  return context.find(master)->shard == slot.record.shard ? master : kNoNode;
}

// True from CLUSTER RESET until the node knows another. Such a node may be forgotten and rejoin. It
// does not announce its shard, because a forgotten shard must never return.
bool is_outside_cluster(const NodeState& state) {
  const HandoverState& mine = *state.config.handover;
  const auto is_kept = [&](const SlotState& slot) { return is_kept_by(slot, mine.shard); };
  const auto is_known = [](const auto& entry) { return !entry.second.handshake; };
  return mine.incarnation > 0 && std::ranges::count_if(state.config.nodes, is_known) == 1 &&
         std::ranges::none_of(mine.slots, is_kept);
}

void publish_record(Context& context, SlotClass slot, const SlotRecord& record) {
  merge_record(context, slot, record);
  context.todo.broadcast = true;
  context.effects.note("creates version {} of the slot's record", record.version);
}

// Starts the migrations that the sender's keys call for. Orphans need the slot, so that ASK leads
// clients to them. A handover to this shard itself removes the copy of a failed atomic migration.
void resolve_foreign_keys(Context& context, const HandoverGossip& gossip) {
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const bool has_orphans = gossip.orphaned.has(slot);
    if (!has_orphans && !gossip.prepared.has(slot)) continue;
    SlotState& mine = own(context).slots[slot];
    const bool is_idle = mine.target == kNoShard && !find_active_job(context, make_set(slot));
    if (!is_ours(context, slot) || mine.record != gossip.records[slot] || !is_idle) continue;
    mine.target = has_orphans ? gossip.shard : own(context).shard;
    mine.is_atomic = !has_orphans || !has_keys(context.state, slot);
    replicate(context, make_set(slot));
  }
}

// A migrated key or an atomic migration carries the promise. For an empty slot, the source sends an
// offer instead, and the destination answers once its members have the promise.
void exchange_promises(Context& context, const HandoverGossip& gossip) {
  for (const auto& [slot, target] : gossip.offers) {
    SlotState& mine = own(context).slots[slot];
    if (target != own(context).shard || mine.record != gossip.records[slot]) continue;
    context.todo.broadcast |= mine.is_confirmed;  // the source has a new master
    if (mine.is_confirmed || is_waiting(context.state, Purpose::promise, slot)) continue;
    end_outdated_job(context, slot);
    mine.source = mine.record.shard;
    mine.is_promised = true;
    replicate(context, make_set(slot));
    wait_for_shard(context, Purpose::promise, make_set(slot));
  }
  for (const SlotClass slot : to_list(gossip.promised)) {
    SlotState& mine = own(context).slots[slot];
    if (mine.target == gossip.shard && mine.record == gossip.records[slot])
      mine.is_confirmed = true;
  }
}

}  // namespace

HandoverState make_state(const DurableState& config, const SlotMap& owners) {
  const auto shard_of = [&](NodeId node) {
    return config.nodes.contains(node) ? config.nodes.at(node).shard : kNoShard;
  };
  HandoverState state{.shard = shard_of(config.me)};
  for (const auto& [id, node] : config.nodes) {
    if (!node.replica) state.terms[node.shard] = {.epoch = node.config_epoch, .master = id};
    if (node.shard == state.shard) state.roster[id].is_admitted = true;
  }
  for (std::size_t i = 0; i < owners.size(); ++i) {
    SlotState& slot = state.slots.emplace_back();
    const NodeId owner = config.owner[i];
    if (owner != kNoNode) slot.record = {1, owner == owners[i], shard_of(owner)};
    slot.record.assignment = {slot.record.version, slot.record.shard};
    if (slot.record.shard == state.shard) {
      slot.target = shard_of(config.migrating_to[i]);
    } else {
      slot.source = shard_of(config.importing_from[i]);
    }
  }
  return state;
}

bool keeps_keys(const NodeState& state, SlotClass slot) {
  return is_kept_by(state.config.handover->slots[slot], state.config.handover->shard);
}

bool stays(const NodeState& state, const SlotState& slot) {
  return slot.is_cancelled || slot.target == state.config.handover->shard ||
         is_dissolved(state, slot.target);
}

bool lacks_promise(const NodeState& state, SlotClass slot) {
  const SlotState& mine = state.config.handover->slots[slot];
  if (mine.record.shard != state.config.handover->shard) return false;
  return mine.target != kNoShard && !mine.is_confirmed && !stays(state, mine);
}

bool may_target_lack_record(const NodeState& state, const SlotState& slot) {
  if (slot.record.version == 1 || slot.record.shard == slot.target) return false;
  return !slot.is_confirmed && slot.informed != find_master(state, slot.target);
}

bool merge_record(Context& context, SlotClass slot, SlotRecord record) {
  SlotState& mine = own(context).slots[slot];
  if (record <= mine.record) return record == mine.record;
  const SlotState old = std::exchange(mine, advance_state(context, slot, mine, record));
  save(context);
  if (!is_master(context.state)) return true;
  for (PendingSetslot& pending : context.memory().pending) {
    if (pending.purpose == Purpose::reassign && pending.slots.has(slot)) pending.slots = {};
    pending.slots.remove(slot);
  }
  const bool is_owner = is_ours(context, slot);
  const bool is_involved = is_kept_by(old, own(context).shard) || has_keys(context.state, slot);
  const bool affects_keys = is_owner ? old.source == kNoShard : is_involved;
  const bool is_unrelated = old.record.assignment != record.assignment;
  if (affects_keys || is_unrelated) replicate(context, make_set(slot));
  if (!is_owner && !mine.has_orphans) delete_keys_in_slot(context, slot);  // from a failed attempt
  context.todo.broadcast |= is_owner;
  end_outdated_job(context, slot);
  return true;
}

void create_record(Context& context, SlotClass slot, ShardId shard) {
  const SlotRecord& old = own(context).slots[slot].record;
  const SlotRecord next{old.version + 1, /*is_handover=*/true, shard, old.assignment};
  publish_record(context, slot, next);
}

void create_assignment(Context& context, SlotClass slot) {
  const std::uint32_t version = own(context).slots[slot].record.version + 1;
  const ShardId shard = own(context).shard;
  publish_record(context, slot,
                 {.version = version, .shard = shard, .assignment = {version, shard}});
}

HandoverGossip make_gossip(const NodeState& state) {
  const HandoverState& mine = *state.config.handover;
  HandoverGossip gossip{.terms = mine.terms, .shard = mine.shard, .incarnation = mine.incarnation};
  gossip.attempts = mine.attempts;
  gossip.records.reserve(mine.slots.size());
  for (SlotClass slot = 0; slot < mine.slots.size(); ++slot) {
    const SlotState& each = mine.slots[slot];
    gossip.records.push_back(each.record);
    if (!is_master(state)) continue;
    if (each.is_atomic && each.source != kNoShard) gossip.prepared.add(slot);
    if (each.has_orphans) gossip.orphaned.add(slot);
    if (each.is_promised && each.is_confirmed) gossip.promised.add(slot);
    const bool is_due = each.is_atomic || is_waiting(state, Purpose::hand_over, slot);
    if (is_due && lacks_promise(state, slot)) gossip.offers[slot] = each.target;
  }
  if (is_outside_cluster(state)) gossip.terms.erase(std::exchange(gossip.shard, kNoShard));
  return gossip;
}

void receive_gossip(Context& context, NodeId sender, const HandoverGossip& gossip) {
  HandoverState& mine = own(context);
  if (std::exchange(context.find(sender)->shard, gossip.shard) != gossip.shard) save(context);
  context.find(sender)->no_addr = false;  // a late packet of its former ID can have set this
  const auto dissolved = std::ranges::count_if(mine.terms, is_last_term);
  if (merge_terms(context, gossip.terms)) leave_replication(context);
  if (mine.roster.contains(sender) && mine.roster.at(sender).incarnation < gossip.incarnation) {
    remove_member(context, sender);
  }
  for (SlotClass slot = 0; slot < gossip.records.size(); ++slot) {
    if (!merge_record(context, slot, gossip.records[slot])) continue;
    SlotState& each = mine.slots[slot];
    if (find_master(context.state, each.target) != sender) continue;
    // The destination has the record.
    if (!is_ours(context, slot)) {
      each.target = kNoShard;
      save(context);
    } else if (may_target_lack_record(context.state, each)) {
      each.informed = sender;
    }
  }
  for (const auto& [node, count] : gossip.attempts) {
    if (count <= mine.attempts[node]) continue;
    mine.attempts[node] = count;
    for (PendingSetslot& pending : context.memory().pending) {
      if (pending.purpose == Purpose::reassign) pending.slots = {};  // at most one may succeed
    }
    context.todo.broadcast = true;
  }
  if (is_master(context.state) && std::ranges::count_if(mine.terms, is_last_term) > dissolved) {
    // The members must know that before a write to a slot that stays, and before its next record.
    replicate(context, make_set(0, context.slot_classes()));
    restart_waits(context);
  }
  if (is_master(context.state)) {
    resolve_foreign_keys(context, gossip);
    exchange_promises(context, gossip);
  }
  reconcile(context);
}

void replicate(Context& context, const SlotSet& slots) {
  save(context);
  protocol::ReplicatedCommand command;
  command.kind = protocol::ReplicatedCommand::Kind::setslot;
  command.args = {"SHARDSTATE", "{" + protocol::format_slots(context.settings.slots, slots) + "}"};
  command.handover = make_update(own(context), slots);
  propagate_command(context, std::move(command));
  context.memory().redirect_offset = context.memory().offset;
}

protocol::ShardUpdate make_snapshot(const NodeState& state) {
  return make_update(*state.config.handover, make_set(0, state.keys.size()));
}

void apply_update(Context& context, const protocol::ShardUpdate& update) {
  merge_terms(context, update.terms);
  const bool was_admitted = is_electable(context.state, context.settings);
  protocol::Roster& roster = own(context).roster;
  const bool is_new_member = std::exchange(roster, update.roster).empty();
  // A new master can have missed the admission, but it has the roster that preceded it.
  if (was_admitted && roster.contains(context.me())) roster.at(context.me()).is_admitted = true;
  for (const auto& [slot, state] : update.slots) {
    SlotState& mine = own(context).slots[slot];
    if (!merge_record(context, slot, state.record)) {
      // Gossip has overtaken the stream, whose keys still belong to the older record.
      const SlotState next = advance_state(context, slot, state, mine.record);
      if (next.has_orphans || mine.has_orphans) mine = next;
      continue;
    }
    const ShardId target = is_new_member || is_ours(context, slot) ? state.target : mine.target;
    mine = state;
    mine.target = target;
    if (!is_ours(context, slot)) continue;
    if (state.is_atomic && !stays(context.state, state)) delete_keys_in_slot(context, slot);
  }
  save(context);
}

void derive_slot_table(Context& context) {
  DurableState& config = context.config();
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    SlotState& state = own(context).slots[slot];
    // An import ends the previous export, since both use the same flags.
    if (state.source != kNoShard) state.target = kNoShard;
    const ShardId target = stays(context.state, state) ? kNoShard : state.target;
    config.migrating_to[slot] = find_master(context.state, target);
    config.importing_from[slot] = find_master(context.state, state.source);
    const NodeId owner = derive_owner(context, state);
    if (owner == config.owner[slot]) continue;
    del_slot(context, slot);
    if (owner != kNoNode) add_slot(context, owner, slot);
    context.schedule_job_reconciliation();
    context.todo.check_imports = context.todo.check_exports = true;
    save(context);
  }
}

}  // namespace slotlab::node::handover
