// The network address of a node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "models/protocol/nodes_text.h"

namespace slotlab::repair {

// The default distance from a node's port to its cluster bus port.
inline constexpr int kBusPortOffset = 10000;

struct Address {
  std::string host = {};  // an IP address without brackets, or a host name
  std::uint16_t port = 0;
  std::string hostname = {};  // cluster-announce-hostname, if set; used for TLS

  bool is_known() const { return !host.empty() && port != 0; }
  // HOST:PORT as in CLUSTER NODES, which does not put IPv6 addresses in brackets.
  std::string text() const { return host + ":" + std::to_string(port); }
};

inline Address get_address(const protocol::NodeLine& line) {
  return {line.ip, line.port, line.hostname};
}

// Parses HOST:PORT or [HOST]:PORT. Returns nullopt unless protocol::is_host() accepts the host and
// the port is in 1..65535.
std::optional<Address> parse_address(std::string_view text);

}  // namespace slotlab::repair
