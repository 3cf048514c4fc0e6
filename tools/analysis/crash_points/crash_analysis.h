// Computes the outcomes of a procedure with a single crash, for each process, each kind of crash
// and each crash point.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tools/analysis/check/target.h"
#include "tools/analysis/context.h"
#include "tools/analysis/crash_points/repair_simulator.h"

namespace slotlab::crash_points {

enum class CrashKind : std::uint8_t {
  abort,      // The operator stops and does not resume.
  permanent,  // A node crashes and stays down.
  restart,    // A node crashes and restarts at any later time.
};

// Returns the word for a row of the report's grid, such as "crashes" in "B crashes".
constexpr const char* crash_kind_name(CrashKind kind) {
  constexpr const char* kNames[] = {"stops", "crashes", "restarts"};
  return kNames[static_cast<std::size_t>(kind)];
}

// The role of a process in the procedure. A bystander is a master that moves no keys.
enum class CrashRole : std::uint8_t { procedure_operator, source, destination, bystander, replica };

struct CrashSpec {
  std::string process;  // The name of the operator or node.
  CrashKind kind = CrashKind::abort;
  CrashRole role = CrashRole::procedure_operator;
  std::string master = {};  // Set only for a replica.
};

// Returns "operator", "source", "destination", "bystander" or, for example, "replica of A".
inline std::string format_role(const CrashSpec& crash) {
  constexpr const char* kNames[] = {"operator", "source", "destination", "bystander",
                                    "replica of "};
  return kNames[static_cast<std::size_t>(crash.role)] + crash.master;
}

enum class StepTiming : std::uint8_t {
  before,  // The previous step is complete and this step has sent nothing.
  during,  // The step has sent a command but is not complete.
  after,   // The procedure is complete. Used only for the last step.
};

struct CrashPoint {
  std::size_t step = 0;
  StepTiming timing = StepTiming::before;
  // The grid has one column per step, and one more for `after`.
  std::size_t column() const { return timing == StepTiming::after ? step + 1 : step; }
  auto operator<=>(const CrashPoint&) const = default;
};

// One possible end state after a crash, with all outcomes of repairing it.
struct CrashOutcome {
  properties::ClusterSummary summary;       // The end state, without the operators.
  std::set<std::string> operator_statuses;  // The operator statuses that occur with this state.
  std::vector<std::string> violated;        // The default checks that this state violates.
  std::optional<sim::Severity> severity;    // nullopt without a violation or damage.
  std::optional<properties::Violation> undone_failover;
  EndResult result = EndResult::ok;  // The worst problem of this state.
  std::set<RepairedState> repaired;  // Empty for RepairKind::none.
  bool operator==(const CrashOutcome&) const = default;
};

// The possible outcomes of each crash point. Omits the points at which the process cannot crash.
using CrashRows = std::map<CrashPoint, std::vector<CrashOutcome>>;

struct CrashRun {
  EndResult result = EndResult::ok;
  std::vector<sim::EventId> events = {};  // From the initial state to an end state.
};

struct CrashResult {
  CrashSpec crash;
  CrashRows rows;
  bool complete = false;            // If false, a search stopped early and `rows` is empty.
  bool has_blocked_states = false;  // Some runs need more elections or timeouts than allowed.
  std::string unchecked = {};       // The part of the scenario that the search did not test.
  std::optional<std::uint32_t> max_delays = {};     // nullopt if all interleavings were searched.
  std::vector<std::uint32_t> completed_steps = {};  // By operator: the maximum over all runs.
  // With CrashOptions::records_runs: a run with the worst result of each point, and its scenario.
  std::map<CrashPoint, CrashRun> worst_runs = {};
  std::string scenario_text = {};
};

struct CrashOptions {
  RepairKind repair = RepairKind::fix;
  std::optional<std::string> process = {};  // The process to crash; if unset, each in turn.
  // If true, CrashKind::restart is searched with a delay bound of 0, because one delay (a deviation
  // from the default order of events; see sim/bounded) multiplies its runs by several hundred.
  bool restarts_without_delays = false;
  bool records_runs = false;  // Fills CrashResult::worst_runs. Requires a delay bound.
  SearchOptions search = {};  // The depth and state limits apply to each search separately.
};

struct CrashAnalysis {
  // Whether the analysis is complete, not whether the procedure is safe. Passed if all searches
  // ended, `unchecked` is empty, and any delay bound was requested by the user.
  Status status = Status::inconclusive;
  std::optional<std::uint32_t> max_delays;  // nullopt if all interleavings were searched.
  bool is_bound_requested = false;
  oper::Plan steps;  // The procedure, indexed by CrashPoint::step.
  RepairKind repair = RepairKind::fix;
  // The operator's abort, followed by a permanent crash and a restart for each node.
  std::vector<CrashResult> crashes;
  std::vector<std::string> unchecked;  // The parts of the scenario that no search has tested.
  std::vector<std::string> warnings;
  std::vector<scenario::Assumption> assumptions;
};

// Analyzes the first operator's procedure. The analysis uses its own crashes and properties, not
// the scenario's. Other kinds of faults, and clients, make the result inconclusive.
// REQUIRES: `target` is a scenario, not a textbook model.
// ERRORS: throws InputError if there is no operator, a tool has no fixed plan, options.process is
// unknown, or the repair is a takeover and the scenario allows MIGRATE timeouts.
CrashAnalysis analyze_crashes(const CheckTarget& target, const CrashOptions& options,
                              const AnalysisContext& context = {});

// The crash points of one CrashResult that lead to data loss or an unrepaired violation.
struct UnsafePoints {
  std::vector<CrashPoint> crash_loses_data;
  std::vector<CrashPoint> repair_loses_data;  // The crash loses no data, but the repair does.
  std::vector<CrashPoint> unrepaired;         // Otherwise, a violation remains after the repair.
};
UnsafePoints find_unsafe_points(const CrashResult& result);

// Lists the slots without an owner and the keys that no node stores: "slot 7", "key k1".
std::vector<std::string> list_losses(const properties::ClusterSummary& summary);
// Lists the keys that exist, but not on a node that all live nodes regard as the slot's owner.
std::vector<properties::ClusterSummary::Key> list_misplaced_keys(
    const properties::ClusterSummary& summary);

}  // namespace slotlab::crash_points
