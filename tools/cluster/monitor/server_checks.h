// The checks that apply to every run on server binaries, whatever the scenario's properties.
#pragma once

#include <optional>

#include "models/properties/violation.h"
#include "tools/cluster/cluster.h"
#include "tools/cluster/workload/routing_client.h"

namespace slotlab::cluster {

using properties::Violation;

Violation describe_server_failure(const ServerFailure& failure);

// Checks a MOVED or ASK reply: it names the slot of the keys and another node, and ASK is not used
// if the source still has some of the keys. Call it as soon as the reply arrives.
// SOURCE: Redis Cluster specification, "Redirection and resharding" and "Multi-keys operations".
std::optional<Violation> check_redirection(Cluster& cluster, const Exchange& exchange);

// Compare a node's reply to CLUSTER SLOTS or CLUSTER SHARDS with its CLUSTER NODES of the same
// moment. REQUIRES: node.view is set.
std::optional<Violation> check_slots_reply(const properties::NodeSnapshot& node,
                                           const protocol::Reply& reply);
std::optional<Violation> check_shards_reply(const properties::NodeSnapshot& node,
                                            const protocol::Reply& reply);

// Checks that a node lists itself at the address at which it runs, or at the announced one.
// REQUIRES: node.view is set.
// SOURCE: Redis 8.8.0, clusterProcessPacket; redis/redis#4289.
std::optional<Violation> check_own_address(const properties::NodeSnapshot& node,
                                           const std::string& actual_ip,
                                           const std::optional<std::string>& announced_ip);

// Checks that running nodes do not flag each other, also as NOADDR, and that they flag each node
// that is down as FAIL if a majority of the masters with slots is running.
// REQUIRES: the cluster is connected and quiescent.
// SOURCE: Redis Cluster specification, "Failure detection".
std::optional<Violation> check_failure_flags(const properties::ClusterSnapshot& snapshot);

}  // namespace slotlab::cluster
