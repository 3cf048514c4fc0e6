// Parses the node table, one line per node. CLUSTER NODES returns this text; nodes.conf adds a
// final line with two epochs. The parser accepts saved dumps and live replies from any cluster.
//
//   bbbb... 127.0.0.1:7002@17002 myself,master - 0 0 2 connected 5461-10922 [7-<-aaaa...]
//   vars currentEpoch 3 lastVoteEpoch 0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/slots.h"

namespace slotlab::node {

struct OpenSlot {
  protocol::Slot slot = 0;
  std::string id;  // the target if migrating, the source if importing
  bool operator==(const OpenSlot&) const = default;
};

// One parsed line.
struct NodeLine {
  std::size_t line = 0;  // 1-based
  std::string id;
  std::string ip;  // empty: no address
  std::uint16_t port = 0;
  std::uint16_t bus_port = 0;
  std::string hostname;  // cluster-announce-hostname, 7.0 and later
  std::string shard_id;  // 7.2 and later, in nodes.conf
  bool myself = false, master = false, replica = false, pfail = false, fail = false;
  bool handshake = false, no_addr = false, no_failover = false;
  std::string master_id;  // empty: none
  std::uint64_t epoch = 0;
  bool connected = false;
  std::vector<protocol::SlotRange> slots;  // in input order
  std::vector<OpenSlot> migrating, importing;
};

struct NodesText {
  std::vector<NodeLine> nodes;
  std::optional<std::uint64_t> current_epoch, last_vote_epoch;  // from the "vars" line
};

// Whether the text is an IPv4 or IPv6 address, a host name, or empty. Hosts end up in commands that
// people copy, so shell syntax and a leading '-' are rejected.
bool is_host(std::string_view text);

// Parses CLUSTER NODES output or nodes.conf of any dialect.
// ERRORS: throws InputError with the line number in `file` and the expected syntax.
NodesText parse_nodes_text(std::string_view text, const std::string& file);

}  // namespace slotlab::node
