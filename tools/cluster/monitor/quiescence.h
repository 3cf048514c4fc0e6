// Decides when a running cluster has finished reacting to commands and faults. It is quiescent when
// no view has changed for one of two periods:
//   short  1 s, if the views agree, all failures are detected and all replicas are in sync;
//   long   otherwise 4 node timeouts plus 12 s, which outlasts an election retry and a write pause.
#pragma once

#include <functional>

#include "tools/cluster/monitor/membership.h"

namespace slotlab::cluster {

struct PrecedingRun {
  sim::Duration node_timeout = {};  // a longer cluster-node-timeout of a server overrides it
  bool was_disrupted = true;        // by a fault; an election may start, so the short period is 2 s
  bool has_forgotten_node = false;  // adds the 60 s ban of CLUSTER FORGET to the long period
  Membership membership = {};       // the nodes whose views are watched
};

struct QuiescenceOptions {
  // Required. Advances time, and returns false to abandon the wait.
  std::function<bool(sim::Duration)> advance = {};
  // Optional. While it returns false, agreeing views do not end the wait early.
  std::function<bool()> is_healthy = {};
  bool is_provisional = false;  // for a quick trial, the long period is 1 node timeout plus 2 s
};

enum class Quiescence : std::uint8_t {
  reached,
  changing,  // the views never stop changing; such a state can violate a check, but not pass it
  unknown,   // the wait was abandoned, or a server does not reply
};

// Advances time until the cluster is quiescent. Gives up after three long periods plus 60 s.
Quiescence await_quiescence(Cluster& cluster, const PrecedingRun& run,
                            const QuiescenceOptions& options);

}  // namespace slotlab::cluster
