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

// Returns one port per node, numbered from `first` on each IP address: 127.0.0.1:7000,
// 127.0.0.1:7001, 127.0.0.2:7000. If `first` or `number` is 0, free ports are chosen.
// ERRORS: both functions throw InputError if a port is in use or an address is not loopback.
std::vector<Port> listen_for_nodes(boost::asio::io_context& io,
                                   const std::vector<scenario::NodeSpec>& nodes,
                                   std::uint16_t first);
Port listen_for_control(boost::asio::io_context& io, std::uint16_t number);

}  // namespace slotlab::serve
