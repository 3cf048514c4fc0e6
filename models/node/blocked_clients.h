// Releases the clients that are blocked in WAIT or on a key. commands/wait.h blocks them.
#pragma once

#include "models/node/context.h"

namespace slotlab::node {

// Advances the write offset of `caller` after one of its commands. Before Redis 7.2 every command
// does so, and WAIT then also covers earlier writes of other connections, such as MIGRATE's.
// SOURCE: woff in processCommand of Redis 7.0.15, and in call of Redis 7.2.4.
void update_write_offset(Context& context, const Caller& caller, bool has_propagated);
// Returns the number of online replicas that have acknowledged `offset`.
// REQUIRES: NodeSettings::uses_wait. SOURCE: Redis 7.0.15, replicationCountAcksByOffset.
std::size_t count_acknowledgements(const NodeState& state, std::uint64_t offset);
// Records a replica's progress, and replies to each WAIT that it completes.
// SOURCE: Redis 7.0.15, processClientsWaitingReplicas.
void record_replica_offset(Context& context, NodeId replica, std::uint64_t offset);

// Replies with an error to the clients that a change of role releases.
// SOURCE: Redis 7.0.15, disconnectAllBlockedClients.
void unblock_clients(Context& context);
// Replies MOVED or CLUSTERDOWN to each client that is blocked on a key that is no longer served.
// SOURCE: Redis 7.0.15, clusterRedirectBlockedClientIfNeeded.
void redirect_blocked_clients(Context& context);

}  // namespace slotlab::node
