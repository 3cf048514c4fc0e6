// The questions of `slotlab crash-points`: one for each fault between each two steps of a
// procedure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/check/crash_points/cell.h"
#include "tools/check/target/variation.h"

namespace slotlab::crash_points {

enum class CrashPointKind : std::uint8_t {
  abort,      // The operator stops and does not resume.
  permanent,  // A node crashes and stays down.
  restart,    // A node crashes and restarts at any later time.
  failover,   // A replica of a master gets CLUSTER FAILOVER.
};

// Returns a verb, such as "crashes" in "B crashes".
constexpr const char* crash_kind_name(CrashPointKind kind) {
  constexpr const char* kNames[] = {"stops", "crashes", "restarts", "fails over"};
  return kNames[static_cast<std::size_t>(kind)];
}

// The time from the end of one step to the end of the next, as `check --between` defines it.
struct StepWindow {
  std::string after, before;  // The labels of the steps, or "start" and "end".
  // The indices of the steps that run in it: one and its repetitions for other nodes, or none.
  std::vector<std::size_t> steps = {};
};

struct CrashPoint {
  std::string process;  // The name of the operator or node.
  CrashPointKind kind = CrashPointKind::abort;
  std::optional<StepWindow> window = {};  // Unset for a fault at any time.
};

struct CrashGrid {
  scenario::Scenario scenario;  // A tool such as redis-cli is expanded into its steps.
  std::vector<std::string> sources, destinations;  // The masters between which slots move.
  std::vector<StepWindow> windows;
  std::vector<CrashPoint> points;      // By process, then by kind, and then by window.
  std::vector<std::string> unchecked;  // The faults of the scenario that no point has.

  const oper::Plan& steps() const { return scenario.operators.front().steps; }
};

// Returns the points of the first operator's procedure: its abort, a permanent crash and a restart
// of each node, and a manual failover of each master that has a replica. The operator, the sources
// and the destinations have a point in each window, and the other nodes one for any time. If no
// slot moves, the nodes that receive a step have the windows. With `process`, only that has points,
// in each window.
// REQUIRES: `target` is a scenario, not a textbook model.
// ERRORS: throws InputError if there is no operator, its tool has no fixed plan, or `process` is
// unknown.
CrashGrid make_crash_grid(const CheckTarget& target, const std::optional<std::string>& process);

// Returns the options of `check` that select the point.
Variation make_point_variation(const CrashPoint& point);

// Returns the bound of a point in a grid with the bound `delays`. A fault at any time has far more
// runs than one in a window, so it is searched without delays.
inline std::uint32_t select_delays(const CrashPoint& point, std::uint32_t delays) {
  return point.window ? delays : 0;
}

// Returns a cell for each point. REQUIRES: the options have a bound on the delays.
std::vector<Cell> check_crash_grid(const CrashGrid& grid, const CellOptions& options,
                                   const AnalysisContext& context);

}  // namespace slotlab::crash_points
