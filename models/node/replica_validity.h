// cluster-replica-validity-factor: a replica with old data starts no automatic election.
#pragma once

#include "models/node/handlers.h"

namespace slotlab::node {

// Forbids automatic elections until the next sync, unless the factor is 0. This applies after a
// restart and after a demotion, when a server takes its link to have been down since 1970.
// SOURCE: Redis 7.0.15, repl_down_since in src/replication.c.
void invalidate_replica_data(NodeState& state, const NodeSettings& settings);

std::vector<TimerHandler> replica_validity_steps();

}  // namespace slotlab::node
