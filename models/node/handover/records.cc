// Slot records: how they spread, and the slot table that follows from them.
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

// A migration belongs to one record, so a newer record normally closes the slot.
SlotState advance_state(Context& context, SlotClass slot, SlotRecord record) {
  const SlotState& old = own(context).slots[slot];
  SlotState next{.record = record};
  if (record.shard == own(context).shard) return next;
  if (old.target == record.shard) next.target = old.target;
  // SETSLOT IMPORTING can arrive before the record of the source that it names.
  const bool is_early_import =
      old.source == record.shard && !old.is_atomic && is_master(context.state);
  const bool may_have_only_copy = !record.is_handover && has_keys(context.state, slot);
  if (is_early_import || may_have_only_copy) next.source = record.shard;
  return next;
}

NodeId derive_owner(Context& context, const SlotState& slot) {
  // The source replies ASK until the destination has the record, so clients are never in a loop.
  if (find_master(context.state, slot.target) != kNoNode) {
    return find_master(context.state, own(context).shard);
  }
  const bool cannot_redirect = slot.target != kNoShard;
  const NodeId master = find_master(context.state, slot.record.shard);
  if (cannot_redirect || master == kNoNode) return kNoNode;
  return context.find(master)->shard == slot.record.shard ? master : kNoNode;
}

// True if the sender was the last member of `shard` and has left it, so the shard has no keys.
bool has_dissolved(Context& context, ShardId shard, NodeId sender, const HandoverGossip& gossip) {
  return find_master(context.state, shard) == sender && gossip.shard != shard &&
         gossip.terms.contains(shard) && gossip.terms.at(shard) == own(context).terms.at(shard);
}

// Cancels the migrations to a shard that the sender has dissolved. That of an empty slot is
// completed instead, because an earlier master may have created its record.
void end_dissolved_migrations(Context& context, NodeId sender, const HandoverGossip& gossip) {
  if (!is_master(context.state)) return;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    SlotState& mine = own(context).slots[slot];
    if (!is_ours(context, slot) || mine.is_atomic) continue;
    if (!has_dissolved(context, mine.target, sender, gossip)) continue;
    if (has_keys(context.state, slot)) {
      mine.target = kNoShard;
    } else {
      mine.is_atomic = true;
    }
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
    if (!node.replica) state.terms[node.shard] = {node.config_epoch, id};
    if (node.shard == state.shard) state.roster[id].is_admitted = true;
  }
  for (std::size_t i = 0; i < owners.size(); ++i) {
    SlotState& slot = state.slots.emplace_back();
    const NodeId owner = config.owner[i];
    if (owner != kNoNode) slot.record = {1, owner == owners[i], shard_of(owner)};
    if (slot.record.shard == state.shard) {
      slot.target = shard_of(config.migrating_to[i]);
    } else {
      slot.source = shard_of(config.importing_from[i]);
    }
  }
  return state;
}

bool keeps_keys(const NodeState& state, SlotClass slot) {
  const SlotState& mine = state.config.handover->slots[slot];
  return mine.record.shard == state.config.handover->shard || mine.source != kNoShard;
}

bool merge_record(Context& context, SlotClass slot, SlotRecord record) {
  SlotState& mine = own(context).slots[slot];
  if (record <= mine.record) return record == mine.record;
  mine = advance_state(context, slot, record);
  save(context);
  if (!is_master(context.state)) return true;
  for (PendingSetslot& pending : context.memory().pending) pending.slots.remove(slot);
  if (is_ours(context, slot)) {
    context.todo.broadcast = true;
  } else if (mine.source != kNoShard || has_keys(context.state, slot)) {
    replicate(context, make_set(slot));
    // The new owner has every key, so these are copies from a failed attempt.
    if (record.is_handover) delete_keys_in_slot(context, slot);
  }
  end_outdated_job(context, slot);
  return true;
}

void create_record(Context& context, SlotClass slot, ShardId shard, bool is_handover) {
  const std::uint32_t version = own(context).slots[slot].record.version + 1;
  merge_record(context, slot, {version, is_handover, shard});
  context.todo.broadcast = true;
  context.effects.note_routine("creates version {} of the slot's record", version);
}

HandoverGossip make_gossip(const NodeState& state) {
  const HandoverState& mine = *state.config.handover;
  HandoverGossip gossip{.terms = mine.terms, .shard = mine.shard, .incarnation = mine.incarnation};
  gossip.records.reserve(mine.slots.size());
  for (SlotClass slot = 0; slot < mine.slots.size(); ++slot) {
    const SlotState& each = mine.slots[slot];
    gossip.records.push_back(each.record);
    if (each.is_atomic && each.source != kNoShard && is_master(state)) gossip.prepared.add(slot);
  }
  return gossip;
}

void receive_gossip(Context& context, NodeId sender, const HandoverGossip& gossip) {
  HandoverState& mine = own(context);
  if (std::exchange(context.find(sender)->shard, gossip.shard) != gossip.shard) save(context);
  if (merge_terms(context, gossip.terms)) leave_replication(context);
  if (mine.roster.contains(sender) && mine.roster.at(sender).incarnation < gossip.incarnation) {
    remove_member(context, sender);
  }
  for (SlotClass slot = 0; slot < gossip.records.size(); ++slot) {
    if (!merge_record(context, slot, gossip.records[slot]) || is_ours(context, slot)) continue;
    if (find_master(context.state, mine.slots[slot].target) != sender) continue;
    mine.slots[slot].target = kNoShard;  // the destination has the record
    save(context);
  }
  end_dissolved_migrations(context, sender, gossip);
  revoke_copies(context, gossip);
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
  SlotSet all;
  all.add(0, state.keys.size());
  return make_update(*state.config.handover, all);
}

void apply_update(Context& context, const protocol::ShardUpdate& update) {
  merge_terms(context, update.terms);
  own(context).roster = update.roster;
  for (const auto& [slot, state] : update.slots) {
    if (!merge_record(context, slot, state.record)) continue;
    SlotState& mine = own(context).slots[slot];
    mine.source = state.source;
    mine.is_atomic = state.is_atomic;
    if (!is_ours(context, slot)) continue;
    mine.target = state.target;
    const bool is_exported = state.is_atomic && state.target != own(context).shard;
    if (is_exported) delete_keys_in_slot(context, slot);
  }
  save(context);
}

void forward_slots(Context& context) {
  // Only a shard that has admitted this node is known not to be dissolved as well.
  if (!is_electable(context.state, context.settings)) return;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const NodeId master = find_master(context.state, own(context).slots[slot].record.shard);
    if (master != context.me() || is_ours(context, slot)) continue;
    create_record(context, slot, own(context).shard);
  }
}

void derive_slot_table(Context& context) {
  DurableState& config = context.config();
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    const SlotState& state = own(context).slots[slot];
    const bool stays = state.target == own(context).shard;
    config.migrating_to[slot] = stays ? kNoNode : find_master(context.state, state.target);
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
