// Models `redis-cli --cluster fix`.
// SOURCE: redis-cli 7.0.15, clusterManagerFixOpenSlot, clusterManagerFixSlotsCoverage and
// clusterManagerFixMultipleSlotOwners in src/redis-cli.c; redis-trib.rb 3.0.7, fix_open_slot.
#include <algorithm>
#include <optional>

#include "models/operator/planner.h"
#include "sim/base/ranges.h"

namespace slotlab::oper {

namespace {

// The masters, classified by their role for the slot. Values are indices into Tool::nodes.
struct SlotRoles {
  std::optional<std::size_t> owner;
  std::vector<std::size_t> owners, migrating, importing;
};

// Returns the masters that claim the slot or, since 5.0, have keys in it.
std::vector<std::size_t> find_owners(Planner& planner, const std::vector<NodeReport>& snapshots) {
  std::vector<std::size_t> owners = planner.masters();
  std::erase_if(owners, [&](std::size_t node) {
    return !snapshots[node].owns && (planner.is_redis_trib() || planner.key_count(node) == 0);
  });
  return owners;
}

SlotRoles classify_masters(Planner& planner, const std::vector<NodeReport>& snapshots) {
  SlotRoles out;
  out.owners = find_owners(planner, snapshots);
  if (out.owners.size() == 1) out.owner = out.owners.front();
  for (const std::size_t node : planner.masters()) {
    if (snapshots[node].migrating_to != kNoNodeIndex) {
      out.migrating.push_back(node);
    } else if (snapshots[node].importing_from != kNoNodeIndex ||
               (out.owner != node && planner.key_count(node) > 0)) {
      out.importing.push_back(node);
    }
  }
  return out;
}

std::size_t find_node_with_most_keys(Planner& planner, const std::vector<std::size_t>& nodes) {
  std::uint16_t most = 0;
  for (const std::size_t node : nodes) most = std::max(most, planner.key_count(node));
  return planner.break_tie(
      filter_to_vector(nodes, [&](std::size_t node) { return planner.key_count(node) == most; }));
}

// Handles a slot without a unique owner. The master with the most keys becomes the owner, and the
// other owners are set to importing.
void choose_owner(Planner& planner, SlotRoles& roles) {
  const std::size_t owner = find_node_with_most_keys(planner, planner.masters());
  roles.owner = owner;
  if (!planner.is_redis_trib()) planner.set_stable(owner);
  planner.set_owner(owner);
  std::erase(roles.migrating, owner);
  std::erase(roles.importing, owner);
  for (const std::size_t node : roles.owners) {
    if (node == owner) continue;
    planner.unassign(node);
    planner.setslot(node, "NODE", owner,
                    planner.is_redis_trib() ? OnError::proceed : OnError::stop);
    planner.setslot(node, "IMPORTING", owner);
    std::erase(roles.migrating, node);
    std::erase(roles.importing, node);
    roles.importing.push_back(node);
  }
}

// Case 2: migrates the keys of all importing nodes to the owner and closes the slot everywhere.
void fix_importing(const Tool& tool, Planner& planner, const SlotRoles& roles) {
  for (const std::size_t node : roles.importing) {
    if (node == *roles.owner) continue;
    planner.migrate_keys(node, *roles.owner, tool.replace || planner.is_redis_trib());
    planner.set_stable(node);
  }
  if (planner.is_redis_trib()) return;
  for (const std::size_t node : planner.masters()) {
    if (node != *roles.owner) planner.setslot(node, "NODE", *roles.owner);
  }
}

// Case 3: several nodes are importing the slot and none of them has keys.
void fix_multiple_importers(Planner& planner, const std::vector<NodeReport>& snapshots,
                            const SlotRoles& roles) {
  const std::size_t from = roles.migrating.front();
  const std::size_t target = snapshots[from].migrating_to;
  if (contains(roles.importing, target)) {
    planner.move_slot(from, target, true);
  } else {
    planner.set_stable(from);
  }
  for (const std::size_t node : roles.importing) {
    if (node != target) planner.set_stable(node);
  }
}

// Assigns a slot that no reachable node claims (clusterManagerFixSlotsCoverage).
void fix_coverage(const Tool& tool, Planner& planner) {
  const std::size_t owner = find_node_with_most_keys(planner, planner.masters());
  const auto has_keys = [&](std::size_t node) { return planner.key_count(node) > 0; };
  planner.cover(owner, /*closes_slot=*/std::ranges::count_if(planner.masters(), has_keys) > 1);
  for (const std::size_t node : planner.masters()) {
    if (node == owner || planner.key_count(node) == 0) continue;
    planner.setslot(node, "NODE", owner);
    planner.setslot(node, "IMPORTING", owner);
    planner.migrate_keys(node, owner, tool.replace);
    planner.set_stable(node);
  }
}

// Applies cases 1 to 4 of clusterManagerFixOpenSlot, then fixes coverage if the slot would still be
// unassigned.
void fix_open_slot(const Tool& tool, Planner& planner, const std::vector<NodeReport>& snapshots) {
  SlotRoles roles = classify_masters(planner, snapshots);
  // choose_owner() also covers the slot.
  const bool covered = !roles.owner || std::ranges::any_of(snapshots, &NodeReport::owns);
  if (!roles.owner) choose_owner(planner, roles);
  const std::size_t migrating = roles.migrating.size(), importing = roles.importing.size();
  const auto has_keys = [&](std::size_t node) { return planner.key_count(node) > 0; };
  const bool only_migrating = migrating == 1 && importing == 0;
  const bool may_close =
      only_migrating && ((!planner.is_redis_trib() && roles.migrating[0] == *roles.owner) ||
                         !has_keys(roles.migrating[0]));
  if (migrating == 1 && importing == 1) {
    planner.move_slot(roles.migrating[0], roles.importing[0], true);
    return;
  }
  if (migrating == 0 && importing > 0) {
    fix_importing(tool, planner, roles);
    if (!covered) planner.cover(*roles.owner, false);  // the owner has all keys at this point
    return;
  }
  if (migrating == 1 && importing > 1 && !planner.is_redis_trib() &&
      std::ranges::none_of(roles.importing, has_keys)) {
    fix_multiple_importers(planner, snapshots, roles);
  } else if (may_close) {
    planner.set_stable(roles.migrating[0]);
  } else if (planner.empty() && covered) {
    planner.fail("Sorry, redis-cli can't fix this slot yet (work in progress)");
  }
  if (!covered) fix_coverage(tool, planner);
}

// Implements --cluster-search-multiple-owners. Only closed slots need it, because fixing an open
// slot leaves one owner. The other owners are not set to importing before their keys are moved, so
// they reject MIGRATE.
void fix_multiple_owners(const Tool& tool, Planner& planner,
                         const std::vector<NodeReport>& snapshots) {
  const std::vector<std::size_t> owners = find_owners(planner, snapshots);
  if (owners.size() < 2) return;
  const std::size_t owner = find_node_with_most_keys(planner, owners);
  planner.set_owner(owner);
  for (const std::size_t node : planner.masters()) {
    if (node == owner) continue;
    planner.unassign(node);
    planner.setslot(node, "NODE", owner);
    if (planner.key_count(node) > 0) planner.migrate_keys(node, owner, tool.replace);
  }
}

// Finds the open slots, and then those that no reachable master claims. The real tool gives each
// empty one of the latter to a random master. Here one master gets them all, a range at a time.
void find_slots(const Tool& tool, Planner& planner, const std::vector<NodeReport>& snapshots) {
  std::vector<protocol::Slot>& found = planner.plan().found_slots;
  protocol::SlotRanges unassigned = tool.all_slots;
  for (const NodeReport& snapshot : snapshots) {
    for (const auto& [node, own] : snapshot.table) {
      unassigned = subtract_ranges(std::move(unassigned), own.slots);
      for (const auto& [slot, peer] : own.migrating) append_if_absent(found, slot);
      for (const auto& [slot, peer] : own.importing) append_if_absent(found, slot);
    }
  }
  const protocol::SlotRanges suspects = intersect_ranges(
      tool.slots_with_keys, tool.search_multiple_owners ? tool.all_slots : unassigned);
  append_range(found, list_slots(subtract_ranges(suspects, protocol::join_slots(found))));
  for (const auto [first, last] : subtract_ranges(unassigned, protocol::join_slots(found))) {
    const std::size_t owner = planner.break_tie(planner.masters());
    planner.send(owner, {"MULTI"});
    for (const char* command : {"DELSLOTSRANGE", "ADDSLOTSRANGE"})
      planner.send(owner, {"CLUSTER", command, slot_arg(first), slot_arg(last)});
    planner.send(owner, {"CLUSTER", "BUMPEPOCH"});
    planner.send(owner, {"EXEC"});
  }
}

}  // namespace

void plan_fix(const Tool& tool, Planner& planner, const std::vector<NodeReport>& snapshots) {
  if (planner.masters().empty()) {
    return planner.fail("no master is reachable");
  }
  const bool open = std::ranges::any_of(snapshots, &NodeReport::is_slot_open);
  if (tool.finds_slots) {
    find_slots(tool, planner, snapshots);
    if (planner.empty()) return;
  } else if (!open && std::ranges::any_of(snapshots, &NodeReport::owns)) {
    if (tool.search_multiple_owners) fix_multiple_owners(tool, planner, snapshots);
    return;
  }
  const bool has_unreachable_master = std::ranges::any_of(
      snapshots, [](const NodeReport& node) { return node.listed && !node.replied; });
  if (has_unreachable_master && !planner.is_redis_trib() && !tool.unreachable_masters) {
    return planner.fail("a master is unreachable, so fixing is unsafe");
  }
  planner.plan().has_missed_master = has_unreachable_master && !planner.is_redis_trib();
  if (tool.finds_slots) return;
  if (!open) return fix_coverage(tool, planner);
  fix_open_slot(tool, planner, snapshots);
}

}  // namespace slotlab::oper
