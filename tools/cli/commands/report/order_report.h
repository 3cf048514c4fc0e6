// The report of `slotlab crash-points --permute-steps`.
#pragma once

#include <string>

#include "tools/check/crash_points/order_analysis.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// Returns the orders grouped by their answers, and a "slotlab-orders/3" object.
CommandReport make_order_report(const CheckTarget& target,
                                const crash_points::OrderAnalysis& analysis,
                                const std::string& setting);

}  // namespace slotlab::cli
