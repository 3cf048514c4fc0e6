// Formats the state of a served node for the control port.
#pragma once

#include <string_view>

#include "models/backend/serve/cluster_server.h"

namespace slotlab::serve {

// Returns "up", "paused" or "down".
std::string_view status_text(sim::Status status);
// Returns the local view of a node, given its index in the scenario.
Json node_json(const Served& served, std::size_t which);

}  // namespace slotlab::serve
