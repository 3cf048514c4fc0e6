// Asynchronous replication: a sync followed by a command stream with per-replica lag. A replica
// whose history is a prefix of its master's gets a partial resync: the missed commands, in one
// event. Any other replica gets a full sync.
//
// Writes made while a snapshot loads are applied after it, so the replica applies a snapshot at
// once. The loading time matters only in Valkey: the snapshot contains the master's open slots at
// its creation, and SETSLOT is not replicated if all replicas are still loading. There, the replica
// acknowledges the snapshot in a later event. If the snapshot has an open slot, the replica also
// loads it only then, since gossip that it hears in between cannot close that slot.
#pragma once

#include "models/node/handlers.h"
#include "models/protocol/replication.h"

namespace slotlab::node {

// Disconnects from the master, notifying it, and from all replicas. The keys remain until the next
// full sync.
void leave_replication(Context& context);
// Ends replication on a replica that has just become a master.
// SOURCE: Redis 7.0.15, replicationUnsetMaster.
void stop_replicating(Context& context);
// Handles the reset of any replication link with `peer`.
void reset_replication_links(Context& context, sim::ActorId peer);

// Propagates a write to the attached replicas and to the target of any export of the slot.
// `rdb_version` is that of the payload if the write is a RESTORE, or 0.
void propagate_set(Context& context, SlotClass slot, const std::string& key,
                   const StoredValue& stored, std::uint8_t rdb_version);
// A replica deletes all `keys` at once. REQUIRES: there is at least one.
void propagate_delete(Context& context, SlotClass slot, const std::vector<std::string>& keys);
// Propagates a deletion to the replicas only.
void replicate_delete(Context& context, SlotClass slot, const std::vector<std::string>& keys);
// Appends a command to the stream, if this master has one.
void propagate_command(Context& context, protocol::ReplicatedCommand command);

// Replicates the status of a migration job.
void propagate_job(Context& context, const Job& job);

// Returns the RDB version of the snapshot for a replica with RDB version `replica_version`.
// SOURCE: Valkey 9.1.0, replicaRdbVersion in src/replication.c.
std::uint8_t select_snapshot_version(const NodeSettings& master, std::uint8_t replica_version);
// Accepts a partial resync. The caller then applies the missed commands.
void resume_replication(Context& context, const protocol::SyncContinue& reply);

void close_master_link(Context& context);

// True for a replica that has not yet synchronized with its master.
bool needs_full_sync(const NodeState& state);
// True if a replica is at the offset at which its master has paused for a manual failover. Its link
// need not be up, and at offset 0 it need not have any of the master's keys.
// SOURCE: Redis 7.0.15, replicationGetSlaveOffset.
bool has_reached_paused_offset(const NodeState& state);

// Returns the number of replicas that must acknowledge a SETSLOT.
std::size_t count_setslot_replicas(const NodeState& state);

// Handlers for sync and disconnection. commands/replicated_setslot.h receives the stream.
std::vector<TimerHandler> replication_steps();
std::vector<MessageHandler> replication_messages();

// The result of apply_replicated(). For `run_setslot`, the caller must run and acknowledge the
// command.
enum class ApplyResult : std::uint8_t { ignored, applied, run_setslot };
// Returns true if a stream message is to be applied now: it comes from the current master, has the
// next offset, and clients are not paused. If the run uses WAIT, acknowledges each such message.
bool advance_replication_offset(Context& context, NodeId master, std::uint64_t offset,
                                sim::MessagePtr message);
ApplyResult apply_replicated(Context& context, const protocol::ReplicatedCommand& command);
void acknowledge(Context& context, NodeId master, std::uint64_t offset);

}  // namespace slotlab::node
