// Initial node state: a member of a converged cluster, or a new node that knows only itself.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "models/node/config.h"
#include "models/node/state.h"

namespace slotlab::node {

struct InitialNode {
  NodeId master = kNoNode;            // kNoNode for a master
  Epoch config_epoch = 0;             // masters only
  std::vector<SlotClass> owned = {};  // masters only
};

// Overrides for one node's local view, for example after missed updates or an interrupted
// procedure. Unspecified values are those of the converged cluster.
struct InitialView {
  std::optional<Epoch> current_epoch, last_vote_epoch;
  std::map<NodeId, Epoch> config_epochs;  // peers only
  std::map<SlotClass, NodeId> owners;     // kNoNode: unassigned
  std::map<SlotClass, NodeId> migrating_to, importing_from;
  std::map<NodeId, NodeId> masters_of;  // each peer's master; kNoNode: the peer is a master
  std::set<NodeId> suspected, failed, unknown;
};

struct InitialCluster {
  std::map<NodeId, InitialNode> nodes = {};
  Epoch current_epoch = 0;  // raised to the greatest config epoch if smaller
  std::map<NodeId, InitialView> views = {};
};

// Builds the initial state of node `me`.
// REQUIRES: `cluster.nodes` contains `me` and each replica's master, which is not itself a replica.
// No slot class has two owners. A view refers only to nodes of the cluster and does not override
// its own node's role, epoch or existence.
NodeState initial_state(const NodeSettings& settings, NodeId me, const InitialCluster& cluster);

}  // namespace slotlab::node
