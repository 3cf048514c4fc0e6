// Replication IDs and the backlog, which make a partial resync possible, and the snapshot that a
// full sync leaves on disk.
// SOURCE: Redis 7.0.15, masterTryPartialResynchronization, slaveTryPartialResynchronization and
// shiftReplicationId in src/replication.c; loadDataFromDisk in src/server.c.
#pragma once

#include <optional>
#include <vector>

#include "models/node/context.h"

namespace slotlab::node {

// Gives a master a replication ID and an empty backlog, unless it has them.
void create_history(Context& context);
// For a replica that joins another shard. Valkey drops its cached master. Redis keeps that offset
// until the full sync. SOURCE: Valkey 9.0.3, replicationSetPrimary (full_sync_required).
void discard_history(Context& context);
// True if a server's replication offset would be 0: the node has received and sent no stream since
// its start, and has at most the snapshot of a master at offset 0.
bool has_zero_offset(const NodeState& state);
// Gives a promoted replica a new ID. Nodes that are not ahead of it can resume under the old one.
void fork_history(Context& context);
// Continues the history under the ID of the master that has accepted a partial resync.
void adopt_history(NodeState& state, protocol::ReplicationId id);

// Stores a stream message. The backlog keeps at least the last 4,096.
// REQUIRES: the node's offset is that of the message.
void append_to_backlog(Context& context, sim::MessagePtr message);
// Returns the messages after the replica's offset, or nullopt if it needs a full sync.
std::optional<std::vector<protocol::StreamEntry>> read_backlog(
    const NodeState& state, const protocol::SyncRequest& request);

}  // namespace slotlab::node
