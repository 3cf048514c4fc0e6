// Asynchronous replication: a full sync followed by a command stream with per-replica lag. A
// replica detects a missing command from the offset and requests another full sync.
//
// Writes made while a snapshot loads are applied after it, so loading keys is modelled as
// instantaneous. The loading time matters only in Valkey: the snapshot contains the master's open
// slots at its creation, and SETSLOT is not replicated if all replicas are still loading. There,
// the replica loads the open slots in a later event and then acknowledges to the master.
#pragma once

#include "models/node/handlers.h"
#include "models/protocol/replication.h"

namespace slotlab::node {

// Disconnects from the master, notifying it, and from all replicas. The keys remain until the next
// full sync.
void leave_replication(Context& context);

// Propagates a write to the attached replicas and to the target of any export of the slot.
void propagate_set(Context& context, SlotClass slot, const std::string& key,
                   const StoredValue& stored);
void propagate_delete(Context& context, SlotClass slot, const std::string& key);
// Replicates a SETSLOT. Returns the offset that the replicas must acknowledge.
std::uint64_t propagate_setslot(Context& context, const std::vector<std::string>& args);

// Replicates the status of a migration job.
void propagate_job(Context& context, const Job& job);

// Closes the link to the master. A snapshot that is still loading is discarded, unless this node
// has been promoted.
void close_master_link(Context& context);

// True for a replica that has not yet synchronized with its master.
bool needs_full_sync(const NodeState& state);

// Returns the number of replicas that must acknowledge a SETSLOT.
std::size_t online_replicas(const NodeState& state);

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

// Handlers for full sync and disconnection. commands/replicated_setslot.h receives the stream.
std::span<const TimerHandler> replication_steps();
std::vector<MessageHandler> replication_messages();

// The result of apply_replicated(). For `run_setslot`, the caller must run and acknowledge the
// command.
enum class ApplyResult : std::uint8_t { ignored, applied, run_setslot };
// Accepts a stream message if it comes from the current master and has the next offset. Otherwise
// detaches from `master` and returns false. If the run uses WAIT, acknowledges each message.
bool advance_replication_offset(Context& context, NodeId master, std::uint64_t offset);
ApplyResult apply_replicated(Context& context, const protocol::ReplicatedCommand& command);
void acknowledge(Context& context, NodeId master, std::uint64_t offset);

}  // namespace slotlab::node
