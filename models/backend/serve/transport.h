// What stands between the served cluster and whoever holds the sockets. On one side are commands
// and replies in virtual time, on the other bytes; a session that is replayed has no sockets at
// all.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string_view>

namespace slotlab::serve {

using Json = nlohmann::ordered_json;

// A client's connection: a number that rises over all nodes of one run, from 1.
using ConnectionId = std::uint32_t;

// What a client finds at the port of a node.
enum class Door : std::uint8_t {
  open,     // it is accepted, though perhaps not answered
  refuses,  // nobody listens
  resets,   // it is accepted and then closed
};

class Wire {
 public:
  virtual ~Wire() = default;
  virtual void write(ConnectionId to, std::string_view bytes) = 0;
  // Once all that was written has gone out. `abruptly`: at once, as when a process dies.
  virtual void close(ConnectionId which, bool abruptly) = 0;
  // It may send its next command.
  virtual void ready(ConnectionId which) = 0;
  virtual void set_door(std::size_t node, Door door) = 0;
  // Kills the program under test. Returns false if none is running.
  virtual bool kill_program() { return false; }
  // What became of a request to the controls.
  virtual void answer(std::uint64_t request, const Json& answer) = 0;
};

}  // namespace slotlab::serve
