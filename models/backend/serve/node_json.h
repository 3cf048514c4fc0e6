// Formats the state of a served node for the control port.
#pragma once

#include <string_view>

#include "models/backend/serve/cluster_server.h"

namespace slotlab::serve {

// Returns "up", "paused" or "down".
std::string_view format_status(sim::Status status);
// Returns the local view of a node, given its index in the scenario.
Json node_json(const ClusterServer& server, std::size_t node_index);

}  // namespace slotlab::serve
