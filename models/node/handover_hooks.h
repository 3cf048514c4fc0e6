// The calls from the shared handlers into handover/, which implements a proposal that no server
// has. SOURCE: docs/handover.md.
// REQUIRES (all but the first five): Context::uses_handover().
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "models/node/context.h"
#include "models/node/ownership/setslot.h"
#include "models/protocol/handover.h"

namespace slotlab::node::handover {

// Converts an initial view. `owners` has the actual owner of each slot, whose record wins.
protocol::HandoverState make_state(const DurableState& config, const SlotMap& owners);
// Describes a change of members or shards that this node was to make, or returns "". The dialect
// models none, apart from CLUSTER FORGET of a member that has stopped permanently.
std::string describe_omission(const NodeState& state, const NodeSettings& settings);
// Sends an entry of the replication stream, or its acknowledgement. Under `handover`, a receiver
// with another replication ID ignores it, as if its connection had been closed.
void send_in_stream(Context& context, NodeId to, sim::MessagePtr message);
const sim::Message& get_body(const sim::Message& sent);  // `message`, or else `sent` itself
bool is_outdated(const NodeState& state, const sim::Message& sent);

// Continues the commands that wait for the shard. Then derives the owners, open slots and roles of
// the node table from the records and terms, which overrides any other change to them.
void reconcile(Context& context);

// The cluster bus. `sender` is a known node.
protocol::HandoverGossip make_gossip(const NodeState& state);
void receive_gossip(Context& context, NodeId sender, const protocol::HandoverGossip& gossip);

// Replication.
protocol::ShardUpdate make_snapshot(const NodeState& state);
void apply_update(Context& context, const protocol::ShardUpdate& update);
// Returns false unless this node is still the master, and `replica` is a member of its shard.
bool accept_sync(Context& context, NodeId replica, const protocol::HandoverGossip& gossip);
// Reports that the shard has not acknowledged a command, which is no longer pending.
void fail_wait(Context& context, const PendingSetslot& pending);

// Commands. Returns nullopt if the handler of the subcommand, such as "cluster|forget", is to run.
std::optional<Reply> intercept(Context& context, std::string_view subcommand, const Args& args);
Reply set_slot(Context& context, const SetslotRequest& request);
// Returns the error for ADDSLOTS or DELSLOTS, neither of which can succeed.
Reply reject_slot_change(Context& context, const SlotSet& slots);
// Appends the slot's record and target to a RESTORE-ASKING of MIGRATE.
void append_migration(const NodeState& state, SlotClass slot, Args& args);
// Runs such a command. `restore` is the handler of the plain command.
Reply import_key(Context& context, Args args, Reply (*restore)(Context&, const Args&));
// Call when MIGRATE has replicated its deletions.
void finish_export(Context& context, const Migration& migration);
// False while a member that may be promoted lacks the last SETSLOT or MIGRATE, which ended at
// VolatileState::redirect_offset. It would not redirect to a key that a client writes after an ASK.
// Also false while the destination may lack the record, at whose arrival it would delete that key.
bool can_redirect(const NodeState& state, const NodeSettings& settings, SlotClass slot);
// True if this node's shard owns or imports the slot.
bool keeps_keys(const NodeState& state, SlotClass slot);

// Atomic slot migration: the target has received all writes, and then the source its request.
void prepare_import(Context& context, Job& job, const protocol::HandoverGossip& source);
void commit_export(Context& context, Job& job, const protocol::HandoverGossip& target);

}  // namespace slotlab::node::handover
