// Replica migration. When a master has no working replica, it receives the replica with the
// smallest ID among the masters with the most replicas. This changes the failover candidates but
// never slot ownership.
#pragma once

#include <vector>

#include "models/node/context.h"

namespace slotlab::node {

// Returns the orphaned masters to which this node may migrate, in ascending order. Assumes
// cluster-migration-barrier 1.
// SOURCE: Redis 7.0.15, clusterCron and clusterHandleSlaveMigration.
std::vector<NodeId> replica_migration_targets(const NodeState& state, const NodeSettings& settings);

// Makes this node a replica of `orphan`. Before 7.2 this does not save the configuration, so a
// restart before the next save restores the old master.
// REQUIRES: `orphan` is in replica_migration_targets().
void migrate_replica(Context& context, NodeId orphan);

}  // namespace slotlab::node
