#include "models/backend/live/server_process.h"

#include <unistd.h>

#include <algorithm>
#include <mutex>

#include <fmt/format.h>

#include "models/protocol/resp.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "sim/os/clock.h"
#include "sim/os/descriptors.h"

namespace slotlab::backend {

ServerVersion query_version(const std::string& binary) {
  const std::string text = os::capture_output({binary, "--version"});
  return parse_server_version(text, binary);
}

std::vector<std::uint16_t> find_free_ports(std::size_t count) {
  // Allocate below the kernel's ephemeral port range. The first port depends on the process ID to
  // reduce collisions between processes; the shared counter separates the clusters of one process.
  constexpr int kPorts = 4000;
  static std::mutex mutex;
  static int next = 0;
  const std::lock_guard lock(mutex);
  const int first = 18000 + static_cast<int>(getpid() % 40) * 100;
  std::vector<std::uint16_t> ports;
  for (int probed = 0; probed < kPorts && ports.size() < count; ++probed) {
    const int port = first + next++ % kPorts;
    if (os::is_port_free(port) && os::is_port_free(port + 10000))
      ports.push_back(static_cast<std::uint16_t>(port));
  }
  if (ports.size() < count) throw InputError("not enough free loopback ports");
  return ports;
}

ServerProcess::ServerProcess(std::string binary, std::filesystem::path directory,
                             std::uint16_t port)
    : binary_(std::move(binary)), directory_(std::move(directory)), port_(port) {}

sim::Status ServerProcess::status() {
  if (!process_ || process_->has_exited()) return sim::Status::down;
  return paused_ ? sim::Status::paused : sim::Status::up;
}

void ServerProcess::start() {
  kill();
  process_.emplace(protocol::Args{binary_, (directory_ / "server.conf").string()});
  const os::Milliseconds deadline = os::monotonic_ms() + 15000;
  while (true) {
    try {
      if (call(kInternalConnection, {"PING"}) == protocol::Reply::status("PONG")) return;
    } catch (const ConnectionError&) {
      connections_.clear();
    }
    if (process_->has_exited()) throw InputError(fmt::format("{} exited during startup", binary_));
    if (os::monotonic_ms() > deadline) {
      throw InputError(fmt::format("{} did not reply to PING within 15 s", binary_));
    }
    os::sleep_ms(20);
  }
}

void ServerProcess::kill() {
  connections_.clear();
  process_.reset();
  paused_ = false;
}

void ServerProcess::pause() {
  process_->pause();
  paused_ = true;
}

void ServerProcess::resume() {
  process_->resume();
  paused_ = false;
}

protocol::Reply ServerProcess::call(std::uint32_t connection,
                                    const std::vector<std::string>& args) {
  try {
    return connect(connection).call(args);
  } catch (const ConnectionError&) {
    connections_.erase(connection);
    throw;
  }
}

Connection& ServerProcess::connect(std::uint32_t connection) {
  std::unique_ptr<Connection>& cached = connections_[connection];
  if (cached == nullptr) cached = std::make_unique<Connection>("127.0.0.1", port_, 15000);
  return *cached;
}

}  // namespace slotlab::backend
