// Updates the owner of each slot, then this node's role and keys.
#include "models/node/ownership/update_slots.h"

#include <algorithm>

#include "models/node/ownership/slot_table.h"
#include "models/node/serving/keyspace.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

// A claim and the results accumulated while applying it.
struct Update {
  Context& context;
  NodeId sender;
  Epoch epoch;
  const SlotSet& claimed;
  NodeId current_master;     // this node, or its master if it is a replica
  bool in_my_shard = false;  // the sender was in this shard before the update
  NodeId new_master = kNoNode;
  std::vector<SlotClass> dirty;  // lost slots that still contain keys
  SlotSet lost = {};             // slots taken from this node
  std::size_t taken_count = 0;   // slot classes taken from current_master

  DurableState& config() { return context.config(); }
};

void schedule_config_update(Context& context) {
  context.todo.save = context.todo.fsync = context.todo.update_state = true;
  context.schedule_job_reconciliation();
}

void update_open_state_of_taken_slot(Update& update, SlotClass slot) {
  Context& context = update.context;
  if (context.rule(Rule::bus_clears_migrating) && !update.in_my_shard)
    set_migrating(context, slot, kNoNode, Trigger::claim);
  const NodeId source = update.config().importing_from[slot];
  if (context.rule(Rule::open_slots_follow_failover) && source != kNoNode &&
      source != update.sender) {
    const bool successor = same_shard(context, update.sender, source);
    set_importing(context, slot, successor ? update.sender : kNoNode,
                  successor ? Trigger::failover : Trigger::claim);
  }
}

// The config epochs that decide about a claim.
ReasonFacts compare_epochs(Update& update, SlotClass slot) {
  const NodeId owner = update.config().owner[slot];
  return {.peer = update.sender,
          .former = owner,
          .slot = slot,
          .epoch = update.epoch,
          .rival_epoch = owner == kNoNode ? 0 : update.context.find(owner)->config_epoch};
}

void take_slot(Update& update, SlotClass slot, Trigger trigger) {
  Context& context = update.context;
  const NodeId owner = update.config().owner[slot];
  if (owner == context.me()) update.lost.add(slot);
  if (owner == context.me() && has_keys(context.state, slot)) update.dirty.push_back(slot);
  if (owner == update.current_master && owner != kNoNode) {
    update.new_master = update.sender;
    ++update.taken_count;
  }
  for (const Job& job : context.state.jobs.list) {
    if (is_finished(job.phase) || !job.slots.has(slot)) continue;
    (job.is_import ? context.todo.check_imports : context.todo.check_exports) = true;
  }
  update_open_state_of_taken_slot(update, slot);
  set_owner(context, slot, update.sender, trigger, compare_epochs(update, slot));
  context.memory().not_claiming.remove(slot);
  schedule_config_update(context);
}

void process_claimed_slot(Update& update, SlotClass slot) {
  Context& context = update.context;
  const NodeId owner = update.config().owner[slot];
  if (owner == update.sender) {
    context.memory().not_claiming.remove(slot);
    return;
  }
  if (context.rule(Rule::importing_slot_pinned) &&
      update.config().importing_from[slot] != kNoNode) {
    return context.record(Effect::keep_owner, Trigger::importing, compare_epochs(update, slot));
  }
  if (owner == kNoNode) return take_slot(update, slot, Trigger::unassigned);
  if (context.is_older(context.find(owner)->config_epoch, update.epoch)) {
    const bool is_relayed = context.sender != kNoNode && context.sender != update.sender;
    return take_slot(update, slot, is_relayed ? Trigger::update : Trigger::claim);
  }
  if (context.rule(Rule::granted_slot_accepts_any_claim) && owner == context.me() &&
      is_slot_granted(context.state.jobs, slot)) {
    return take_slot(update, slot, Trigger::granted);
  }
  if (is_unclaimed(context, slot)) return take_slot(update, slot, Trigger::dropped);
  context.record(Effect::keep_owner, Trigger::claim, compare_epochs(update, slot));
}

// Retargets a migrating slot after a failover in the target's shard.
void repoint_migrating(Update& update, SlotClass slot) {
  Context& context = update.context;
  const NodeId target = update.config().migrating_to[slot];
  if (!context.rule(Rule::open_slots_follow_failover) || target == kNoNode ||
      target == update.sender) {
    return;
  }
  const NodeRecord* old_target = context.find(target);
  if (old_target == nullptr || !same_shard(context, update.sender, target)) return;
  if (!old_target->replica && !context.is_older(old_target->config_epoch, update.epoch)) return;
  set_migrating(context, slot, update.sender, Trigger::failover);
  schedule_config_update(context);
}

void finalise_import(Update& update, SlotClass slot) {
  Context& context = update.context;
  const NodeId importing_from = update.config().importing_from[slot];
  if (!context.rule(Rule::auto_finalise_import) || context.my_record().replica ||
      importing_from != update.sender) {
    return;
  }
  set_importing(context, slot, kNoNode, Trigger::dropped);
  schedule_config_update(context);
  if (update.config().owner[slot] == context.me()) return;
  set_owner(context, slot, context.me(), Trigger::dropped);
  if (context.rule(Rule::bump_on_import))
    bump_config_epoch_without_consensus(context, Trigger::import);
}

void process_unclaimed_slot(Update& update, SlotClass slot) {
  Context& context = update.context;
  if (update.config().owner[slot] == update.sender && context.rule(Rule::not_claiming_remembered) &&
      !context.memory().not_claiming.has(slot)) {
    context.memory().not_claiming.add(slot);
    context.record(Effect::list_dropped, {}, {.peer = update.sender, .slot = slot});
  }
  repoint_migrating(update, slot);
  finalise_import(update, slot);
}

// A node without slots follows a slotless master in its own shard that has a greater epoch.
void detect_slotless_successor(Update& update) {
  Context& context = update.context;
  if (!context.rule(Rule::slotless_master_failover) || update.new_master != kNoNode) return;
  const NodeRecord& mine = context.my_record();
  const Epoch shard_epoch = find_shard_epoch(context.config(), mine);
  if (mine.master != update.sender && update.claimed.empty() && update.in_my_shard &&
      !owns_slots(context.state, context.me()) && context.is_older(shard_epoch, update.epoch)) {
    update.new_master = update.sender;
  }
}

// Becomes a replica of the sender if it took this shard's last slot. Returns true if no further
// role or key update applies.
bool follow_claimant(Update& update) {
  Context& context = update.context;
  if (update.new_master == kNoNode || owns_slots(context.state, update.current_master)) {
    return false;
  }
  const bool migrates = context.settings.allow_replica_migration;
  if (context.rule(Rule::demote_within_shard)) {
    if (!migrates && !update.in_my_shard) {
      context.record(Effect::stay_master);
      return !context.rule(Rule::empty_master_deletes_keys);
    }
  } else if (context.rule(Rule::demote_only_if_all_claimed) && !migrates &&
             update.claimed.count() != update.taken_count) {
    return false;
  }
  // Without shard IDs, a successor is recognized by having exactly this shard's slots.
  const bool is_successor = update.in_my_shard || (!context.rule(Rule::shard_ids) &&
                                                   update.claimed.count() == update.taken_count);
  set_my_master(context, {.master = update.new_master,
                          .close_slots = !is_successor,
                          .trigger = is_successor ? Trigger::successor : Trigger::last_slot});
  schedule_config_update(context);
  return true;
}

// If this node's master has become a replica, follows that replica's master and returns true.
bool follow_grand_master(Update& update) {
  Context& context = update.context;
  if (!context.rule(Rule::follow_grand_master)) return false;
  const NodeRecord* master = context.find(context.my_record().master);
  if (master == nullptr || context.find(master->master) == nullptr ||
      master->master == context.me()) {
    return false;
  }
  set_my_master(context, {.master = master->master, .trigger = Trigger::sub_replica});
  schedule_config_update(context);
  return true;
}

// Redis 8: if the lost slots are exactly those of a migration, their keys are deleted when it
// completes. If it has failed, they are never deleted.
bool is_trimmed_by_migration(const Update& update) {
  const NodeState& state = update.context.state;
  return update.context.settings.migrations == AtomicMigration::by_target &&
         std::ranges::any_of(state.jobs.list, [&](const Job& job) {
           return !is_finished(job.phase) && job.slots == update.lost;
         });
}

// Returns the slots that the claim can change. The others are not open, and the claim agrees with
// the local view about them.
SlotSet find_affected_slots(Context& context, NodeId sender, const SlotSet& claimed) {
  const DurableState& config = context.config();
  SlotSet slots = config.owner.slots_of(sender);
  slots.toggle_all(claimed);
  slots.add_all(context.memory().not_claiming);
  for (const SlotMap* open_state : {&config.migrating_to, &config.importing_from}) {
    for (std::size_t run = 0; run < open_state->runs().size(); ++run) {
      const auto [first, node] = open_state->runs()[run];
      if (node != kNoNode) slots.add(first, open_state->end_of(run));
    }
  }
  return slots;
}

void update_role_and_keys(Update& update) {
  detect_slotless_successor(update);
  if (follow_claimant(update) || follow_grand_master(update) || update.dirty.empty()) return;
  if (is_trimmed_by_migration(update)) return;
  for (const SlotClass slot : update.dirty)
    delete_keys_in_slot(update.context, slot, Trigger::lost_slot);
}

}  // namespace

void update_slots_config_with(Context& context, NodeId sender, Epoch epoch, const SlotSet& slots,
                              SlotLossHandler on_loss) {
  if (sender == context.me()) {
    context.record(Effect::ignore, Trigger::myself);
    return;
  }
  SIM_ASSERT(context.find(sender) != nullptr);
  const NodeRecord& mine = context.my_record();
  Update update{.context = context,
                .sender = sender,
                .epoch = epoch,
                .claimed = slots,
                .current_master = mine.replica ? mine.master : context.me(),
                .in_my_shard = same_shard(context, sender, context.me()),
                .dirty = {}};
  const SlotSet affected = find_affected_slots(context, sender, slots);
  for (std::size_t c = affected.next(0); c != SlotSet::kNone; c = affected.next(c + 1)) {
    const auto slot = static_cast<SlotClass>(c);
    slots.has(slot) ? process_claimed_slot(update, slot) : process_unclaimed_slot(update, slot);
  }
  on_loss(context, update.lost);
  update_role_and_keys(update);
}

}  // namespace slotlab::node
