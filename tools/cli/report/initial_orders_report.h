// The summary of `slotlab check --all-orders`, which precedes the report of one order.
#pragma once

#include <string>

#include "tools/analysis/check/initial_orders.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

std::string format_initial_orders(const InitialOrdersResult& result);
// `example` is the JSON report of `result.example`.
Json initial_orders_to_json(const InitialOrdersResult& result, Json example);

}  // namespace slotlab::cli
