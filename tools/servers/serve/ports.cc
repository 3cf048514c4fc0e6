#include "tools/servers/serve/ports.h"

#include <fmt/format.h>

#include <unistd.h>

#include <atomic>
#include <map>

#include "sim/base/input_error.h"
#include "sim/os/descriptors.h"

namespace slotlab::serve {
namespace {

constexpr int kMaxListenAttempts = 20;

// Returns a loopback port that is currently free, as is its cluster bus port (port + 10000).
std::uint16_t find_free_port() {
  // Allocate below the kernel's ephemeral port range. The first port depends on the process ID to
  // reduce collisions between processes; the shared counter separates the clusters of one process.
  constexpr unsigned kPorts = 4000;
  static std::atomic<unsigned> next = 0;
  const int first = 18000 + static_cast<int>(getpid() % 40) * 100;
  for (unsigned probed = 0; probed < kPorts; ++probed) {
    const int port = first + static_cast<int>(next++ % kPorts);
    if (os::is_port_free(port) && os::is_port_free(port + 10000)) {
      return static_cast<std::uint16_t>(port);
    }
  }
  throw InputError("no free loopback port");
}

Port open_port(boost::asio::io_context& io, const std::string& ip, std::uint16_t number) {
  using Acceptor = boost::asio::ip::tcp::acceptor;
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address_v4(ip, error);
  if (error || !address.is_loopback()) throw InputError(ip + " is not a loopback address");
  Acceptor acceptor(io, boost::asio::ip::tcp::v4());
  acceptor.set_option(Acceptor::reuse_address(true));
  acceptor.bind({address, number}, error);
  if (!error) acceptor.listen(Acceptor::max_listen_connections, error);
  if (!error) return {.acceptor = std::move(acceptor), .number = number};
  const std::string where = ip == kDefaultListenIp ? "" : " of " + ip;
  throw InputError(fmt::format("port {}{}: {}", number, where, error.message()));
}

// Opens a port for each entry of `ips`. The Nth entry of every address gets the same port number:
// `first` + N, or a free one if `first` is 0.
std::vector<Port> try_open_ports(boost::asio::io_context& io, const std::vector<std::string>& ips,
                                 std::uint16_t first) {
  std::vector<Port> ports;
  std::map<std::size_t, std::uint16_t> free_numbers;  // by N
  std::map<std::string, std::size_t> counts;          // the ports so far, by address
  for (const std::string& ip : ips) {
    const std::size_t n = counts[ip]++;
    if (first == 0 && !free_numbers.contains(n)) free_numbers[n] = find_free_port();
    const auto number = first == 0 ? free_numbers[n] : static_cast<std::uint16_t>(first + n);
    ports.push_back(open_port(io, ip, number));
  }
  return ports;
}

}  // namespace

std::vector<Port> open_ports(boost::asio::io_context& io, const std::vector<std::string>& ips,
                             std::uint16_t first) {
  for (int attempt = 1;; ++attempt) {
    try {
      return try_open_ports(io, ips, first);
    } catch (const InputError&) {
      // Retry, because a port that seemed free may be taken by now, or in use on another address.
      if (first != 0 || attempt == kMaxListenAttempts) throw;
    }
  }
}

}  // namespace slotlab::serve
