// Slot records: how they spread, and the slot table that follows from them. docs/handover.md has
// the protocol. For a node of shard S, a SlotState is in one of these states:
//
//   record.shard  target  source
//   S             -       -       S owns the slot.
//   S             T       -       S is migrating it to T.
//   S             S       -       S revokes the copy of a failed atomic migration.
//   T             T       -       S has given it to T, but T has not announced that record yet.
//   other         -       F       S is importing it from F.
//   other         -       -       S has no part in it.
//
// Version 1 is the record of the initial owner, which every node has from the start. A node whose
// initial view is wrong has version 0, so that the first gossip corrects it.

#include <algorithm>

#include "models/node/handover/shard.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/node/serving/keyspace.h"

namespace slotlab::node::handover {
namespace {

protocol::ShardUpdate make_update(const HandoverState& state, const SlotSet& slots) {
  protocol::ShardUpdate update{.terms = state.terms, .roster = state.roster};
  for (const SlotClass slot : to_list(slots)) update.slots[slot] = state.slots[slot];
  return update;
}

bool is_kept_by(const SlotState& slot, ShardId shard) {
  return slot.record.shard == shard || slot.source != kNoShard;
}

// A migration belongs to one record, so a newer record normally closes the slot.
SlotState advance_state(Context& context, const SlotState& old, SlotRecord record) {
  SlotState next{.record = record};
  if (record.shard == own(context).shard) return next;
  if (old.target == record.shard) next.target = old.target;
  // SETSLOT IMPORTING can arrive before the record of the source that it names.
  const bool is_early_import =
      old.source == record.shard && !old.is_atomic && is_master(context.state);
  if (is_early_import) next.source = record.shard;
  return next;
}

NodeId derive_owner(Context& context, const SlotState& slot) {
  // The source replies ASK until the destination has the record, so clients are never in a loop.
  return find_master(context.state,
                     slot.target != kNoShard ? own(context).shard : slot.record.shard);
}

// If the sender has the copy of a failed atomic migration, starts a handover to this shard itself.
// Its record makes the sender drop that copy.
void revoke_copies(Context& context, const HandoverGossip& gossip) {
  for (const SlotClass slot : to_list(gossip.prepared)) {
    SlotState& mine = own(context).slots[slot];
    const bool is_idle = mine.target == kNoShard && !find_active_job(context, make_set(slot));
    if (!is_ours(context, slot) || mine.record != gossip.records[slot] || !is_idle) continue;
    mine.target = own(context).shard;
    mine.is_atomic = true;
    replicate(context, make_set(slot));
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
    if (node.shard == state.shard) state.roster.insert(id);
  }
  for (std::size_t i = 0; i < owners.size(); ++i) {
    SlotState& slot = state.slots.emplace_back();
    const NodeId owner = config.owner[i];
    if (owner != kNoNode) slot.record = {owner == owners[i] ? 1u : 0u, shard_of(owner)};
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

bool may_target_lack_record(const NodeState& state, const SlotState& slot) {
  if (slot.record.version == 1 || slot.record.shard == slot.target) return false;
  return !slot.is_confirmed && slot.informed != find_master(state, slot.target);
}

bool merge_record(Context& context, SlotClass slot, SlotRecord record) {
  SlotState& mine = own(context).slots[slot];
  if (record <= mine.record) return record == mine.record;
  const SlotState old = std::exchange(mine, advance_state(context, mine, record));
  save(context);
  if (!is_master(context.state)) return true;
  for (PendingSetslot& pending : context.memory().pending) pending.slots.remove(slot);
  const bool is_owner = is_ours(context, slot);
  const bool is_involved = is_kept_by(old, own(context).shard) || has_keys(context.state, slot);
  const bool affects_keys = is_owner ? old.source == kNoShard : is_involved;
  // The replicas of an importing shard expect its keys already. Otherwise they must learn that the
  // shard now keeps the keys, or drops them.
  if (affects_keys) replicate(context, make_set(slot));
  if (!is_owner) delete_keys_in_slot(context, slot, Trigger::record);  // from a failed attempt
  context.todo.broadcast |= is_owner;
  end_outdated_job(context, slot);
  return true;
}

void create_record(Context& context, SlotClass slot, ShardId shard) {
  const SlotRecord next{own(context).slots[slot].record.version + 1, shard};
  merge_record(context, slot, next);
  context.todo.broadcast = true;
  context.record(Effect::create_record, {}, {.slot = slot, .epoch = next.version});
}

HandoverGossip make_gossip(const NodeState& state) {
  const HandoverState& mine = *state.config.handover;
  HandoverGossip gossip{.terms = mine.terms, .shard = mine.shard};
  gossip.records.reserve(mine.slots.size());
  for (SlotClass slot = 0; slot < mine.slots.size(); ++slot) {
    const SlotState& each = mine.slots[slot];
    gossip.records.push_back(each.record);
    if (is_master(state) && each.is_atomic && each.source != kNoShard) gossip.prepared.add(slot);
  }
  return gossip;
}

void receive_gossip(Context& context, NodeId sender, const HandoverGossip& gossip) {
  HandoverState& mine = own(context);
  if (merge_terms(context, gossip.terms)) leave_replication(context);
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
  if (is_master(context.state)) revoke_copies(context, gossip);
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
  own(context).roster = update.roster;
  if (!update.roster.contains(context.me()))
    omit_change(context, "CLUSTER FORGET of a running member");
  for (const auto& [slot, state] : update.slots) {
    if (!merge_record(context, slot, state.record)) continue;  // gossip has overtaken the stream
    SlotState& mine = own(context).slots[slot];
    // For a slot that is given away, each node finds out by itself when the target has the record.
    const ShardId target = is_ours(context, slot) ? state.target : mine.target;
    mine = state;
    mine.target = target;
    if (!is_ours(context, slot)) continue;
    if (state.is_atomic && state.target != own(context).shard)
      delete_keys_in_slot(context, slot, Trigger::record);
  }
  save(context);
}

void derive_slot_table(Context& context) {
  DurableState& config = context.config();
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    SlotState& state = own(context).slots[slot];
    // An import ends the previous export, since both use the same flags.
    if (state.source != kNoShard) state.target = kNoShard;
    const ShardId target = state.target == own(context).shard ? kNoShard : state.target;
    set_migrating(context, slot, find_master(context.state, target), Trigger::record);
    set_importing(context, slot, find_master(context.state, state.source), Trigger::record);
    const NodeId owner = derive_owner(context, state);
    if (owner == config.owner[slot]) continue;
    set_owner(context, slot, owner, Trigger::record);
    context.schedule_job_reconciliation();
    context.todo.check_imports = context.todo.check_exports = true;
    save(context);
  }
}

}  // namespace slotlab::node::handover
