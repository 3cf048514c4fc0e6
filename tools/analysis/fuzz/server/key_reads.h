// Reads that inspect the keys of the servers during a run. They take no virtual time.
#pragma once

#include "tools/cluster/workload/routing_client.h"

namespace slotlab::fuzz::server {

// Sends ASKING and then the read `args`, so that the node serves it if it owns or imports the slot.
cluster::Exchange read_on_node(cluster::Cluster& cluster, const std::string& node,
                               const protocol::Args& args);
// Sends a read of one key to all nodes. Returns the replies of those that would serve it to a
// client: the owners of the slot, and the importing node if an owner replies ASK.
std::vector<cluster::Exchange> read_on_serving_nodes(cluster::Cluster& cluster,
                                                     const protocol::Args& args);
// Returns the numbers of the databases other than 0 in which the node has keys.
std::vector<std::string> list_other_databases(cluster::Cluster& cluster, const std::string& node);

}  // namespace slotlab::fuzz::server
