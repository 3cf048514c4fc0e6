// The listening sockets of a SocketFrontend.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <vector>

#include "tools/servers/serve/transport.h"

namespace slotlab::serve {

inline constexpr const char* kDefaultListenIp = "127.0.0.1";

struct Port {
  boost::asio::ip::tcp::acceptor acceptor;
  std::uint16_t number = 0;
  PortState port_state = PortState::open;
};

// Returns one port per entry of `ips`, numbered from `first` on each address: 127.0.0.1:7000,
// 127.0.0.1:7001, 127.0.0.2:7000. If `first` is 0, free ports are chosen.
// ERRORS: throws InputError if a port is in use or an address is not loopback.
std::vector<Port> open_ports(boost::asio::io_context& io, const std::vector<std::string>& ips,
                             std::uint16_t first);

}  // namespace slotlab::serve
