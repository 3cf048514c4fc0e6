// Manages a live server process with its own loopback port and directory. The process is killed,
// paused and resumed by process ID. The destructor kills it, and so does the kernel if slotlab
// exits first.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "models/backend/live/connection.h"
#include "models/backend/server_inspection.h"
#include "sim/os/child_process.h"
#include "sim/system/environment.h"

namespace slotlab::backend {

// ERRORS: throws InputError if `binary` cannot be run or does not report a server version.
ServerVersion query_version(const std::string& binary);

// Returns `count` loopback ports that are currently free, as are their bus ports (port + 10000).
// ERRORS: throws InputError if too few are free.
std::vector<std::uint16_t> find_free_ports(std::size_t count);

class ServerProcess {
 public:
  static constexpr std::uint32_t kInternalConnection = UINT32_MAX;  // for slotlab's own queries

  // REQUIRES: `directory` contains server.conf when start() is called.
  ServerProcess(std::string binary, std::filesystem::path directory, std::uint16_t port);

  std::uint16_t port() const { return port_; }
  const std::filesystem::path& directory() const { return directory_; }
  sim::Status status();

  // Starts the process and waits until it replies to PING.
  // ERRORS: throws InputError if it exits or does not reply within 15 s.
  void start();
  void kill();    // sends SIGKILL and closes all connections
  void pause();   // REQUIRES: the server is up
  void resume();  // REQUIRES: the server is paused

  // Executes a command on the given connection, which is opened on first use.
  // ERRORS: throws ConnectionError.
  protocol::Reply call(std::uint32_t connection, const std::vector<std::string>& args);
  // Returns the given connection, opening it if needed. ERRORS: throws ConnectionError.
  Connection& connect(std::uint32_t connection);
  void disconnect(std::uint32_t connection) { connections_.erase(connection); }

 private:
  std::string binary_;
  std::filesystem::path directory_;
  std::uint16_t port_;
  std::optional<os::ChildProcess> process_;
  bool paused_ = false;
  std::map<std::uint32_t, std::unique_ptr<Connection>> connections_;
};

}  // namespace slotlab::backend
