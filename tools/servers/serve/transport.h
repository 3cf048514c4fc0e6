// The output interface of ClusterServer. It separates the simulation from socket I/O, so that a
// session can be replayed without sockets. The base class discards all output.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string_view>

#include "models/scenario/step.h"

namespace slotlab::serve {

using Json = nlohmann::ordered_json;

// Identifies a client connection. IDs count up from 1 across all nodes of a run.
using ConnectionId = std::uint32_t;

using scenario::PortState;

class Transport {
 public:
  virtual ~Transport() = default;
  virtual void write(ConnectionId, std::string_view /*bytes*/) {}
  // Closes a connection after flushing its output, or immediately, as in a crash, if `abruptly`.
  virtual void close(ConnectionId, bool /*abruptly*/) {}
  // Signals that the connection's next command can be submitted.
  virtual void notify_ready(ConnectionId) {}
  virtual void set_port_state(std::size_t /*node*/, PortState) {}
  // Kills the program under test. Returns false if none is running.
  virtual bool kill_program() { return false; }
  virtual void send_control_reply(std::uint64_t /*request_id*/, const Json& /*reply*/) {}
};

}  // namespace slotlab::serve
