// Simulates the standard repairs. Each is an operator that starts in a quiescent state and runs to
// completion. Like an administrator, it observes only the nodes' replies or their absence.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/scenario/scenario.h"
#include "tools/analysis/crash_points/quiescent_states.h"

namespace slotlab::crash_points {

enum class RepairKind : std::uint8_t {
  none,
  fix,              // `--cluster fix`, in the version that matches the dialect.
  fix_replace,      // The same with --cluster-replace.
  fix_unreachable,  // The same with --cluster-fix-with-unreachable-masters.
  takeover,         // Promotes a replica of each permanently down master, then fix_unreachable.
  manual,           // Reruns the procedure, ignoring errors and missing replies.
};
// User-visible names, indexed by RepairKind.
inline constexpr std::array<const char*, 6> kRepairNames = {
    "none", "fix", "fix-replace", "fix-unreachable", "takeover", "manual"};
constexpr const char* repair_name(RepairKind kind) {
  return kRepairNames[static_cast<std::size_t>(kind)];
}

// The cluster state after a repair. If the repair covers several slots, `status` and `finished`
// describe the last one.
struct RepairedState {
  std::string status;                  // For display: "done", "step 10 refused: ...".
  bool finished = false;               // The repair executed all of its steps.
  properties::ClusterSummary summary;  // Excludes operators.
  std::vector<std::string> violated;   // The names of the default checks that the state violates.
  auto operator<=>(const RepairedState&) const = default;
};

class RepairSimulator {
 public:
  // The repairs based on `--cluster fix` process `slots` in order.
  // If `base` has a delay bound, repairs run with 0 delays.
  // REQUIRES: `base` has no faults or clients; `kind` is not RepairKind::none.
  RepairSimulator(scenario::Scenario base, std::string dialect, RepairKind kind,
                  std::vector<protocol::Slot> slots);
  // Returns every outcome of a repair that starts in `end`, an end state of the crashed run. The
  // set is empty if a search was incomplete. Results are memoized.
  const std::set<RepairedState>& simulate(const QuiescentState& end,
                                          const sim::ExploreOptions& options);

 private:
  std::vector<scenario::OperatorSpec> make_operators(const QuiescentState& end) const;
  std::vector<QuiescentState> run_operator(const QuiescentState& end,
                                           const scenario::OperatorSpec& repair,
                                           const sim::ExploreOptions& options) const;

  scenario::Scenario base_;
  std::string dialect_;
  RepairKind kind_;
  std::string name_;                             // Name of the repair operator.
  std::vector<scenario::OperatorSpec> repairs_;  // Run in sequence, after any takeover.
  std::map<std::string, std::set<RepairedState>> cache_;
};

}  // namespace slotlab::crash_points
