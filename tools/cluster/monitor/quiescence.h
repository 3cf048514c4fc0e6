// Decides when a running cluster has finished reacting to commands and faults.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

// Returns the snapshot without the nodes that have left the cluster or have not joined it.
// `unjoined` names the nodes that started outside it, and `removed` those that were taken out. A
// node with slots is dropped only if it is in one of these sets and knows no node outside them.
properties::ClusterSnapshot select_members(properties::ClusterSnapshot snapshot,
                                           const std::set<std::string>& unjoined = {},
                                           const std::set<std::string>& removed = {});

struct QuiescenceOptions {
  sim::Duration node_timeout = {};  // a longer cluster-node-timeout of a server overrides it
  // Advances time, and returns false to abandon the wait. Default: Cluster::advance().
  std::function<bool(sim::Duration)> advance = {};
  // Optional. While it returns false, agreeing views do not end the wait early.
  std::function<bool()> is_healthy = {};
  bool is_provisional = false;      // shortens the long period; the result needs confirmation
  bool was_disrupted = true;        // an election may start, so the short period is 2 s, not 1 s
  bool has_forgotten_node = false;  // also wait for the 60 s ban of CLUSTER FORGET to expire
  std::set<std::string> unjoined = {}, removed = {};  // see select_members()
};

enum class Quiescence : std::uint8_t {
  reached,
  changing,  // the views never stop changing; such a state can violate a check, but not pass it
  unknown,   // the wait was abandoned, or a server does not reply
};

// Advances time until no view has changed for a period. A short period suffices if the views agree,
// every failure has been detected, no failover is pending and replicas are in sync. Otherwise the
// long period applies: 4 node timeouts plus 12 s (if provisional, one plus 2 s), which covers an
// election retry and a write pause. Gives up after three long periods plus 60 s.
Quiescence await_quiescence(Cluster& cluster, const QuiescenceOptions& options);

}  // namespace slotlab::cluster
