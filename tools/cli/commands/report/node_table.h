// The table of the command `state` in `step` and `serve`. It has a row for each node, and a column
// for each slot that is not part of a larger range.
#pragma once

#include <string>

#include "models/scenario/scenario.h"
#include "tools/cluster/cluster.h"
#include "tools/cluster/steps/event_executor.h"

namespace slotlab::cli {

std::string format_node_table(const steps::EventExecutor& executor);
// Also has a column for each range whose owner is no longer that of `scenario` in some view.
std::string format_node_table(cluster::Cluster& cluster, const scenario::Scenario& scenario);

}  // namespace slotlab::cli
