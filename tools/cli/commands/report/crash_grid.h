// The reports of `slotlab crash-points`: the answer of `check` for each fault between each two
// steps or, with --methods, in each way to move a slot.
#pragma once

#include <optional>
#include <string>

#include "tools/check/crash_points/methods.h"
#include "tools/cli/commands/report/cell_table.h"

namespace slotlab::cli {

// The arguments of `check` that all cells share.
struct CheckArguments {
  std::optional<std::string> file = {}, dialect = {};
  Variation variation = {};  // without faults
  std::uint32_t delays = 0;
  std::uint64_t runs = 0;
  bool is_bound_of_file = false;  // The file has `max-delays`.
  bool needs_file = false;        // No file has the scenario, so there is no such command.
};

// REQUIRES: `cells` are those of the grid's points.
CellLayout lay_out_grid(const crash_points::CrashGrid& grid,
                        std::span<const crash_points::Cell> cells, const CheckArguments& check);
// Returns the text, and a "slotlab-crash-points/4" object.
CommandReport make_grid_report(const CheckTarget& target, const crash_points::CrashGrid& grid,
                               std::span<const crash_points::Cell> cells, const CellLayout& layout,
                               bool verbose);

// REQUIRES: `cells` is a result of check_methods().
CellLayout lay_out_methods(std::span<const crash_points::Cell> cells, const CheckArguments& check);
// Returns the text, and a "slotlab-methods/3" object.
CommandReport make_methods_report(std::span<const crash_points::Cell> cells,
                                  const CellLayout& layout, bool verbose);

}  // namespace slotlab::cli
