// The text and JSON reports of `slotlab crash-points --permute-steps`.
#pragma once

#include <string>

#include "tools/analysis/crash_points/order_analysis.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Formats the conclusion, followed by the orders, grouped by their verdicts and end states.
std::string format_order_report(const CheckTarget& target,
                                const crash_points::OrderAnalysis& analysis);
// Returns a "slotlab-orders/2" object.
Json order_analysis_to_json(const CheckTarget& target, const crash_points::OrderAnalysis& analysis);

}  // namespace slotlab::cli
