#include "models/node/ownership/slot_table.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "models/node/replica_validity.h"
#include "models/node/replication.h"
#include "models/node/replication_history.h"
#include "models/node/serving/commands.h"
#include "models/protocol/command_versions.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

// A replica of a replica does not count. SOURCE: Redis 7.0.15, clusterMastersHaveSlaves.
bool any_master_has_replicas(const NodeState& state) {
  const auto& nodes = state.config.nodes;
  return std::ranges::any_of(nodes, [&](const auto& entry) {
    const auto master = nodes.find(entry.second.master);
    return master != nodes.end() && !master->second.replica;
  });
}

// Sets MIGRATE_TO. Tracked only if replica migration is possible, to avoid redundant states.
void mark_migrate_target(Context& context, NodeId node) {
  if (!context.settings.failure_detection || node == context.me()) return;
  context.memory().peers[node].migrate_target = true;
}

void clear_migrate_target(Context& context, NodeId node) {
  auto& peers = context.memory().peers;
  const auto peer = peers.find(node);
  if (peer == peers.end()) return;
  peer->second.migrate_target = false;
  if (peer->second == PeerState{}) peers.erase(peer);
}

// Takes a function that returns the new peer of an open slot.
void change_open_slots(Context& context, Trigger trigger, const auto& find_peer) {
  const DurableState& config = context.config();
  if (config.migrating_to.is_all(kNoNode) && config.importing_from.is_all(kNoNode)) return;
  for (SlotClass slot = 0; slot < context.slot_classes(); ++slot) {
    set_migrating(context, slot, find_peer(config.migrating_to[slot]), trigger);
    set_importing(context, slot, find_peer(config.importing_from[slot]), trigger);
  }
}

void retarget_open_slots(Context& context, NodeId from, NodeId to, Trigger trigger) {
  change_open_slots(context, trigger, [&](NodeId peer) { return peer == from ? to : peer; });
}

void erase_peer_state(Context& context, NodeId node) {
  auto& peers = context.memory().peers;
  peers.erase(node);
  for (auto at = peers.begin(); at != peers.end();) {
    at->second.fail_reports.erase(node);
    at = at->second == PeerState{} ? peers.erase(at) : std::next(at);
  }
}

}  // namespace

std::vector<SlotRange> to_slot_ranges(const protocol::SlotClasses& classes, const SlotSet& slots) {
  std::vector<SlotRange> ranges;
  for (std::size_t first = slots.next(0), end; first != SlotSet::kNone; first = slots.next(end)) {
    end = std::min(slots.next_missing(first), classes.gap_after(first));
    ranges.push_back(
        {classes.range(SlotClass(first)).first, classes.range(SlotClass(end - 1)).last});
  }
  return ranges;
}

bool is_unclaimed(const Context& context, SlotClass slot) {
  const NodeState& state = context.state;
  return state.config.owner[slot] == kNoNode ||
         (context.rule(Rule::not_claiming_remembered) && state.memory.not_claiming.has(slot));
}

bool owns_slots(const NodeState& state, NodeId node) { return state.config.owner.has(node); }

NodeId find_newer_owner(const Context& context, const SlotSet& slots, Epoch epoch,
                        NodeId excluded) {
  const NodeState& state = context.state;
  const SlotMap& owner = state.config.owner;
  for (std::size_t run = 0; run < owner.runs().size(); ++run) {
    const auto [first, node] = owner.runs()[run];
    if (node == excluded) continue;
    const std::size_t end = owner.end_of(run);
    std::size_t c = slots.next(first);
    while (c < end && state.memory.not_claiming.has(static_cast<SlotClass>(c)))
      c = slots.next(c + 1);
    if (c >= end) continue;
    const auto at = state.config.nodes.find(node);
    if (at != state.config.nodes.end() && context.is_older(epoch, at->second.config_epoch))
      return node;
  }
  return kNoNode;
}

NodeId find_slot_owner(const Context& context, Slot slot) {
  const auto slot_class = context.settings.slots.find_class(slot);
  return slot_class ? context.state.config.owner[*slot_class] : kNoNode;
}

bool has_keys(const NodeState& state, SlotClass slot) { return !state.keys[slot].empty(); }

bool has_keys_in_slots(const NodeState& state, const SlotSet& slots) {
  return std::ranges::any_of(to_list(slots), [&](SlotClass slot) { return has_keys(state, slot); });
}

bool add_slot(Context& context, NodeId node, SlotClass slot) {
  SIM_ASSERT(node != kNoNode);
  if (context.config().owner[slot] != kNoNode) return false;
  const bool first = !context.config().owner.has(node);
  context.config().owner[slot] = node;
  if (context.rule(Rule::addslot_clears_not_claiming)) context.memory().not_claiming.remove(slot);
  if (first && any_master_has_replicas(context.state)) mark_migrate_target(context, node);
  return true;
}

bool del_slot(Context& context, SlotClass slot) {
  SlotMap::Reference owner = context.config().owner[slot];
  if (owner == kNoNode) return false;
  owner = kNoNode;
  // Valkey checks the owner of granted slots on every tick.
  context.todo.reconcile_jobs |= context.settings.migrations == AtomicMigration::by_source &&
                                 is_slot_granted(context.state.jobs, slot);
  remove_channels(context, [&](SlotClass each) { return each == slot; });
  if (context.rule(Rule::delslot_clears_not_claiming)) context.memory().not_claiming.remove(slot);
  return true;
}

void set_owner(Context& context, SlotClass slot, NodeId owner, Trigger trigger, ReasonFacts facts) {
  const NodeId former = context.config().owner[slot];
  del_slot(context, slot);
  if (owner != kNoNode) add_slot(context, owner, slot);
  if (owner == former) return;
  facts.peer = owner;
  facts.former = former;
  facts.slot = slot;
  const Effect effect = former == context.me() ? Effect::give_up_slot : Effect::list_owner;
  context.record(owner == context.me() ? Effect::take_slot : effect, trigger, facts);
}

void set_importing(Context& context, SlotClass slot, NodeId peer, Trigger trigger) {
  const NodeId former = context.config().importing_from[slot];
  if (peer == former) return;
  context.config().importing_from[slot] = peer;
  context.record(peer == kNoNode ? Effect::end_import : Effect::start_import, trigger,
                 {.peer = peer, .former = former, .slot = slot});
}

void set_migrating(Context& context, SlotClass slot, NodeId peer, Trigger trigger) {
  const NodeId former = context.config().migrating_to[slot];
  if (peer == former) return;
  context.config().migrating_to[slot] = peer;
  context.record(peer == kNoNode ? Effect::end_migration : Effect::start_migration, trigger,
                 {.peer = peer, .former = former, .slot = slot});
}

void del_node_slots(Context& context, NodeId node, Trigger trigger) {
  for (const SlotClass slot : to_list(context.config().owner.slots_of(node)))
    set_owner(context, slot, kNoNode, trigger);
}

void move_node_slots(Context& context, NodeId from, NodeId to) {
  for (const SlotClass slot : to_list(context.config().owner.slots_of(from)))
    set_owner(context, slot, to, Trigger::successor);
  if (context.rule(Rule::open_slots_follow_failover))
    retarget_open_slots(context, from, to, Trigger::failover);
  context.schedule_job_reconciliation();
}

void close_all_slots(Context& context, Trigger trigger) {
  change_open_slots(context, trigger, [](NodeId) { return kNoNode; });
}

// SOURCE: Redis 7.0.15, clusterNodeRemoveSlave, and the role change in clusterProcessPacket.
void record_master(Context& context, NodeId node, NodeId master) {
  const NodeId previous = std::exchange(context.find(node)->master, master);
  if (master != kNoNode) clear_migrate_target(context, node);
  if (previous != kNoNode && count_known_replicas(context.state, previous) == 0) {
    clear_migrate_target(context, previous);
  }
}

void set_node_as_master(Context& context, NodeId node) {
  NodeRecord* record = context.find(node);
  SIM_ASSERT(record != nullptr);
  if (!record->replica) return;
  if (record->master != kNoNode) mark_migrate_target(context, node);
  record->replica = false;
  record_master(context, node, kNoNode);
  context.todo.save = context.todo.update_state = true;
}

// SOURCE: Redis 7.2.6, updateShardId.
void set_shard(Context& context, NodeId node, NodeId shard) {
  if (!context.rule(Rule::shard_ids)) return;
  // SOURCE: Valkey 9.0.3, updateShardId in src/cluster_legacy.c.
  if (context.rule(Rule::replica_shard_is_masters) && context.find(node)->replica &&
      context.find(top_master(context.state, node))->shard != shard) {
    return;
  }
  if (std::exchange(context.find(node)->shard, shard) != shard) context.todo.save = true;
  NodeRecord& mine = context.my_record();
  if (mine.master == node && std::exchange(mine.shard, shard) != shard) {
    context.todo.save = context.todo.fsync = true;
  }
}

void set_my_master(Context& context, SetMyMaster to) {
  SIM_ASSERT(to.master != context.me() && context.find(to.master) != nullptr);
  if (owns_slots(context.state, context.me())) {
    context.record(Effect::fail_assertion);
    return;
  }
  NodeRecord& mine = context.my_record();
  context.todo.broadcast |= !mine.replica && context.rule(Rule::epoch_change_broadcast);

  context.schedule_job_reconciliation();
  const bool decided_by_caller = context.rule(Rule::same_shard_keeps_open_slots);
  context.record(Effect::follow, to.trigger, {.peer = to.master, .former = mine.master});
  if (decided_by_caller ? to.close_slots : !mine.replica)
    close_all_slots(context, Trigger::demotion);
  // Another shard has another history. Valkey also discards it on REPLICATE (full_sync_required).
  if (to.close_slots && (decided_by_caller || !same_shard(context, context.me(), to.master))) {
    discard_history(context);
  }
  if (!mine.replica) invalidate_replica_data(context.state, context.settings);
  mine.replica = true;
  record_master(context, context.me(), to.master);
  set_shard(context, context.me(), context.find(to.master)->shard);
  leave_replication(context);
  if (protocol::drops_channels_of_other_shards(context.settings.dialect))
    remove_channels(context,
                    [&](SlotClass slot) { return context.config().owner[slot] != to.master; });
  context.memory().manual = {};
  if (!context.rule(Rule::votes_survive_reparenting)) {
    context.memory().election = {.epoch = context.memory().election.epoch};
  }
}

void del_node(Context& context, NodeId node) {
  SIM_ASSERT(node != context.me());
  if (!context.find(node)->handshake) context.record(Effect::forget, {}, {.peer = node});
  del_node_slots(context, node, Trigger::forget);
  retarget_open_slots(context, node, kNoNode, Trigger::forget);
  record_master(context, node, kNoNode);
  erase_peer_state(context, node);
  for (auto& [id, record] : context.config().nodes) {
    if (record.master == node) record.master = kNoNode;
  }
  context.config().nodes.erase(node);
}

bool is_known_node(const NodeState& state, NodeId node) {
  const auto at = state.config.nodes.find(node);
  return at != state.config.nodes.end() && !at->second.handshake;
}

std::vector<NodeId> find_replicas(const NodeState& state, NodeId master) {
  std::vector<NodeId> replicas;
  for (const auto& [node, record] : state.config.nodes) {
    if (record.replica && record.master == master) replicas.push_back(node);
  }
  return replicas;
}

std::ptrdiff_t count_known_replicas(const NodeState& state, NodeId master) {
  return std::ranges::count_if(state.config.nodes,
                               [&](const auto& entry) { return entry.second.master == master; });
}

Epoch find_shard_epoch(const DurableState& config, const NodeRecord& record) {
  const bool has_master = record.replica && config.nodes.contains(record.master);
  return has_master ? config.nodes.at(record.master).config_epoch : record.config_epoch;
}

NodeId top_master(const NodeState& state, NodeId node) {
  // Stale records can form a cycle, so limit the traversal to the number of nodes.
  for (std::size_t steps = 0; steps < state.config.nodes.size(); ++steps) {
    const auto at = state.config.nodes.find(node);
    if (at == state.config.nodes.end() || at->second.master == kNoNode) return node;
    node = at->second.master;
  }
  return node;
}

NodeId find_shard(const NodeState& state, NodeId node) {
  const NodeId shard = state.config.nodes.at(node).shard;
  return shard != kNoNode ? shard : top_master(state, node);
}

bool same_shard(const Context& context, NodeId a, NodeId b) {
  if (!context.rule(Rule::shard_ids)) {
    return top_master(context.state, a) == top_master(context.state, b);
  }
  const auto& nodes = context.state.config.nodes;
  const auto a_entry = nodes.find(a);
  const auto b_entry = nodes.find(b);
  if (a_entry == nodes.end() || b_entry == nodes.end()) return false;
  return a_entry->second.shard == b_entry->second.shard &&
         find_shard(context.state, a) == find_shard(context.state, b);
}

}  // namespace slotlab::node
