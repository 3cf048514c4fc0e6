// The summary of `slotlab check --all-orders`, which precedes the report of one order.
#pragma once

#include <string>

#include "tools/analysis/check/initial_orders.h"
#include "tools/cli/report/check_summary.h"

namespace slotlab::cli {

std::string format_initial_orders(const InitialOrdersResult& result);
Report summarize_initial_orders(const InitialOrdersResult& result);

}  // namespace slotlab::cli
