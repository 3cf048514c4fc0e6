// Connects a ClusterServer to one loopback port per node, a control port and a control input. A
// single-threaded event loop processes each input at the virtual time that corresponds to its
// arrival. The replies to the commands of one socket read are sent in one write.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "sim/os/clock.h"
#include "tools/servers/serve/cluster_server.h"

namespace slotlab::serve {

struct FrontendOptions {
  std::uint16_t first_port = 0;    // first of consecutive node ports; 0 selects free ports
  std::uint16_t control_port = 0;  // 0 selects a free port
  int input = -1;                  // a descriptor with further control commands; -1 for none
  // If true, `input` is served as it arrives, until it ends. If false, it is executed at startup.
  bool input_is_stream = false;
  // Optional. Returns the text that replaces a reply to `input`, or "" to keep its JSON.
  std::function<std::string(const ClusterServer&, const Json&)> format_input_reply = {};
  std::function<void(const std::string&)> on_input_reply = [](const std::string&) {};
  // Receives the error message of a failed command from `input`, before on_input_reply is called.
  std::function<void(const std::string&)> on_input_error = [](const std::string&) {};
};

struct ProgramOptions {
  Args args;
  // The program is killed if the value of count_progress() does not change for this much real time.
  sim::Duration timeout;
  std::function<std::uint64_t()> count_progress;
  // Called with the length of a skipped sleep, or of a wait that the wall clock has measured.
  std::function<void(sim::Duration)> on_sleep, on_real_wait;
};

struct ProgramResult {
  enum class Outcome : std::uint8_t { exited, killed, timed_out };
  Outcome outcome = Outcome::exited;
  int status = 0;                // exit status; valid for `exited`
  std::string output = {};       // the end of its stdout and stderr; untrusted
  sim::Duration busy_time = {};  // CPU time used since the program last sent data or waited
};

class SocketFrontend {
 public:
  // Listens on all ports and passes the node ports to the ClusterServer.
  // ERRORS: throws InputError if a port is in use.
  SocketFrontend(ClusterServerOptions server, FrontendOptions options);
  ~SocketFrontend();

  // Serves until the server's `interrupt` is set, or until the end of an input stream. Returns
  // false if the interrupt has stopped a control command.
  bool run();

  // Starts a program and serves until it ends. The server's `interrupt` counts as a timeout.
  // ERRORS: throws InputError if it cannot be started.
  ProgramResult run_program(const ProgramOptions& options);
  void kill_program();  // to be called from a callback during run_program()

  ClusterServer& server() const;
  std::uint16_t control_port() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace slotlab::serve
