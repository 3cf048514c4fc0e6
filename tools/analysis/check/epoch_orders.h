// The orders of the masters' initial config epochs that can give different runs. If a slot moves
// from A to B, it matters whether A < B, and whether B has the greatest epoch of the cluster.
#pragma once

#include "models/scenario/scenario.h"

namespace slotlab {

using NodeEpochs = std::vector<protocol::Epoch>;  // by node; unused for a replica
using NodeIndices = std::vector<std::size_t>;

struct EpochOrders {
  std::vector<NodeEpochs> orders;
  bool is_truncated = false;  // There are too many to list.
};

// Omits the scenario's default order. An epoch that the scenario states is the same in all orders.
EpochOrders list_other_epoch_orders(const scenario::Scenario& scenario);

// Returns the masters in ascending order of their epochs.
NodeIndices sort_masters(const scenario::Scenario& scenario, const NodeEpochs& epochs);

}  // namespace slotlab
