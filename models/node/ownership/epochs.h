// Config epochs, which resolve conflicting claims on a slot. An epoch increases through an election
// (failover/), a bump without consensus, or collision resolution. Only the last separates two
// masters that have chosen the same epoch.
#pragma once

#include "models/node/context.h"

namespace slotlab::node {

// Returns the maximum of all known config epochs.
Epoch greatest_config_epoch(const DurableState& config);

// Assigns a new config epoch unless this node's epoch is non-zero and already the greatest. Returns
// true (BUMPED) after scheduling a save with fsync, or false (STILL) if nothing changed.
// SOURCE: Redis 7.0.15, clusterBumpConfigEpochWithoutConsensus in src/cluster.c.
bool bump_config_epoch_without_consensus(Context& context, Trigger trigger);

// If this node and `sender` are masters with equal config epochs, the one with the smaller ID takes
// a new epoch.
// REQUIRES: `sender` is known.
// SOURCE: Redis 7.0.15, clusterHandleConfigEpochCollision in src/cluster.c.
void handle_config_epoch_collision(Context& context, NodeId sender);

}  // namespace slotlab::node
