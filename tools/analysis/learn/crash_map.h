// The crash map of a level: the grid of `slotlab crash-points`, with a run for each failure.
#pragma once

#include <string>

#include "tools/analysis/crash_points/crash_analysis.h"
#include "tools/analysis/learn/level.h"

namespace slotlab::learn {

struct CrashMapCell {
  crash_points::CrashKind kind = crash_points::CrashKind::abort;
  BriefAnswer answer = {};
  sim::Trace trace = {};  // the counterexample; has no events if there is none
  bool is_last = false;   // of the process
};

// Checks one cell of the rows of `process`, a node or "operator", during `procedure`. The cells are
// numbered from 0, row by row. To keep the page responsive, the search has one delay, but none for
// restarts. An empty `dialect` selects the level's.
// ERRORS: throws InputError for an unknown process, cell or dialect, and as compile_procedure().
CrashMapCell check_crash_cell(const Level& level, const std::string& procedure,
                              const std::string& dialect, const std::string& process,
                              std::size_t cell);

}  // namespace slotlab::learn
