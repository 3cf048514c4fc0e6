// Formats the result of `slotlab route` as text or JSON.
#pragma once

#include <string>

#include "tools/cli/report/json_report.h"
#include "tools/learn/route/routing.h"

namespace slotlab::cli {

// One line per query, followed by the reply of each node unless all redirect to the serving node.
std::string format_routes(const route::RoutingResult& result);
// One line per serving node, or per slot, with its keys in the order of the queries.
std::string format_key_groups(const route::RoutingResult& result, bool by_slot);
// docs/reference/formats.md lists its main keys.
Json routes_to_json(const route::RoutingResult& result);

}  // namespace slotlab::cli
