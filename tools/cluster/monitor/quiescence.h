// Decides when a running cluster has finished reacting to commands and faults.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

// Removes the nodes that have left the cluster or have not joined it. A node with slots counts as
// such only if it is among the `unjoined` or the `removed`, and knows no node but these.
properties::ClusterSnapshot select_members(properties::ClusterSnapshot snapshot,
                                           const std::set<std::string>& unjoined = {},
                                           const std::set<std::string>& removed = {});

struct QuiescenceOptions {
  sim::Duration node_timeout = {};  // servers are asked whether theirs is longer
  // Advances time, and returns false to abandon the wait. Default: Cluster::advance().
  std::function<bool(sim::Duration)> advance = {};
  // Optional. If it returns false, the cluster gets the time of all timeouts to recover.
  std::function<bool()> is_healthy = {};
  bool is_provisional = false;  // wait for only one node timeout; the result needs confirmation
  bool was_disrupted = true;    // an election may be about to start
  bool has_forgotten_node = false;
  std::set<std::string> unjoined = {}, removed = {};  // see select_members()
};

enum class Quiescence : std::uint8_t {
  reached,
  changing,  // the views never stop changing; such a state can violate a check, but not pass it
  unknown,   // the wait was abandoned, or a server does not reply
};

// Advances time until no view has changed for 1 to 2 s, if the views agree, every failure has been
// detected, no failover is pending and replicas are in sync. Any other cluster must not change for
// 4 node timeouts and 12 s. Gives up after three such periods and 60 s.
Quiescence await_quiescence(Cluster& cluster, const QuiescenceOptions& options);

}  // namespace slotlab::cluster
