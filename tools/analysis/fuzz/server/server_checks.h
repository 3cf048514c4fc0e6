// The checks that apply to every run on server binaries, whatever the scenario's properties.
#pragma once

#include <optional>

#include "tools/analysis/fuzz/server/run.h"
#include "tools/cluster/workload/routing_client.h"

namespace slotlab::fuzz::server {

Violation describe_server_failure(const cluster::ServerFailure& failure);

// Checks a MOVED or ASK reply: it names the slot of the keys and another node, and ASK is not used
// if the source still has some of the keys. Call it as soon as the reply arrives.
// SOURCE: Redis Cluster specification, "Redirection and resharding" and "Multi-keys operations".
std::optional<Violation> check_redirection(cluster::ProcessCluster& cluster,
                                           const cluster::Exchange& exchange);

// Compare a node's reply to CLUSTER SLOTS or CLUSTER SHARDS with its CLUSTER NODES of the same
// moment. REQUIRES: node.view is set.
std::optional<Violation> check_slots_reply(const properties::NodeSnapshot& node,
                                           const protocol::Reply& reply);
std::optional<Violation> check_shards_reply(const properties::NodeSnapshot& node,
                                            const protocol::Reply& reply);

// Checks that running nodes do not flag each other, and that they flag each node that is down as
// FAIL if a majority of the masters with slots is running.
// REQUIRES: the cluster is connected and quiescent.
// SOURCE: Redis Cluster specification, "Failure detection".
std::optional<Violation> check_failure_flags(const properties::ClusterSnapshot& snapshot);

}  // namespace slotlab::fuzz::server
