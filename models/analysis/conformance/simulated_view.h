// Converts a simulated node's state to a transcript view: role, epochs, owners, open slots and
// keys. A server reports the same fields in CLUSTER NODES, CLUSTER INFO and CLUSTER GETKEYSINSLOT.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "models/analysis/conformance/json.h"
#include "models/node/config.h"
#include "models/node/state.h"

namespace slotlab::conform {

// Maps a node ID to its current name. An ID discarded by a hard reset maps to "A.old".
using NameResolver = std::function<std::string(protocol::NodeId)>;

Json make_simulated_view(const node::NodeState& state, const node::NodeSettings& settings,
                         const std::vector<protocol::Slot>& watched_slots,
                         const NameResolver& resolve_name);

}  // namespace slotlab::conform
