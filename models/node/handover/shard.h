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
// Saves the state, and appends `slots`, the terms and the roster to the replication stream.
void replicate(Context& context, const SlotSet& slots);
// True if the destination may still import the slot under the record of an earlier migration.
bool may_target_lack_record(const NodeState& state, const SlotState& slot);
void derive_slot_table(Context& context);

// members.cc

// Returns the master of the shard's newest term, or kNoNode if it is not in the node table.
NodeId find_master(const NodeState& state, ShardId shard);
bool is_master(const NodeState& state);  // of this node's newest term
// Returns true if this node's shard has a new term.
bool merge_terms(Context& context, const protocol::Terms& terms);
// Returns nullopt if the ordinary handler of CLUSTER FORGET is to run.
std::optional<Reply> forget_member(Context& context, NodeId node);
// Records that `change` of members or shards is not modelled, and returns the error for a client.
Reply omit_change(Context& context, std::string_view change);
// Starts a term after a promotion.
void record_role_change(Context& context);
void derive_roles(Context& context);

// waits.cc

// Waits until every member has acknowledged the stream so far. A `timeout_ms` of 0 is unlimited.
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
