// Primitive operations on the slot table and on node roles, shared by all handlers.
#pragma once

#include "models/node/context.h"
#include "models/node/ownership/epochs.h"

namespace slotlab::node {

inline SlotSet make_set(SlotClass first, std::size_t count = 1) {
  SlotSet slots;
  slots.add(first, first + count);
  return slots;
}
// Returns the members in ascending order.
inline std::vector<SlotClass> to_list(const SlotSet& slots) {
  std::vector<SlotClass> list;
  for (std::size_t c = slots.next(0); c != SlotSet::kNone; c = slots.next(c + 1)) {
    list.push_back(static_cast<SlotClass>(c));
  }
  return list;
}

// Returns the maximal ranges of `slots` in ascending order.
std::vector<SlotRange> to_slot_ranges(const protocol::SlotClasses& classes, const SlotSet& slots);
// True if the slot is unassigned or, in dialects that track this, its owner no longer claims it.
bool is_unclaimed(const Context& context, SlotClass slot);
bool owns_slots(const NodeState& state, NodeId node);
// Returns the first owner of any of `slots` whose config epoch exceeds `epoch`, or kNoNode. Skips
// `excluded` and slots that their owner no longer claims.
NodeId find_newer_owner(const Context& context, const SlotSet& slots, Epoch epoch,
                        NodeId excluded = kNoNode);
// Returns kNoNode if the slot is unassigned or outside the scenario.
NodeId find_slot_owner(const Context& context, Slot slot);
bool has_keys(const NodeState& state, SlotClass slot);
bool has_keys_in_slots(const NodeState& state, const SlotSet& slots);

// Assigns a slot. Returns false and changes nothing if it is already assigned.
// SOURCE: Redis 7.0.15, clusterAddSlot in src/cluster.c.
bool add_slot(Context& context, NodeId node, SlotClass slot);
// Unassigns a slot. Returns false if it is already unassigned.
// SOURCE: Redis 7.0.15, clusterDelSlot.
bool del_slot(Context& context, SlotClass slot);
// Unassigns a slot, assigns it to `owner` unless that is kNoNode, and records why it has changed.
void set_owner(Context& context, SlotClass slot, NodeId owner, Trigger trigger,
               ReasonFacts facts = {});

// Open a slot towards `peer`, or close it if that is kNoNode, and record why it has changed.
void set_importing(Context& context, SlotClass slot, NodeId peer, Trigger trigger);
void set_migrating(Context& context, SlotClass slot, NodeId peer, Trigger trigger);

// SOURCE: Redis 7.0.15, clusterDelNodeSlots.
void del_node_slots(Context& context, NodeId node, Trigger trigger);
// Transfers all slots of `from` to `to` after a failover within a shard. Depending on the dialect,
// also retargets open slots that refer to `from`.
// SOURCE: Redis 8.6.2, clusterMoveNodeSlots in src/cluster_legacy.c.
void move_node_slots(Context& context, NodeId from, NodeId to);
// Clears all migrating and importing states.
// SOURCE: Redis 7.0.15, clusterCloseAllSlots.
void close_all_slots(Context& context, Trigger trigger);

// Records `node` as a master. Does nothing if it already is one.
// REQUIRES: `node` is known.
// SOURCE: Redis 7.0.15, clusterSetNodeAsMaster.
void set_node_as_master(Context& context, NodeId node);

// Records a node's master, or kNoNode. A master that loses its last replica this way is no longer a
// target of replica migration.
void record_master(Context& context, NodeId node, NodeId master);
// Records a node's shard ID, if the dialect has them. A replica follows its master's ID.
void set_shard(Context& context, NodeId node, NodeId shard);

// Arguments of set_my_master(). StepKind::full_sync copies the data set later. Partial and full
// resynchronization produce the same keys, so the model does not distinguish them.
struct SetMyMaster {
  NodeId master = kNoNode;
  bool close_slots = true;  // Valkey 8.0+; other releases close slots only on demotion
  Trigger trigger = Trigger::unknown;
};
// Makes this node a replica of `to.master`. If the node owns slots, the server would abort; the
// model adds a note and changes nothing.
// REQUIRES: `to.master` is a known peer.
// SOURCE: Redis 7.0.15, clusterSetMaster; Valkey 8.0.1, clusterSetPrimary.
void set_my_master(Context& context, SetMyMaster to);

// Removes a node's record, slots and failure reports, and closes open slots that refer to it.
// REQUIRES: `node` is not this node.
// SOURCE: Redis 7.0.15, clusterDelNode.
void del_node(Context& context, NodeId node);

// False for a node in a handshake, which has a random ID on a server.
bool is_known_node(const NodeState& state, NodeId node);
// The replicas of `master` in the local view, in ascending order.
std::vector<NodeId> find_replicas(const NodeState& state, NodeId master);
std::ptrdiff_t count_known_replicas(const NodeState& state, NodeId master);
// Returns the config epoch of a replica's master, if that is known, or else the node's own.
Epoch find_shard_epoch(const DurableState& config, const NodeRecord& record);
// Follows the replication chain in the local view to its root. Returns `node` if it is a master.
NodeId top_master(const NodeState& state, NodeId node);
// Returns the shard ID of a known node. For a random ID, which replicas copy, returns its master.
NodeId find_shard(const NodeState& state, NodeId node);
// Compares shard IDs if the dialect has them, and top-level masters otherwise.
bool same_shard(const Context& context, NodeId a, NodeId b);

}  // namespace slotlab::node
