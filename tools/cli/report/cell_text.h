// The words of a cell of `slotlab crash-points`, for the terminal and the page. They need no
// legend.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/check/crash_points/cell.h"

namespace slotlab::cli {

const char* end_state_name(crash_points::CellOutcome state);  // "no owner"

struct CellLine {
  std::string text;  // "done", "outage 32 %" or "rarely no owner"
  std::optional<crash_points::CellOutcomeCount> end = {};  // unset for a remark
  std::string needs = {};  // of an end that only the search has found: "race" or "15 s late"
};

// Returns a line for each of Cell::ends, and then the remarks. The result is not empty.
std::vector<CellLine> list_cell_lines(const crash_points::Cell& cell);
std::string label_cell(const crash_points::Cell& cell);  // "done; no owner 2 %"

}  // namespace slotlab::cli
