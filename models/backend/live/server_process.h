// Manages a live server process with its own loopback port and directory. The process is killed,
// paused and resumed by process ID. The destructor kills it, and so does the kernel if slotlab
// exits first.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "models/backend/live/connection.h"

namespace slotlab::live {

class SleepInterceptor;  // sim/os/sleep_interceptor.h

// Starts a program in a new process group with stdin from /dev/null. The kernel kills it when its
// parent exits. The descriptor `output` receives its stdout and stderr; -1 discards them. If
// `interceptor` is not null, it intercepts the program's sleeps. If exec fails, the child exits
// with status 127.
// ERRORS: throws InputError if fork fails.
pid_t spawn(std::vector<std::string> args, int output,
            const SleepInterceptor* interceptor = nullptr);

// Raises this process's limit on open files to the hard limit.
void raise_open_file_limit();

// Returns the CPU time of a runnable process in clock ticks, or nullopt if the process is not
// runnable or does not exist.
std::optional<std::uint64_t> read_runnable_cpu_ticks(pid_t process);

// The version that a server binary reports for --version.
struct ServerVersion {
  std::string text;  // "redis 7.0.15"
  bool valkey = false;
  int major = 0, minor = 0;
};
// ERRORS: throws InputError if `binary` cannot be run or does not report a server version.
ServerVersion query_version(const std::string& binary);

// Returns `count` loopback ports that are currently free, as are their bus ports (port + 10000).
// ERRORS: throws InputError if too few are free.
std::vector<std::uint16_t> find_free_ports(std::size_t count);

class ServerProcess {
 public:
  // REQUIRES: `directory` contains server.conf when start() is called.
  ServerProcess(std::string binary, std::filesystem::path directory, std::uint16_t port);
  ~ServerProcess();
  ServerProcess(const ServerProcess&) = delete;
  ServerProcess& operator=(const ServerProcess&) = delete;

  std::uint16_t port() const { return port_; }
  bool is_running() const { return pid_ > 0; }
  bool is_paused() const { return paused_; }
  bool is_active() const { return is_running() && !paused_; }

  // Starts the process and waits until it replies to PING.
  // ERRORS: throws InputError if it exits or does not reply within 15 s.
  void start();
  void kill();  // sends SIGKILL and closes all connections
  void pause();
  void resume();

  // Executes a command on the named connection, which is opened on first use.
  // ERRORS: throws ConnectionError.
  protocol::Reply call(const std::string& connection, const std::vector<std::string>& args);
  // Like call(), on a connection reserved for slotlab's own queries.
  protocol::Reply query(const std::vector<std::string>& args);

 private:
  bool has_exited();
  std::string binary_;
  std::filesystem::path directory_;
  std::uint16_t port_;
  pid_t pid_ = 0;
  bool paused_ = false;
  std::map<std::string, std::unique_ptr<Connection>> connections_;
};

}  // namespace slotlab::live
