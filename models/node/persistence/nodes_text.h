// The text in which a server shows and stores what it knows of the cluster: one line for each node.
// CLUSTER NODES answers with it, nodes.conf is the same plus a last line with the two epochs.
// Reading takes a text of any cluster apart: a field dump, or what a server answers.
//
//   bbbb... 127.0.0.1:7002@17002 myself,master - 0 0 2 connected 5461-10922 [7-<-aaaa...]
//   vars currentEpoch 3 lastVoteEpoch 0
//
// There is no clock here, so the two columns with times are 0.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/node/config.h"
#include "models/node/state.h"

namespace slotlab::node {

// The reply of CLUSTER NODES: a line for each known node, ascending by NodeId.
// SOURCE: Redis 7.0.15, clusterGenNodesDescription in src/cluster.c.
std::string nodes_text(const Durable& config, const NodeSettings& settings);
// One line of it, without the line end, as CLUSTER REPLICAS lists them. REQUIRES: `node` is known.
std::string node_line(const Durable& config, const NodeSettings& settings, NodeId node);
// nodes.conf. SOURCE: Redis 7.0.15, clusterSaveConfig.
std::string nodes_conf_text(const Durable& config, const NodeSettings& settings);

struct OpenSlot {
  protocol::Slot slot = 0;
  std::string id;  // migrating to, importing from
  bool operator==(const OpenSlot&) const = default;
};

// One line, taken apart.
struct NodeLine {
  std::size_t line = 0;  // from 1
  std::string id;
  std::string ip;  // empty: no address
  std::uint16_t port = 0;
  std::uint16_t bus_port = 0;
  std::string shard_id;  // 7.2 and later, in nodes.conf
  bool myself = false, master = false, replica = false, pfail = false, fail = false;
  bool handshake = false, no_addr = false, no_failover = false;
  std::string master_id;  // empty: none
  std::uint64_t epoch = 0;
  bool connected = false;
  std::vector<protocol::SlotRange> slots;  // in the order of the text
  std::vector<OpenSlot> migrating, importing;
};

struct NodesText {
  std::vector<NodeLine> nodes;
  std::optional<std::uint64_t> current_epoch, last_vote_epoch;  // of the "vars" line
};

// Takes a text apart. Accepts every dialect's form, CLUSTER NODES and nodes.conf alike.
// ERRORS: throws InputError with the line in `file` and what was expected.
NodesText parse_nodes_text(std::string_view text, const std::string& file);

}  // namespace slotlab::node
