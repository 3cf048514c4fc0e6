// Formats the state of served nodes and operators for the control port.
#pragma once

#include "models/backend/serve/cluster_server.h"
#include "models/operator/operator.h"

namespace slotlab::serve {

// Returns the local view of a node, given its index in the scenario.
Json node_to_json(const ClusterServer& server, std::size_t node_index);

const oper::Operator& get_operator(const ClusterServer& server, sim::ActorId id);
Json operator_to_json(const oper::Operator& oper);

}  // namespace slotlab::serve
