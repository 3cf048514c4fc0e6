// Computes the outcomes of a procedure with a single crash, for each process, each kind of crash
// and each crash point.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "models/analysis/crash_points/repair_simulator.h"
#include "models/scenario/scenario.h"

namespace slotlab::cli {

// The procedure and the repair to analyze.
struct CrashTarget {
  scenario::Scenario scenario;  // Has no faults, clients or checks.
  std::string dialect;
  std::size_t operator_index = 0;  // The analyzed operator, which must have explicit steps.
  std::string repair;              // One of kRepairKinds.
  bool runs_fix = false;           // The procedure or the repair uses `--cluster fix`.

  const std::vector<scenario::StepSpec>& steps() const {
    return scenario.operators[operator_index].steps;
  }
};

struct CrashSpec {
  std::string process;
  std::string role;  // "operator", "source", "destination", "bystander", "replica of A"
  bool restarts = false;
};

enum class StepTiming : std::uint8_t {
  before,  // The previous step is complete and this step has sent nothing.
  during,  // The step has sent a command but is not complete.
  after,   // The procedure is complete. Used only for the last step.
};

struct CrashPoint {
  std::size_t step = 0;
  StepTiming timing = StepTiming::before;
  auto operator<=>(const CrashPoint&) const = default;
};

// One possible end state after a crash, with all outcomes of repairing it.
struct CrashOutcome {
  properties::ClusterSummary summary;       // Excludes operators.
  std::set<std::string> operator_statuses;  // The operator statuses that occur with this state.
  std::vector<std::string> violated;
  std::set<RepairedState> repaired;  // Empty if the repair is "none".
  bool operator==(const CrashOutcome&) const = default;
};

// Omits the points at which the process cannot crash.
using CrashRows = std::map<CrashPoint, std::vector<CrashOutcome>>;

struct CrashResult {
  CrashSpec crash;
  CrashRows rows;
  bool complete = false;  // If false, a search stopped early and `rows` is empty.
};

// Returns an abort of the operator, followed by a permanent crash and a crash with restart for each
// node.
std::vector<CrashSpec> list_crashes(const CrashTarget& target);
CrashResult analyze_crash(const CrashTarget& target, const CrashSpec& crash,
                          const sim::ExploreOptions& options);

// Lists the slots without an owner and the keys that no node stores: "slot 7", "key k1".
std::vector<std::string> list_losses(const properties::ClusterSummary& summary);

}  // namespace slotlab::cli
