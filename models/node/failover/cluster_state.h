// The cluster state, OK or FAIL, in a node's local view. It determines whether the node serves key
// commands. The same evaluation counts the masters on which every quorum is based.
#pragma once

#include "models/node/context.h"

namespace slotlab::node {

// The result of an evaluation, before the rejoin delay is applied.
struct ClusterHealth {
  bool covered = true;        // every slot has a working owner, or full coverage is not required
  bool majority = true;       // a majority of the masters with slots is reachable
  std::uint8_t size = 0;      // masters that own slots, failing ones included
  std::size_t reachable = 0;  // of these
  bool ok() const { return covered && majority; }
};

// Evaluates the local view without changing it. As on the server, an assigned slot counts as
// covered even if its owner no longer claims it. Slots outside the scenario are ignored.
ClusterHealth evaluate_cluster(const NodeState& state, const NodeSettings& settings);

// Updates the cluster state. A master stays in FAIL until its rejoin delay has
// elapsed. One timer models both server delays (after startup and after being in a minority). The
// model refreshes `size` during both; the server does not during the first.
// SOURCE: Redis 7.0.15, clusterUpdateState in src/cluster.c.
void update_state(Context& context);

// Returns the number of votes or failure reports needed: a majority of the masters with slots, as
// of the last evaluation.
std::size_t quorum(const NodeState& state);

// True if the node is flagged PFAIL or FAIL. Also represents "no outbound link", because links are
// not part of the node state.
inline bool is_failing(const NodeRecord& record) { return record.pfail || record.fail; }

// True for a master with at least one slot. Only these nodes vote and count towards a quorum.
bool is_voter(const NodeState& state, NodeId node);

}  // namespace slotlab::node
