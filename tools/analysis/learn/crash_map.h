// The crash map of a level: the grid of `slotlab crash-points`, with a run for each cell.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/crash_points/crash_analysis.h"
#include "tools/analysis/learn/level.h"

namespace slotlab::learn {

struct CrashMapCell {
  crash_points::EndResult result = crash_points::EndResult::ok;  // the worst
  std::vector<std::string> lines = {};                           // a run that ends with it
};

struct CrashMapRow {
  crash_points::CrashKind kind = crash_points::CrashKind::abort;
  bool is_complete = false;   // if false, a worse result may have been missed
  std::string scenario = {};  // in which the lines run
  // By step, for a failure before or during it. The last is for a failure after the procedure.
  // nullopt: the failure cannot occur there.
  std::vector<std::optional<CrashMapCell>> cells = {};
};

// Returns a row for each kind of failure of `process`, a node or "operator", during `procedure`.
// The bounds are the defaults of `crash-points`: one delay, but none for restarts. An empty
// `dialect` selects the level's.
// ERRORS: throws InputError for an unknown process or dialect, and as compile_procedure().
std::vector<CrashMapRow> map_crashes(const Level& level, const std::string& procedure,
                                     const std::string& dialect, const std::string& process);

}  // namespace slotlab::learn
