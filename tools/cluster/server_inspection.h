// Snapshots and stability of real servers, obtained through their commands.
#pragma once

#include <string>
#include <vector>

#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

// Implements Cluster::snapshot_node(). The view of a node that is down is read from `nodes_conf`.
properties::NodeSnapshot snapshot_server(Cluster& cluster, const std::string& node,
                                         const std::string& nodes_conf,
                                         const std::vector<protocol::Slot>& key_slots);

// Whether the node at the address in this line of CLUSTER NODES is down or paused.
bool is_unavailable_peer(const Cluster& cluster, const protocol::NodeLine& line);

// Implements Cluster::wait_until_stable() by taking a snapshot after every `interval`.
bool poll_until_stable(Cluster& cluster, sim::Duration limit, sim::Duration interval);

// Returns a value of a map that is encoded as a flat array, or nil.
const protocol::Reply& find_map_value(const protocol::Reply& map, std::string_view name);

}  // namespace slotlab::cluster
