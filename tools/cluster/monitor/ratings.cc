// Finds the excuse of a property that is violated in the final state of the `members`, the nodes of
// the checked cluster. An excuse is documented behaviour: a master has died without a replica, a
// partition still lasts, or a fault has interrupted an operator's task, such as a migration.
// This file collects the facts. properties::classify() turns them into a severity and an excuse.
#include "models/properties/violation_kinds.h"
#include "models/scenario/fault_syntax.h"
#include "models/scenario/node_versions.h"
#include "tools/cluster/monitor/checks.h"

namespace slotlab::cluster {
namespace {

using properties::kSlotHasOwner, properties::kViewsAgree;

// REQUIRES: `master` has a view, stays down, and has no successor.
SlotRanges list_lost_slots(const Evidence& evidence, const NodeSnapshot& master) {
  const History& history = evidence.history;
  const protocol::NodeLine& last = master.view->myself();
  std::vector<bool> is_claimed(protocol::kSlots);
  bool has_replica = false;
  for (const NodeSnapshot& node : evidence.members.nodes) {
    if (!node.view || is_down(node)) continue;
    for (const protocol::Slot slot : list_slots(node.view->myself().slots)) is_claimed[slot] = true;
    has_replica |= node.view->myself().master_id == last.id;
  }
  const bool was_down_at_repair = history.was_down_at_repair(master.name);
  const bool has_atomic_migration = scenario::starts_atomic_migration(history.scenario);
  const auto open_slots = last.open_slots();
  const auto& keys = history.values.keys.by_slot();
  const auto is_lost = [&](protocol::Slot slot) {
    return properties::is_lost_with_master(
        {.has_replica = has_replica,
         .has_new_owner = is_claimed[slot],
         .may_have_moved =
             !was_down_at_repair && (has_atomic_migration || contains_slot(open_slots, slot)),
         .has_known_keys = keys.contains(slot)});
  };
  return protocol::join_slots(
      filter_to_vector(list_slots(intersect_ranges(last.slots, evidence.task.slots)), is_lost));
}

// Whether `master`, which is down, had a replica that is still running or can restart.
bool has_surviving_replica(const NodeSnapshot& master, const ClusterSnapshot& members) {
  const std::string& id = master.view->myself().id;
  return std::ranges::any_of(members.nodes, [&](const NodeSnapshot& peer) {
    if (peer.status == sim::Status::permanently_down) return false;
    if (!peer.view) return true;  // it may be a replica, and an unknown fact excuses nothing
    const protocol::NodeLine* last_seen = master.view->find_node(peer.view->myself().id);
    return peer.view->myself().master_id == id ||
           (last_seen != nullptr && last_seen->master_id == id);
  });
}

// Returns the slots that some live node lists under another node, and none under `former_owner`.
// If its whole shard is gone, the master that it has replaced stands for it.
SlotRanges list_reassigned_slots(const NodeSnapshot& former_owner, const ClusterSnapshot& members,
                                 const History& history) {
  std::set<std::string> own_ids = {former_owner.view->myself().id};
  for (const Failover& failover : history.failovers()) {
    const NodeSnapshot* old = find_by(members.nodes, &NodeSnapshot::name, failover.master);
    if (failover.successor != former_owner.name || !old || !old->view || !is_down(*old)) continue;
    if (!has_surviving_replica(*old, members)) own_ids.insert(old->view->myself().id);
  }
  SlotRanges own, others;
  for (const NodeSnapshot& node : members.nodes) {
    if (!node.view || is_down(node)) continue;
    for (const protocol::NodeLine& line : node.view->nodes) {
      append_range(own_ids.contains(line.id) ? own : others, line.slots);
    }
  }
  return subtract_ranges(std::move(others), own);
}

// Returns the slots that are migrating or importing on a live node.
SlotRanges list_open_ranges(const ClusterSnapshot& members) {
  SlotRanges slots;
  for (const NodeSnapshot& node : members.nodes) {
    if (!node.view || is_down(node)) continue;
    for (const auto& open : node.view->myself().open_slots())
      slots.push_back({open.slot, open.slot});
  }
  return slots;
}

struct LostMaster {  // it is permanently down, which excuses that `slots` have no owner
  SlotRanges slots;
  Rating rating;
};

std::vector<LostMaster> list_lost_masters(const ClusterSnapshot& members, const History& history) {
  std::vector<LostMaster> masters;
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status != sim::Status::permanently_down || !node.view) continue;
    if (history.is_shut_down(node.name)) continue;  // by an operator, which is no excuse
    const protocol::NodeLine& line = node.view->myself();
    const SlotRanges taken =
        intersect_ranges(line.slots, list_reassigned_slots(node, members, history));
    SlotRanges left = subtract_ranges(line.slots, taken);
    for (const NodeSnapshot& peer : members.nodes)  // What a live node claims is only disputed.
      if (peer.view && !is_down(peer)) left = subtract_ranges(left, peer.view->myself().slots);
    // An operator who reassigns some of its slots by hand is to blame for leaving out the rest.
    const bool is_forgotten = std::ranges::any_of(members.nodes, [&](const NodeSnapshot& peer) {
      return peer.view && !is_down(peer) && peer.view->find_node(line.id) == nullptr;
    });
    if ((is_forgotten || history.was_down_at_repair(node.name)) && !taken.empty()) continue;
    const bool has_replica = has_surviving_replica(node, members);
    const Rating rating = properties::classify({.holder = node.name,
                                                .holder_was_master = line.master,
                                                .holder_is_gone = true,
                                                .is_only_copy = !has_replica});
    if (!rating.excuse.empty() && !left.empty()) masters.push_back({left, rating});
  }
  return masters;
}

// Tests a possible cause of a violation, by evaluating the property again for fewer slots.
struct ViolatedProperty {
  const std::string& property;
  const Evidence& evidence;
  std::vector<LostMaster> lost_masters;

  bool holds_without(const SlotRanges& ignored) const {
    const SlotRanges rest = subtract_ranges(evidence.task.slots, ignored);
    return is_satisfied(check_views(evidence, property, rest));
  }

  // The loss of A excuses that its slots have no owner, but not that a slot of B has none.
  const LostMaster* find_responsible_master() const {
    if (property == properties::kStateOk) {  // one slot without an owner can take the cluster down
      return find_first_if(lost_masters, [&](const LostMaster& master) {
        return is_violated(check_views(evidence, kSlotHasOwner, master.slots));
      });
    }
    if (property != kSlotHasOwner && property != kViewsAgree) return nullptr;
    // If it takes several masters to explain the violation, name the one with the lowest slot.
    SlotRanges lost_slots;
    const LostMaster* lowest = nullptr;
    for (const LostMaster& master : lost_masters) {
      append_range(lost_slots, master.slots);
      if (!lowest || master.slots.front().first < lowest->slots.front().first) lowest = &master;
      if (holds_without(lost_slots)) return lowest;
    }
    return nullptr;
  }

  // While a slot is open, its target stores keys without owning them. The target also ignores
  // gossip about that slot, so its view may differ. Finishing the migration would end both.
  bool is_due_to_open_slots() const {
    if (property == properties::kNoOpenSlots) return true;
    SlotRanges excused = list_open_ranges(evidence.members);
    if (property == properties::kNoOrphanedKeys)
      return is_satisfied(find_orphaned_key(evidence.members, /*ignored=*/excused));
    for (const LostMaster& master : lost_masters) append_range(excused, master.slots);
    return property == kViewsAgree && holds_without(excused);
  }
};

}  // namespace

Rating rate_violation(const Evidence& evidence, const std::string& property) {
  const ClusterSnapshot& members = evidence.members;
  if (const Rating* rating = find_or_null(evidence.task.ratings, property)) return *rating;
  const ViolatedProperty violated{property, evidence, list_lost_masters(members, evidence.history)};
  if (const LostMaster* master = violated.find_responsible_master()) return master->rating;

  LossFacts task = find_or_default(evidence.task.facts_by_property, property, evidence.task.facts);
  const auto is_cut_off = [&](const NodeSnapshot& node) {
    return node.status == sim::Status::up && evidence.partitioned_nodes.contains(node.name);
  };
  // A partition explains differing views, but not a slot that no node claims.
  task.is_partitioned = property != kSlotHasOwner && std::ranges::any_of(members.nodes, is_cut_off);
  if (violated.is_due_to_open_slots()) task.is_unfinished = true;
  return properties::classify(task);
}

bool is_resumable(const Evidence& evidence, protocol::Slot slot) {
  std::set<std::string> ids;
  for (const NodeSnapshot& node : evidence.members.nodes) {
    if (!node.view || !node.view->myself().master) continue;
    for (const auto& open : node.view->myself().open_slots()) {
      if (open.slot == slot) ids.insert({open.id, node.view->myself().id});
    }
  }
  const auto is_unchanged = [&](const NodeSnapshot& node) {
    return node.view && ids.contains(node.view->myself().id) && !is_down(node) &&
           !evidence.history.was_reset(node.name);
  };
  return !ids.empty() &&
         std::ranges::count_if(evidence.members.nodes, is_unchanged) == std::ssize(ids);
}

std::vector<LostData> list_lost_data(const Evidence& evidence) {
  const History& history = evidence.history;
  std::vector<LostData> losses;
  for (const NodeSnapshot& master : evidence.members.nodes) {
    if (!evidence.lost_nodes.contains(master.name) || !master.view) continue;
    const Failover* const last = find_last_if(history.failovers(), [&](const Failover& each) {
      return each.master == master.name || each.successor == master.name;
    });
    if (last != nullptr && last->master == master.name) continue;
    const SlotRanges lost = list_lost_slots(evidence, master);
    if (lost.empty()) continue;
    Violation violation{.property = properties::kNoLostWrites,
                        .kind = Violation::Kind::lost_shard,
                        .slots = lost.front(),
                        .nodes = {master.name},
                        .key_outcome = properties::OutcomeKind::data_loss};
    violation.set_rating(
        properties::classify({.holder = master.name,
                              .holder_was_master = true,
                              .holder_is_gone = !history.is_shut_down(master.name),
                              .is_only_copy = !has_surviving_replica(master, evidence.members)}));
    losses.push_back({lost, violation});
  }
  return losses;
}

Rating rate_unserved_slot(const Evidence& evidence, const Violation& violation) {
  if (violation.kind == Violation::Kind::full_node) {
    const scenario::Scenario& scenario = evidence.history.scenario;
    const auto fills_node = [&](const scenario::FaultSpec& fault) {
      return fault.kind == sim::FaultKind::out_of_memory &&
             contains(list_fault_targets(scenario, fault), violation.nodes.front());
    };
    return properties::classify({.holder = violation.nodes.front(),
                                 .was_filled = std::ranges::any_of(scenario.faults, fills_node)});
  }
  const auto is_refusing = [&](const NodeSnapshot& node) {
    return contains(violation.nodes, node.name) && !is_down(node) && node.view &&
           !node.view->state_ok;
  };
  const Rating down = rate_violation(evidence, properties::kStateOk);
  if (std::ranges::any_of(evidence.members.nodes, is_refusing) ||
      contains(violation.nodes, down.excuse.holder))
    return down;
  const protocol::Slot slot = violation.slots.value().first;
  return properties::classify(
      {.is_unfinished = is_resumable(evidence, slot),
       .was_interrupted = evidence.task.facts.was_interrupted ||
                          contains_slot(evidence.task.interrupted_slots, slot)});
}

}  // namespace slotlab::cluster
