// Formats the state of served nodes and operators for the control port.
#pragma once

#include "models/operator/operator.h"
#include "tools/cluster/serve/cluster_server.h"

namespace slotlab::serve {

// Returns the local view of each node, by name.
Json nodes_to_json(const ClusterServer& server);

Json operator_to_json(const oper::Operator& oper);

}  // namespace slotlab::serve
