// Applies slot claims from the cluster bus. A master's header or an UPDATE states that node N
// serves a set of slots at epoch E. This determines the owner of each slot, and whether the
// receiver has lost all its slots and must become a replica of N.
#pragma once

#include "models/node/context.h"

namespace slotlab::node {

// Receives the slots that this node has lost, before its role and keys change.
using SlotLossHandler = void (*)(Context& context, const SlotSet& lost);

// Applies the claim of `sender` on `slots` at `epoch`. REQUIRES: `sender` is known.
// SOURCE: Redis 7.0.15, clusterUpdateSlotsConfigWith in src/cluster.c.
void update_slots_config_with(Context& context, NodeId sender, Epoch epoch, const SlotSet& slots,
                              SlotLossHandler on_loss);

}  // namespace slotlab::node
