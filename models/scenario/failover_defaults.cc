// The defaults of 'failure-detection' and 'max-elections'. They are derived when a scenario is
// compiled, so they also follow the nodes and faults that an analysis adds.
#include <algorithm>
#include <map>
#include <set>

#include "models/scenario/build_parts.h"
#include "models/scenario/fault_syntax.h"

namespace slotlab::scenario {
namespace {

constexpr std::size_t kMaxElections = 254;

// Whether the fault can keep one node from answering another.
bool can_silence_node(const Scenario& scenario, const FaultSpec& fault) {
  if (!can_affect_model_nodes(fault)) return false;
  if (!fault_syntax(fault.kind).targets_pairs() || fault.any) return true;
  const auto is_node = [&](const auto& name) { return scenario.node(name.value) != nullptr; };
  const auto second = fault.actors.begin() + static_cast<std::ptrdiff_t>(fault.first_side_size);
  return std::any_of(fault.actors.begin(), second, is_node) &&
         std::any_of(second, fault.actors.end(), is_node);
}

// Returns the greatest number of replicas that one master can have; at least 1.
std::size_t count_candidates(const Scenario& scenario) {
  std::map<std::string, std::size_t> replicas;
  std::size_t max = 0;
  for (const NodeSpec& node : scenario.nodes) {
    if (node.replica_of) max = std::max(max, ++replicas[node.replica_of->value]);
  }
  return std::max<std::size_t>(1, max + count_commands(scenario, {"CLUSTER", "REPLICATE"}));
}

}  // namespace

std::size_t count_failures(const Scenario& scenario) {
  std::set<std::string> initially_failing;
  for (const ViewSpec& view : scenario.views) {
    initially_failing.insert(view.failed.begin(), view.failed.end());
    initially_failing.insert(view.suspects.begin(), view.suspects.end());
  }
  std::size_t count = initially_failing.size() + scenario.servers.max_false_suspicions;
  // Only a minority of the masters can be marked FAIL because of one partition.
  const std::size_t masters = scenario.master_names().size();
  const std::size_t minority = masters < 3 ? 1 : (masters - 1) / 2;
  for (const FaultSpec& fault : scenario.faults) {
    if (!can_affect_model_nodes(fault)) continue;
    const bool splits_cluster = fault_syntax(fault.kind).targets_pairs() && !fault.any;
    count += fault.max_count * (splits_cluster ? minority : count_nodes_per_fault(fault));
  }
  return count;
}

bool has_failure_detection(const Scenario& scenario) {
  if (scenario.servers.failure_detection.has_value()) return *scenario.servers.failure_detection;
  const auto has_replica = [](const ViewSpec& view) { return !view.replicas.empty(); };
  const auto triggers = [&](const FaultSpec& fault) { return can_silence_node(scenario, fault); };
  return std::ranges::any_of(scenario.faults, triggers) || scenario.has_replicas() ||
         std::ranges::any_of(scenario.views, has_replica) ||
         sends_command(scenario, {"CLUSTER", "REPLICATE"});
}

bool can_suspect_node(const Scenario& scenario) {
  return has_failure_detection(scenario) &&
         (!scenario.faults.empty() || scenario.servers.max_false_suspicions > 0);
}

bool can_restart_node(const Scenario& scenario) {
  return std::ranges::any_of(scenario.faults, [](const FaultSpec& fault) {
    return fault.kind == sim::FaultKind::crash && fault.recovers;
  });
}

bool has_only_permanent_crashes(const Scenario& scenario) {
  return contains(scenario.faults, sim::FaultKind::crash, &FaultSpec::kind) && !scenario.script &&
         !can_restart_node(scenario);
}

bool can_reconnect_replica(const Scenario& scenario) {
  return uses_replication(scenario) && (count_failures(scenario) > 0 || !scenario.views.empty() ||
                                        sends_command(scenario, {"CLUSTER", "FAILOVER"}) ||
                                        sends_command(scenario, {"CLUSTER", "REPLICATE"}));
}

std::uint8_t compute_max_elections(const Scenario& scenario) {
  if (scenario.servers.max_elections) return *scenario.servers.max_elections;
  std::size_t count = count_commands(scenario, {"CLUSTER", "FAILOVER"}) -
                      count_commands(scenario, {"CLUSTER", "FAILOVER", "TAKEOVER"});
  if (has_failure_detection(scenario)) {
    count += count_failures(scenario) * (count_candidates(scenario) + 1);
  }
  return static_cast<std::uint8_t>(std::clamp<std::size_t>(count, 1, kMaxElections));
}

}  // namespace slotlab::scenario
