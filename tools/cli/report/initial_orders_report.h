// The summary of `slotlab check --all-orders`, which precedes the report of one order.
#pragma once

#include <string>

#include "tools/analysis/check/initial_orders.h"
#include "tools/cli/report/check_summary.h"

namespace slotlab::cli {

// The first line, for a result without a counterexample.
std::string format_initial_orders_answer(const InitialOrdersResult& result);
std::string format_initial_orders(const InitialOrdersResult& result);
Report summarize_initial_orders(const InitialOrdersResult& result);

}  // namespace slotlab::cli
