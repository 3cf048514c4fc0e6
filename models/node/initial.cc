#include "models/node/initial.h"

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/handover_hooks.h"
#include "models/node/lag.h"
#include "models/node/persistence/persistence.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {
namespace {

// In dialects where a replica's header raises its recorded epoch, a converged peer has already
// recorded the master's epoch for it.
Epoch recorded_epoch(const NodeSettings& settings, NodeId me, NodeId id,
                     const InitialCluster& cluster) {
  const InitialNode& node = cluster.nodes.at(id);
  const bool raised =
      node.master != kNoNode && id != me && settings.dialect.has(Rule::replica_header_raises_epoch);
  return raised ? cluster.nodes.at(node.master).config_epoch : node.config_epoch;
}

NodeRecord make_record(const NodeSettings& settings, NodeId id, const InitialNode& node) {
  NodeRecord record;
  record.replica = node.master != kNoNode;
  record.master = node.master;
  record.no_failover = std::ranges::count(settings.no_failover, settings.directory[id].actor) > 0;
  if (settings.dialect.has(Rule::shard_ids)) {
    record.shard = record.replica ? node.master : id;
  }
  return record;
}

Epoch greatest_epoch(const InitialCluster& cluster) {
  Epoch max = cluster.current_epoch;
  for (const auto& [id, node] : cluster.nodes) max = std::max(max, node.config_epoch);
  return max;
}

void add_node(NodeState& state, const NodeSettings& settings, NodeId id,
              const InitialCluster& cluster) {
  const InitialNode& node = cluster.nodes.at(id);
  NodeRecord& record = state.config.nodes[id];
  record = make_record(settings, id, node);
  record.config_epoch = recorded_epoch(settings, state.config.me, id, cluster);
  for (const SlotClass slot : node.owned) {
    SIM_ASSERT(slot < state.config.owner.size() && state.config.owner[slot] == kNoNode);
    state.config.owner[slot] = id;
  }
  if (node.master == state.config.me) state.memory.attached.insert(id);
}

// Applies the overrides. An unknown node is removed along with its slots and its replicas' links.
void apply_view(NodeState& state, const InitialView& view) {
  DurableState& config = state.config;
  if (view.current_epoch) config.current_epoch = *view.current_epoch;
  if (view.last_vote_epoch) config.last_vote_epoch = *view.last_vote_epoch;
  for (const auto& [id, epoch] : view.config_epochs) config.nodes.at(id).config_epoch = epoch;
  for (const auto& [slot, owner] : view.owners) config.owner[slot] = owner;
  for (const auto& [slot, to] : view.migrating_to) config.migrating_to[slot] = to;
  for (const auto& [slot, from] : view.importing_from) config.importing_from[slot] = from;
  for (const auto& [id, master] : view.masters_of) {
    NodeRecord& record = config.nodes.at(id);
    record.replica = master != kNoNode;
    record.master = master;
    if (record.shard != kNoNode) record.shard = record.replica ? master : id;
  }
  for (const NodeId id : view.suspected) config.nodes.at(id).pfail = true;
  for (const NodeId id : view.failed) config.nodes.at(id).fail = true;
  for (const NodeId id : view.unknown) {
    config.nodes.erase(id);
    config.owner.replace(id, kNoNode);
    for (auto& [other, record] : config.nodes) {
      if (record.master == id) record.master = kNoNode;
    }
  }
}

bool changes_shards(const InitialView& view) {
  return !view.owners.empty() || !view.masters_of.empty() || !view.unknown.empty();
}

}  // namespace

NodeState initial_state(const NodeSettings& settings, NodeId me, const InitialCluster& cluster) {
  const std::size_t classes = settings.slots.count();
  const InitialNode& mine = cluster.nodes.at(me);
  NodeState state;
  state.config.me = me;
  state.config.owner.assign(classes, kNoNode);
  state.config.migrating_to.assign(classes, kNoNode);
  state.config.importing_from.assign(classes, kNoNode);
  state.keys = DataSet(classes);
  state.config.current_epoch = greatest_epoch(cluster);
  for (const auto& [id, node] : cluster.nodes) add_node(state, settings, id, cluster);
  state.memory.replicating_from = mine.master;
  state.memory.history.id.creator = state.memory.attached.empty() ? mine.master : me;
  const SlotMap owners = state.config.owner;
  const auto view = cluster.views.find(me);
  if (view != cluster.views.end()) apply_view(state, view->second);
  if (settings.dialect.has(Rule::slot_records)) {
    state.config.handover = handover::make_state(state.config, owners);
    if (view != cluster.views.end() && changes_shards(view->second)) {
      state.config.handover->omission =
          "a view with other owners, roles or nodes is not modelled in the dialect handover";
    }
  }
  const ClusterHealth status = evaluate_cluster(state, settings);
  state.memory.size = status.size;
  state.memory.state_ok = status.ok();
  // A node that has yet to join has been in a minority since its start.
  if (!status.majority) require_rejoin_delay(state, settings, RejoinDelay::after_minority);
  if (settings.can_crash) {
    state.written = to_saved_config(state.config, settings);
    state.synced = state.written;
  }
  return state;
}

}  // namespace slotlab::node
