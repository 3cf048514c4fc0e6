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

class Sleeps;  // sim/os/sleep_interceptor.h

// Starts a program in a new process group with stdin from /dev/null. The kernel kills it when its
// parent exits. The descriptor `output` receives its stdout and stderr; -1 discards them. If
// `interceptor` is not null, it intercepts the program's sleeps. If exec fails, the child exits
// with status 127.
// ERRORS: throws InputError if fork fails.
pid_t spawn(std::vector<std::string> words, int output, const Sleeps* sleeps = nullptr);

// Raises this process's limit on open files to the hard limit.
void allow_many_files();

// Returns the CPU time of a runnable process in clock ticks, or nullopt if the process is not
// runnable or does not exist.
std::optional<std::uint64_t> busy_ticks(pid_t process);

// The version that a server binary reports for --version.
struct ServerVersion {
  std::string text;  // "redis 7.0.15"
  bool valkey = false;
  int major = 0, minor = 0;
};
// ERRORS: throws InputError if `binary` cannot be run or does not report a server version.
ServerVersion version_of(const std::string& binary);

// Returns `count` loopback ports that are currently free, as are their bus ports (port + 10000).
// ERRORS: throws InputError if too few are free.
std::vector<std::uint16_t> free_ports(std::size_t count);

class Server {
 public:
  // REQUIRES: `directory` contains server.conf when start() is called.
  Server(std::string binary, std::filesystem::path folder, std::uint16_t port);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  std::uint16_t port() const { return port_; }
  bool running() const { return pid_ > 0; }
  bool paused() const { return paused_; }
  bool live() const { return running() && !paused_; }

  // Starts the process and waits until it replies to PING.
  // ERRORS: throws InputError if it exits or does not reply within 15 s.
  void start();
  void kill();  // sends SIGKILL and closes all connections
  void pause();
  void resume();

  // Executes a command on the named connection, which is opened on first use.
  // ERRORS: throws ConnectionError.
  protocol::Reply call(const std::string& connection, const std::vector<std::string>& words);
  // Like call(), on a connection reserved for slotlab's own queries.
  protocol::Reply ask(const std::vector<std::string>& words);

 private:
  bool has_ended();
  std::string binary_;
  std::filesystem::path folder_;
  std::uint16_t port_;
  pid_t pid_ = 0;
  bool paused_ = false;
  std::map<std::string, std::unique_ptr<Connection>> connections_;
};

}  // namespace slotlab::live
