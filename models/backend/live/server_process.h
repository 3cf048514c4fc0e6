// One real server process on a loopback port: started in a folder of its own, killed, stopped and
// continued by its process id, and gone with this object. Its kernel ends it too, should slotlab
// die.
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

class Sleeps;  // sleeps.h

// Starts a program as the leader of a process group of its own, without input, and gone with this
// one. `output`: receives its stdout and stderr; -1 discards them. One that cannot be run ends
// with status 127. `sleeps`: is told of its sleeps, if there is one.
// ERRORS: throws InputError if there can be no further process.
pid_t spawn(std::vector<std::string> words, int output, const Sleeps* sleeps = nullptr);

// Raises this process's limit on open files to the hard limit.
void allow_many_files();

// The processor time that a process has had, in ticks; none: it needs none now, or there is no such
// process.
std::optional<std::uint64_t> busy_ticks(pid_t process);

// What a server binary says it is.
struct ServerVersion {
  std::string text;  // "redis 7.0.15"
  bool valkey = false;
  int major = 0, minor = 0;
};
// ERRORS: throws InputError if `binary` cannot be run or does not say.
ServerVersion version_of(const std::string& binary);

// Ports that are free now, each with the bus port 10000 above it.
// ERRORS: throws InputError if there are not enough.
std::vector<std::uint16_t> free_ports(std::size_t count);

class Server {
 public:
  // `folder` exists and holds server.conf.
  Server(std::string binary, std::filesystem::path folder, std::uint16_t port);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  std::uint16_t port() const { return port_; }
  bool running() const { return pid_ > 0; }
  bool paused() const { return paused_; }
  bool live() const { return running() && !paused_; }

  // Starts the process and waits until it answers.
  // ERRORS: throws InputError if it ends by itself or does not answer for 15 s.
  void start();
  void kill();  // without warning; connections are closed
  void pause();
  void resume();

  // Over a connection of the given name, opened when it is first used.
  // ERRORS: throws ConnectionError.
  protocol::Reply call(const std::string& connection, const std::vector<std::string>& words);
  // Over a connection of the runner's own.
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
