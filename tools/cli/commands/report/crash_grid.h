// The report of `slotlab crash-points`: the answer of `check` for each failure at each step.
#pragma once

#include <optional>
#include <string>

#include "tools/analysis/crash_points/crash_analysis.h"
#include "tools/analysis/crash_points/order_analysis.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// Formats the table and its legend. A cell that has not been checked yet is empty.
std::string format_crash_grid(const crash_points::CrashGrid& grid);

struct GridReportOptions {
  std::optional<std::uint32_t> max_delays;  // The bound of the option or the scenario.
  // The `check` command for the grid's scenario, without faults; nullopt if it is in no file.
  std::optional<std::string> check_command;
  bool verbose = false;  // Also lists the steps, and the outcome of each cell.
  std::string setting;   // See describe_setting().
};

// Returns the text, and a "slotlab-crash-points/3" object.
Report make_grid_report(const CheckTarget& target, const crash_points::CrashGrid& grid,
                        const GridReportOptions& options);

// Returns the table of --methods, and a "slotlab-methods/2" object.
Report make_methods_report(const std::vector<crash_points::MethodRow>& rows);

// The text and JSON reports of `slotlab crash-points --permute-steps`.

// Returns the orders grouped by their answers, and a "slotlab-orders/3" object.
Report make_order_report(const CheckTarget& target, const crash_points::OrderAnalysis& analysis,
                         const std::string& setting);

}  // namespace slotlab::cli
