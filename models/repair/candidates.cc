#include "models/repair/candidates.h"

#include <algorithm>

namespace slotlab::repair {
namespace {

using oper::make_command_step;
using oper::make_migrate_step;
using oper::make_setslot_step;
using oper::Plan;
using oper::slot_arg;
using protocol::Slot;

constexpr std::uint16_t kKeysPerMigrate = 100;

Plan finalize_plan(Plan plan) {
  oper::number_steps(plan);
  for (oper::Step& step : plan) {
    step.error_policy = oper::kStopOnFailure;
    if (step.move) step.move->batch = kKeysPerMigrate;
  }
  return plan;
}

// Returns the node with the highest config epoch. REQUIRES: `nodes` is not empty.
std::string find_highest_epoch_node(const std::set<std::string>& nodes, const Epochs& masters) {
  return *std::ranges::max_element(nodes, {}, [&](const std::string& node) {
    const auto it = masters.find(node);
    return it == masters.end() ? 0 : it->second;
  });
}

// Finds a node that peers still list as the owner but that has assigned the slot to another master.
// Returns that master, or an empty string.
std::string find_assigned_target(const SlotStatus& status, const Epochs& masters) {
  for (const auto& [source, target] : status.views) {
    if (target == source || !masters.contains(target)) continue;
    const bool was_owner = std::ranges::any_of(status.views, [&](const auto& each) {
      return each.first != source && each.second == source;
    });
    if (was_owner) return target;
  }
  return {};
}

// Chooses the owner after the repair. A migration that clients may have observed is completed, not
// rolled back: while both nodes have keys, redirections work only from the source to the target.
std::string choose_owner(const SlotStatus& status, const Epochs& masters) {
  for (const auto& [node, from] : status.importing) {
    if (!masters.contains(node)) continue;
    const auto migrates_to_node = [&](const auto& entry) {
      return entry.second == node && status.claimants.contains(entry.first);
    };
    // A third node may have taken the slot. A source that is now a replica has only failed over.
    const bool superseded =
        !status.claimants.empty() && !status.claimants.contains(from) && masters.contains(from);
    if (std::ranges::any_of(status.migrating, migrates_to_node) ||
        (status.may_have_keys(node) && !superseded)) {
      return node;
    }
  }
  if (!status.claimants.empty()) return find_highest_epoch_node(status.claimants, masters);
  if (!status.importing.empty()) return status.importing.begin()->first;
  if (!status.holders.empty()) return *status.holders.begin();
  if (std::string target = find_assigned_target(status, masters); !target.empty()) return target;
  for (const auto& [node, owner] : status.views) {
    if (masters.contains(owner)) return owner;
  }
  return masters.begin()->first;
}

// Builds a plan that assigns the slot to `owner`: set it to importing, migrate all keys to it, let
// it claim the slot, update the former owners, and close the slot on all nodes. `bump` adds CLUSTER
// BUMPEPOCH; `notify_all` sends SETSLOT NODE to every master whose view differs.
Plan build_repair(Slot slot, SlotStatus status, const Epochs& masters, const std::string& owner,
                  bool bump, bool notify_all) {
  Plan plan;
  const auto set_slot = [&](const std::string& node, const char* action,
                            const std::string& peer = {}) {
    plan.push_back(make_setslot_step(node, slot, action, peer));
  };
  // An importing node that has no keys and receives no redirections is closed first: on Valkey it
  // could otherwise take the slot when the source releases it.
  std::erase_if(status.importing, [&](const auto& open) {
    const std::string& node = open.first;
    const auto redirects = [&](const auto& each) { return each.second == node; };
    const bool idle = node != owner && !status.may_have_keys(node) &&
                      std::ranges::none_of(status.migrating, redirects);
    if (idle) set_slot(node, "STABLE");
    return idle;
  });
  const bool claims = status.claimants.contains(owner);
  const auto view = status.views.find(owner);
  const bool unassigned = view == status.views.end() || view->second.empty();
  std::set<std::string> others = status.claimants;
  others.insert(status.holders.begin(), status.holders.end());
  others.erase(owner);
  // An importing node that knows no live owner cannot receive keys and ignores gossip about the
  // slot, so set the current owner first.
  if (!claims && (unassigned || !masters.contains(view->second)) && !status.claimants.empty()) {
    set_slot(owner, "NODE", *status.claimants.begin());
  }
  if (!claims && !others.empty() && !status.importing.contains(owner)) {
    set_slot(owner, "IMPORTING", *others.begin());
  }
  // Orphaned copies are older than an owner's, so migrate them first.
  for (const std::string& other : others) {
    if (status.claimants.contains(other)) continue;
    if (!status.importing.contains(other)) set_slot(other, "IMPORTING", owner);
    plan.push_back(make_migrate_step(slot, other, owner));
  }
  for (const std::string& other : status.claimants) {
    if (other == owner) continue;
    const auto entry = status.migrating.find(other);
    if (entry == status.migrating.end() || entry->second != owner)
      set_slot(other, "MIGRATING", owner);
    plan.push_back(make_migrate_step(slot, other, owner, /*replace=*/true));
  }
  if (!claims) {
    if (unassigned && !status.importing.contains(owner) && others.empty()) {
      plan.push_back(make_command_step(owner, {"CLUSTER", "ADDSLOTS", slot_arg(slot)}));
    } else {
      set_slot(owner, "NODE", owner);
    }
  }
  if (bump) plan.push_back(make_command_step(owner, {"CLUSTER", "BUMPEPOCH"}));
  for (const auto& [node, listed_owner] : status.views) {
    const bool needs_update =
        status.claimants.contains(node) || (notify_all && listed_owner != owner);
    if (node != owner && needs_update) set_slot(node, "NODE", owner);
  }
  std::set<std::string> open_nodes;
  for (const auto& [node, to] : status.migrating) {
    if (!status.claimants.contains(node) || node == owner) open_nodes.insert(node);
  }
  for (const auto& [node, from] : status.importing) {
    if (node != owner || claims) open_nodes.insert(node);
  }
  for (const std::string& other : others) {
    if (!status.claimants.contains(other)) open_nodes.insert(other);
  }
  for (const std::string& node : open_nodes) set_slot(node, "STABLE");
  return finalize_plan(std::move(plan));
}

}  // namespace

std::vector<Plan> generate_repairs(Slot slot, const SlotStatus& status, const Epochs& masters) {
  if (masters.empty()) return {};
  // The owner's copy of a duplicate key is the newer one. It overwrites the other copy only if the
  // slot moves to that node, so every node with keys is a candidate owner.
  std::vector<std::string> owners = {choose_owner(status, masters)};
  for (const auto* others : {&status.holders, &status.claimants}) {
    for (const std::string& node : *others) {
      if (std::ranges::find(owners, node) == owners.end()) owners.push_back(node);
    }
  }
  std::vector<Plan> candidates;
  for (const std::string& owner : owners) {
    for (const auto& [bump, notify_all] : {std::pair(false, false), std::pair(false, true),
                                           std::pair(true, false), std::pair(true, true)}) {
      Plan plan = build_repair(slot, status, masters, owner, bump, notify_all);
      if (!plan.empty() && std::ranges::find(candidates, plan) == candidates.end()) {
        candidates.push_back(std::move(plan));
      }
    }
  }
  return candidates;
}

Plan make_meet_plan(const std::string& unknown_node, const std::set<std::string>& nodes,
                    const Epochs& masters) {
  Plan plan;
  for (const std::string& node : nodes) {
    if (!masters.contains(node)) continue;
    plan.push_back(make_command_step(node, {"CLUSTER", "MEET", oper::address_arg(unknown_node)}));
  }
  return finalize_plan(std::move(plan));
}

std::vector<UnsafeCandidate> generate_unsafe_candidates(Slot slot, const SlotStatus& status) {
  std::vector<UnsafeCandidate> candidates;
  Plan stable;
  std::set<std::string> open_nodes;
  for (const auto* open_states : {&status.migrating, &status.importing}) {
    for (const auto& [node, other] : *open_states) open_nodes.insert(node);
  }
  for (const std::string& node : open_nodes) {
    stable.push_back(make_setslot_step(node, slot, "STABLE"));
  }
  if (!stable.empty())
    candidates.push_back(
        {.name = "SETSLOT STABLE wherever the slot is open", .plan = finalize_plan(stable)});
  for (const auto& [node, from] : status.importing) {
    if (status.claimants.contains(node)) continue;
    if (status.claimants.empty()) {
      candidates.push_back({.name = "SETSLOT NODE on " + from + " to take the slot back",
                            .plan = finalize_plan({make_setslot_step(from, slot, "NODE", from)})});
    } else {
      candidates.push_back({.name = "SETSLOT NODE on " + node + " before all keys are migrated",
                            .plan = finalize_plan({make_setslot_step(node, slot, "NODE", node)})});
    }
  }
  if (status.is_open())
    candidates.push_back({.name = "redis-cli --cluster fix", .plan = {}, .runs_cluster_fix = true});
  return candidates;
}

CancelPlan make_cancel_plan(Slot slot, const std::string& source, const std::string& target,
                            bool target_driven) {
  if (!target_driven) {
    const Plan cancel =
        finalize_plan({make_command_step(source, {"CLUSTER", "CANCELSLOTMIGRATIONS"})});
    return {.start = finalize_plan(
                {make_command_step(source, {"CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot_arg(slot),
                                            slot_arg(slot), "NODE", oper::id_arg(target)})}),
            .plan = cancel,
            .unsafe = {.name = "CLUSTER CANCELSLOTMIGRATIONS during the handover", .plan = cancel}};
  }
  // Cancel on the target first: it treats a cancellation on the source as a lost connection and
  // restarts the migration. The source rejects SETSLOT until it has cancelled as well.
  const auto cancel = [](const std::string& node) {
    return make_command_step(node, {"CLUSTER", "MIGRATION", "CANCEL", "ALL"});
  };
  return {.start = finalize_plan({make_command_step(
              target, {"CLUSTER", "MIGRATION", "IMPORT", slot_arg(slot), slot_arg(slot)})}),
          .plan = finalize_plan({cancel(target), cancel(source)}),
          .unsafe = {.name = "CLUSTER MIGRATION CANCEL ALL on " + source + " first",
                     .plan = finalize_plan({cancel(source)})}};
}

}  // namespace slotlab::repair
