// The conditions that a cluster must meet to be healthy, and to be repaired. Slotlab reports the
// unmet conditions, but does not advise how to fix a node.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tools/analysis/context.h"
#include "tools/analysis/diagnose/findings/topology.h"

namespace slotlab::repair {

// In the order of the report. The table in conditions.cc states what each one requires.
enum class Condition : std::uint8_t {
  // The health of the nodes; see check_nodes().
  no_split_brain,
  not_flagged,
  known_to_all,
  addressable,
  in_sync,
  replies,
  accepts_writes,
  converged,
  // Required only for a repair; see find_unmet_conditions().
  live_evidence,
  one_version,
  no_atomic_migration,
  no_eviction,
  master_replaced,
  former_owner_known,
};

struct ConditionSpec {
  std::string_view name;         // in JSON
  std::string_view requirement;  // completes the sentence "a repair requires that ..."
  Status status;                 // the result of a diagnosis in which the condition is unmet
};
const ConditionSpec& get_spec(Condition condition);

struct UnmetCondition {
  Condition condition = Condition::replies;
  std::string node = {};   // the Member::name of the affected node; empty if there are several
  std::string fact = {};   // what was observed, as a sentence without a period; only for display
  bool temporary = false;  // the cluster usually meets the condition soon by itself
};

// Returns the unmet conditions on the health of the nodes, ordered by condition.
std::vector<UnmetCondition> check_nodes(const Evidence& evidence, const Topology& topology);

// Describes a role, config epoch or bus link on which the nodes have not converged, or returns an
// empty string. Before convergence, a bumped config epoch may not be unique or the greatest.
std::string describe_disagreement(const Topology& topology);

}  // namespace slotlab::repair
