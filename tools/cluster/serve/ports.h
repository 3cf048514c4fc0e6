// The listening sockets of a SocketFrontend.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <vector>

#include "models/scenario/scenario.h"
#include "tools/cluster/serve/transport.h"

namespace slotlab::serve {

struct Port {
  boost::asio::ip::tcp::acceptor acceptor;
  std::uint16_t number = 0;
  PortState port_state = PortState::open;
};

// Returns one port per node. On each address, the nodes have consecutive ports from `first`, so
// nodes with distinct addresses have a common port. 0 selects free ports.
// ERRORS: both functions throw InputError if a port is in use or an address is not loopback.
std::vector<Port> listen_for_nodes(boost::asio::io_context& io,
                                   const std::vector<scenario::NodeSpec>& nodes,
                                   std::uint16_t first);
Port listen_for_control(boost::asio::io_context& io, std::uint16_t number);

}  // namespace slotlab::serve
