// The table of `slotlab crash-points --methods`: the ways to move a slot, each with a crash of the
// source and of the destination at any time of the migration.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "tools/analysis/crash_points/crash_analysis.h"

namespace slotlab::crash_points {

struct MethodRow {
  std::string method, dialect;
  std::array<Cell, 2> cells = {};  // for a permanent crash of the source, and of the destination
};

// Returns the rows with the safest first. They are ranked by the time per slot during which a crash
// does permanent damage, because a slow method dilutes its frequency. Ties are broken by the time
// for unavailability, by whether a search finds a failure, and by the time for documented losses.
// A cell is searched only if none of its timed runs fails. `keys` is the number per slot.
std::vector<MethodRow> compare_methods(std::uint16_t keys, const SearchOptions& search,
                                       const frequency::EstimateOptions& runs,
                                       const AnalysisContext& context);

}  // namespace slotlab::crash_points
