// The operations that the sources of this directory share. See handover_hooks.h.
#pragma once

#include "models/node/handover_hooks.h"
#include "models/node/ownership/slot_table.h"
#include "models/protocol/rules.h"

namespace slotlab::node::handover {

using protocol::HandoverGossip;
using protocol::HandoverState;
using protocol::kNoShard;
using protocol::ShardId;
using protocol::SlotRecord;
using protocol::SlotState;
using Purpose = PendingSetslot::Purpose;

inline constexpr std::uint64_t kWaitMs = SetslotRequest{}.timeout_ms;

inline HandoverState& own(Context& context) { return *context.config().handover; }
// Whether the slot's record names this node's shard.
inline bool is_ours(Context& context, SlotClass slot) {
  return own(context).slots[slot].record.shard == own(context).shard;
}
inline void save(Context& context) {
  context.todo.save = context.todo.fsync = context.todo.update_state = true;
}

// records.cc

// Keeps the greater record, and returns true if the node then has `record`. A master replicates
// each change that decides what becomes of its keys.
bool merge_record(Context& context, SlotClass slot, SlotRecord record);
void create_record(Context& context, SlotClass slot, ShardId shard);
// Gives the slot to this node's shard without a handover. No shard deletes a key for that record.
void create_assignment(Context& context, SlotClass slot);
// Saves the state, and appends `slots`, the terms and the roster to the replication stream.
void replicate(Context& context, const SlotSet& slots);
void receive_gossip(Context& context, NodeId sender, const HandoverGossip& gossip);
// True if the slot is migrating, but will end on this node's shard.
bool stays(const NodeState& state, const SlotState& slot);
// True if the slot is migrating from this node's shard to one that may still leave the cluster.
bool lacks_promise(const NodeState& state, SlotClass slot);
// True if the destination may still import the slot under the record of an earlier migration.
bool may_target_lack_record(const NodeState& state, const SlotState& slot);
void derive_slot_table(Context& context);

// members.cc

// Returns the master of the shard's newest term, or kNoNode if it is not in the node table.
NodeId find_master(const NodeState& state, ShardId shard);
bool is_master(const NodeState& state);  // of this node's newest term
// True if the node table has no node of the shard, other than `except`.
bool is_gone(const NodeState& state, ShardId shard, NodeId except = kNoNode);
// False for a member of this shard, and for a master that a known node may have to replace.
bool can_forget(const NodeState& state, NodeId node);
// True for kNoShard, and for a gone shard whose master this node has forgotten.
bool is_forgotten(const NodeState& state, ShardId shard);
bool is_dissolved(const NodeState& state, ShardId shard);
bool can_join(Context& context, NodeId member);  // its shard is known, and is not dissolved
// Returns the ID for the next shard that this node creates, or kNoShard if the model has none left.
ShardId find_unused_shard(Context& context);
// Returns true if this node's shard has a new term.
bool merge_terms(Context& context, const protocol::Terms& terms);
void remove_member(Context& context, NodeId node);
// Starts a term after a promotion, and leaves the shard after REPLICATE.
void record_role_change(Context& context);
void derive_roles(Context& context);

// waits.cc

// Waits until every member has acknowledged the stream so far. A `timeout_ms` of 0 is unlimited.
// Purpose::reassign also waits for every node, until it has the same view as this one.
void wait_for_shard(Context& context, Purpose purpose, const SlotSet& slots,
                    std::uint64_t timeout_ms = 0, const Caller& caller = {});
bool is_waiting(const NodeState& state, Purpose purpose, SlotClass slot);
// True if every other member is an online replica that has acknowledged `offset`.
bool has_shard_reached(const NodeState& state, std::uint64_t offset);
Reply make_no_replicas_error();

// atomic.cc

// Returns an unfinished job of this master for one of `slots`, or nullptr.
Job* find_active_job(Context& context, const SlotSet& slots);
// Ends the job for a slot that has a new record, unless it is the export that created the record.
void end_outdated_job(Context& context, SlotClass slot);

}  // namespace slotlab::node::handover
