// Goal expressions: state predicates for `slotlab check --goal`. Examples:
//
//   A.owner(7) = B and B.owner(7) = A             the slot's owner in a node's view
//   B.importing(7) = A, A.migrating(7) = none     open slots
//   B.epoch > 3, C.epoch(B) = 2                   B's config epoch, on B and in C's view
//   A.current-epoch >= 5
//   B.state = permanently-down                    or up, paused, down (may restart)
//   B.role = replica, B.master = A, A.cluster = fail, C.failed(B)
//   C.role(B) = master, C.master(B) = none        B's role and master in C's view
//   B.key(user:1), B.key(user:1) = 2              B stores the key, or the key with that value
//   operator.state = aborted, operator.finished >= 4
//   unowned, not views-agree                      any registered property
//   owner(0-99) = B, slots(B) >= 4096             in the views of all live nodes
//   joined(D), left(A1)                           all live nodes know D; no other knows A1
//
// `and` and the comma bind tighter than `or`; parentheses group. See docs/reference/cli.md for the
// grammar.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "models/properties/registry.h"

namespace slotlab::properties {

struct ClusterSnapshot;
struct SnapshotResult;

// Compiles a goal expression. `names` holds the actor names, indexed by ActorId.
// If the state is derived from `snapshot`, terms that it cannot decide are errors.
// ERRORS: throws InputError with the column and the expected token.
sim::Predicate parse_goal(std::string_view text, const ActorRolesPtr& roles,
                          const std::vector<std::string>& names,
                          const ClusterSnapshot* snapshot = nullptr);

// The slots and keys that a goal reads.
struct GoalOperands {
  std::vector<protocol::SlotRange> slots = {};
  std::vector<std::string> keys = {};
  bool counts_slots = false;
};
// Ignores what is malformed, which parse_goal() reports.
GoalOperands list_goal_operands(std::string_view text);

// Evaluates a goal on a snapshot. Terms about all nodes ignore those outside the cluster. The
// verdict is `inconclusive` if the state of a node is unknown.
// ERRORS: as for parse_goal().
SnapshotResult evaluate_goal(std::string_view text, const ClusterSnapshot& snapshot);

}  // namespace slotlab::properties
