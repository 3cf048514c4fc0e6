// Describes a node's local view as a list of facts for traces and reports.
#pragma once

#include <vector>

#include "models/node/config.h"
#include "models/node/state.h"
#include "sim/system/fact.h"

namespace slotlab::node {

// Returns the facts in a fixed order: role, epochs, slots, peers, failover, migrations, keys.
// Default conditions, such as a healthy peer or no election, are omitted.
std::vector<sim::Fact> local_view(const NodeState& state, const NodeSettings& settings);

}  // namespace slotlab::node
