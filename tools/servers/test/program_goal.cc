#include "tools/servers/test/program_goal.h"

#include "models/properties/goal.h"
#include "models/properties/violation_kinds.h"

namespace slotlab::test {

using properties::SnapshotResult, sim::Verdict;

// If a fault has made B1 replace B, a goal that gives a slot to B is met if B1 owns it. This swaps
// the two names in `snapshot`, so that the goal need not change.
ClusterSnapshot ProgramGoal::swap_names_of_replaced_masters(ClusterSnapshot snapshot) const {
  if (baseline == nullptr) return snapshot;
  const std::vector<std::string> masters = list_masters(snapshot);  // each node's master, or ""
  std::set<std::string> exchanged;  // a second swap would undo the first
  for (const auto& [name, successor, follows_fault] : context.monitor.history().failovers()) {
    const std::size_t old_master = context.cluster.node_index(name);
    const std::size_t new_master = context.cluster.node_index(successor);
    const bool is_still_replaced = masters[old_master] == successor;
    if (!follows_fault || !is_still_replaced) continue;
    const bool occurs_without_faults = baseline->final_masters[old_master] == successor;
    if (occurs_without_faults || !exchanged.insert(name).second) continue;
    std::swap(snapshot.nodes[old_master].name, snapshot.nodes[new_master].name);
  }
  return snapshot;
}

SnapshotResult ProgramGoal::evaluate_named(const ClusterSnapshot& snapshot) const {
  if (*options.goal != kUnchangedGoal)
    return properties::evaluate_goal(*options.goal, swap_names_of_replaced_masters(snapshot));
  // The program must leave the topology as it is.
  const bool has_only_read = !context.position().follows_mutation();
  if (has_only_read || encode_topology(snapshot) == encode_topology(context.initial_state))
    return {Verdict::holds};
  const auto& failovers = context.monitor.history().failovers();
  if (baseline != nullptr && std::ranges::any_of(failovers, &cluster::Failover::follows_fault))
    return {.unknown = "the program's changes cannot be separated from those of the failover"};
  return {Verdict::violated};
}

SnapshotResult ProgramGoal::evaluate_default(const ClusterSnapshot& snapshot) const {
  if (encode_topology(snapshot) == encode_topology(context.initial_state))
    return {Verdict::violated,
            {.property = properties::kGoal, .kind = properties::Violation::Kind::no_change}};
  if (!options.scenario.servers.require_full_coverage) return {Verdict::holds};
  const auto coverage = properties::evaluate_property(properties::kSlotHasOwner, snapshot);
  return coverage.verdict == Verdict::violated ? coverage : SnapshotResult{Verdict::holds};
}

SnapshotResult ProgramGoal::evaluate() const {
  const ClusterSnapshot snapshot = context.snapshot_with_keys();
  if (!options.goal) return evaluate_default(snapshot);
  const SnapshotResult result = evaluate_named(snapshot);
  if (result.verdict != Verdict::violated) return result;
  return {Verdict::violated,
          {.property = properties::kGoal, .values = {*options.goal, describe_roles(snapshot)}}};
}

std::optional<std::string> ProgramGoal::encode_topology_if_reached() const {
  const ClusterSnapshot members = context.observe_views();
  for (const auto& [property, violation] : context.active()) {
    if (is_snapshot_property(*properties::find_property(property))) return std::nullopt;
  }
  if (evaluate().verdict != Verdict::holds) return std::nullopt;
  return encode_topology(members);
}

}  // namespace slotlab::test
