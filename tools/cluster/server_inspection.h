// Snapshots and stability of real servers, obtained through their commands.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "tools/cluster/cluster.h"

namespace slotlab::cluster {

// Executes a command on a node. Returns nullopt if there is no reply.
using ServerQuery =
    std::function<std::optional<protocol::Reply>(const std::string& node, const protocol::Args&)>;

struct ServerInspector {
  const std::vector<Endpoint>& endpoints;
  ServerQuery query;
  std::function<std::string(const std::string& node)> read_nodes_conf;  // may throw InputError

  // Implements Cluster::snapshot_node().
  properties::NodeSnapshot snapshot_node(const std::string& node, sim::Status status,
                                         const std::vector<protocol::Slot>& key_slots) const;
};

// Implements Cluster::wait_until_stable() by taking a snapshot after every `interval`.
bool poll_until_stable(Cluster& cluster, sim::Duration limit, sim::Duration interval);

}  // namespace slotlab::cluster
