// The text and JSON reports of `slotlab crash-points --permute-steps`.
#pragma once

#include "tools/analysis/crash_points/order_analysis.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// Returns the orders grouped by their answers, and a "slotlab-orders/3" object.
Report make_order_report(const CheckTarget& target, const crash_points::OrderAnalysis& analysis);

}  // namespace slotlab::cli
