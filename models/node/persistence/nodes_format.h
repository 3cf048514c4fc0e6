// Formats a node's table as in protocol/nodes_text.h. The model has no clock, so the ping-sent and
// pong-recv columns are 0.
#pragma once

#include <string>

#include "models/node/config.h"
#include "models/node/state.h"

namespace slotlab::node {

// Formats the CLUSTER NODES reply, ordered by NodeId.
// SOURCE: Redis 7.0.15, clusterGenNodesDescription in src/cluster.c.
std::string format_nodes(const DurableState& config, const NodeSettings& settings);
// Formats one line without the newline, as in CLUSTER REPLICAS.
// REQUIRES: `node` is known.
std::string format_node_line(const DurableState& config, const NodeSettings& settings, NodeId node);
// Formats nodes.conf.
// SOURCE: Redis 7.0.15, clusterSaveConfig.
std::string format_nodes_conf(const DurableState& config, const NodeSettings& settings);

}  // namespace slotlab::node
