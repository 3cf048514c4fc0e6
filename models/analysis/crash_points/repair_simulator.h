// Simulates the standard repairs. Each is an operator that starts in a quiescent state and runs to
// completion. Like an administrator, it observes only the nodes' replies or their absence.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/analysis/crash_points/quiescent_states.h"
#include "models/scenario/scenario.h"

namespace slotlab::cli {

// "none", "fix", "fix-replace", "fix-unreachable", "takeover", "manual"
extern const std::vector<std::string> kRepairKinds;

// The cluster state after a repair.
struct RepairedState {
  std::string status;                  // "done" or "refused: ...", for the last repaired slot.
  properties::ClusterSummary summary;  // Excludes operators.
  std::vector<std::string> violated;
  auto operator<=>(const RepairedState&) const = default;
};

class RepairSimulator {
 public:
  // The repairs based on `--cluster fix` process `slots` in order.
  // REQUIRES: `base` has no faults or clients; `kind` is one of kRepairKinds other than "none".
  RepairSimulator(scenario::Scenario base, std::string dialect, const std::string& kind,
                  std::vector<protocol::Slot> slots);
  // Returns every outcome of repairing `end`, or an empty set if a search was incomplete. Results
  // are memoized.
  const std::set<RepairedState>& simulate(const QuiescentState& end,
                                          const sim::ExploreOptions& options);

 private:
  std::vector<scenario::OperatorSpec> make_operators(const QuiescentState& end) const;
  std::string make_cache_key(const QuiescentState& end) const;
  std::vector<QuiescentState> run_operator(const QuiescentState& end,
                                           const scenario::OperatorSpec& repair,
                                           const sim::ExploreOptions& options) const;

  scenario::Scenario base_;
  std::string dialect_;
  std::string kind_;
  std::string name_;                             // Name of the repair operator.
  std::vector<scenario::OperatorSpec> repairs_;  // Run in sequence, after any takeover.
  std::map<std::string, std::set<RepairedState>> cache_;
};

}  // namespace slotlab::cli
