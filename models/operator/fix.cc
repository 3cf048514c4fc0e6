// Models `redis-cli --cluster fix` for one slot in any state.
// SOURCE: redis-cli 7.0.15, clusterManagerFixOpenSlot, clusterManagerFixSlotsCoverage and
// clusterManagerFixMultipleSlotOwners in src/redis-cli.c; redis-trib.rb 3.0.7, fix_open_slot.
#include <algorithm>
#include <optional>

#include "models/operator/planner.h"

namespace slotlab::oper {

namespace {

// The masters, classified by their role for the slot. Values are indices into Tool::nodes.
struct Slots {
  std::optional<std::size_t> owner;
  std::vector<std::size_t> owners, migrating, importing;
};

void drop(std::vector<std::size_t>& list, std::size_t each) {
  list.erase(std::remove(list.begin(), list.end(), each), list.end());
}

// Returns the masters that claim the slot or, since 5.0, have keys in it.
std::vector<std::size_t> owners_of(Planner& planner, const std::vector<Seen>& seen) {
  std::vector<std::size_t> owners = planner.masters();
  std::erase_if(owners, [&](std::size_t each) {
    return !seen[each].owns && (planner.old() || planner.keys(each) == 0);
  });
  return owners;
}

Slots sort_out(Planner& planner, const std::vector<Seen>& seen) {
  Slots out;
  out.owners = owners_of(planner, seen);
  if (out.owners.size() == 1) out.owner = out.owners.front();
  for (const std::size_t each : planner.masters()) {
    if (seen[each].migrating_to != kNobody) {
      out.migrating.push_back(each);
    } else if (seen[each].importing_from != kNobody) {
      out.importing.push_back(each);
    } else if (out.owner != each && planner.keys(each) > 0) {
      out.importing.push_back(each);
    }
  }
  return out;
}

// Ties go to the first node in `nodes`.
std::size_t with_most_keys(Planner& planner, const std::vector<std::size_t>& nodes) {
  std::size_t most = nodes.front();
  for (const std::size_t each : nodes) {
    if (planner.keys(each) > planner.keys(most)) most = each;
  }
  return most;
}

// Handles a slot without a unique owner. The master with the most keys becomes the owner, and the
// other owners are set to importing.
void choose_owner(Planner& planner, Slots& slots) {
  const std::size_t owner = with_most_keys(planner, planner.masters());
  slots.owner = owner;
  if (!planner.old()) planner.stable(owner);
  planner.set_owner(owner);
  drop(slots.migrating, owner);
  drop(slots.importing, owner);
  for (const std::size_t each : slots.owners) {
    if (each == owner) continue;
    planner.unassign(each);
    planner.setslot(each, "NODE", owner, planner.old() ? OnError::carry_on : OnError::stop);
    planner.setslot(each, "IMPORTING", owner);
    drop(slots.migrating, each);
    drop(slots.importing, each);
    slots.importing.push_back(each);
  }
}

bool any_keys(Planner& planner, const std::vector<std::size_t>& nodes) {
  return std::any_of(nodes.begin(), nodes.end(),
                     [&](std::size_t each) { return planner.keys(each) > 0; });
}

// Case 2: migrates the keys of all importing nodes to the owner and closes the slot everywhere.
void fix_importing(const Tool& tool, Planner& planner, const Slots& slots) {
  for (const std::size_t each : slots.importing) {
    if (each == *slots.owner) continue;
    planner.move_keys(each, *slots.owner, tool.replace || planner.old());
    planner.stable(each);
  }
  if (planner.old()) return;
  for (const std::size_t each : planner.masters()) {
    if (each != *slots.owner) planner.setslot(each, "NODE", *slots.owner);
  }
}

// Case 3: several nodes are importing the slot and none of them has keys.
void fix_several(Planner& planner, const std::vector<Seen>& seen, const Slots& slots) {
  const std::size_t from = slots.migrating.front();
  const std::size_t target = seen[from].migrating_to;
  const bool named =
      std::find(slots.importing.begin(), slots.importing.end(), target) != slots.importing.end();
  if (named) {
    planner.move_slot(from, target, true);
  } else {
    planner.stable(from);
  }
  for (const std::size_t each : slots.importing) {
    if (!named || each != target) planner.stable(each);
  }
}

// Assigns a slot that no reachable node claims (clusterManagerFixSlotsCoverage).
void fix_coverage(const Tool& tool, Planner& planner) {
  const std::size_t owner = with_most_keys(planner, planner.masters());
  planner.cover(owner);
  for (const std::size_t each : planner.masters()) {
    if (each == owner || planner.keys(each) == 0) continue;
    planner.setslot(each, "NODE", owner);
    planner.setslot(each, "IMPORTING", owner);
    planner.move_keys(each, owner, tool.replace);
    planner.stable(each);
  }
}

// Applies cases 1 to 4 of clusterManagerFixOpenSlot, then fixes coverage if the slot would still be
// unassigned.
void fix_open_slot(const Tool& tool, Planner& planner, const std::vector<Seen>& seen) {
  Slots slots = sort_out(planner, seen);
  bool covered = std::any_of(seen.begin(), seen.end(), [](const Seen& each) { return each.owns; });
  if (!slots.owner) {
    choose_owner(planner, slots);
    covered = true;
  }
  const std::size_t migrating = slots.migrating.size(), importing = slots.importing.size();
  const bool alone = migrating == 1 && importing == 0;
  const bool may_close = alone && ((!planner.old() && slots.migrating[0] == *slots.owner) ||
                                   planner.keys(slots.migrating[0]) == 0);
  if (migrating == 1 && importing == 1) {
    planner.move_slot(slots.migrating[0], slots.importing[0], true);
    return;
  }
  if (migrating == 0 && importing > 0) {
    fix_importing(tool, planner, slots);
    if (!covered) planner.cover(*slots.owner);  // the owner has all keys at this point
    return;
  }
  if (migrating == 1 && importing > 1 && !planner.old() && !any_keys(planner, slots.importing)) {
    fix_several(planner, seen, slots);
  } else if (may_close) {
    planner.stable(slots.migrating[0]);
  } else if (planner.empty() && covered) {
    planner.complain("Sorry, redis-cli can't fix this slot yet (work in progress)");
  }
  if (!covered) fix_coverage(tool, planner);
}

// Implements --cluster-search-multiple-owners. Only closed slots need it, because fixing an open
// slot leaves one owner. The other owners are not set to importing before their keys are moved, so
// they reject MIGRATE.
void fix_several_owners(const Tool& tool, Planner& planner, const std::vector<Seen>& seen) {
  const std::vector<std::size_t> owners = owners_of(planner, seen);
  if (owners.size() < 2) return;
  const std::size_t owner = with_most_keys(planner, owners);
  planner.set_owner(owner);
  for (const std::size_t each : planner.masters()) {
    if (each == owner) continue;
    planner.unassign(each);
    planner.setslot(each, "NODE", owner);
    if (planner.keys(each) > 0) planner.move_keys(each, owner, tool.replace);
  }
}

}  // namespace

ToolPlan plan_fix(const Tool& tool, const std::vector<Seen>& seen) {
  Planner planner(tool, seen);
  if (planner.masters().empty()) {
    planner.complain("no master is reachable");
    return planner.take();
  }
  const auto any = [&](auto is) { return std::any_of(seen.begin(), seen.end(), is); };
  const bool open = any([](const Seen& each) {
    return each.answered && (each.migrating_to != kNobody || each.importing_from != kNobody);
  });
  const bool owned = any([](const Seen& each) { return each.owns; });
  if (!open && owned) {
    if (tool.several_owners) fix_several_owners(tool, planner, seen);
    return planner.take();
  }
  const bool missing = any([](const Seen& each) { return each.listed && !each.answered; });
  if (missing && !planner.old() && !tool.unreachable_masters) {
    planner.complain("a master is unreachable, so fixing is unsafe");
    return planner.take();
  }
  if (!open) {
    fix_coverage(tool, planner);
    return planner.take();
  }
  fix_open_slot(tool, planner, seen);
  return planner.take();
}

}  // namespace slotlab::oper
