// The sockets of a served cluster: a loopback port for each node, one for the controls, and
// standard input. One thread, one loop: whatever comes is heard at the virtual time that
// corresponds to its real one, and all replies to one read go out in one write.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sim/os/clock.h"
#include "models/backend/serve/cluster_server.h"

namespace slotlab::serve {

struct FrontOptions {
  std::uint16_t first_port = 0;    // of the first node, the others follow; 0: any that are free
  std::uint16_t control_port = 0;  // 0: any that is free
  bool reads_input = true;         // controls come from standard input as well
  bool held = false;               // from the start
  std::function<void(const std::string&)> say = {};  // for the lines of standard output
  const std::atomic<bool>* interrupt = nullptr;      // ends run_program() like a timeout
};

// How a program ended that was run with the cluster.
struct ProgramEnd {
  enum class How : std::uint8_t { by_itself, killed, not_ended };  // the last: it took too long
  How how = How::by_itself;
  int status = 0;           // by_itself
  std::string output = {};  // the end of its stdout and stderr; untrusted
  bool operator==(const ProgramEnd&) const = default;
};

class Front {
 public:
  // Listens at all ports. `options.ports` is filled in here.
  // ERRORS: throws InputError if a port is taken.
  Front(ServedOptions served, FrontOptions options);
  ~Front();

  // Until SIGINT, SIGTERM, or the end of a standard input that is a pipe or a terminal.
  void run();

  // Starts a program, and serves until it ends; after `limit` it is killed.
  // ERRORS: throws InputError if it cannot be started.
  ProgramEnd run_program(const Words& words, live::Milliseconds limit);
  // Tells the controls. The answer.
  Json tell(const Words& words);

  Served& served() const;
  std::uint16_t control_port() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace slotlab::serve
