// The identity of an event (EventId) and its presentation (EventLabel). Code that stores, compares
// or replays events uses only the identity, so labels can be reworded freely.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

namespace slotlab::sim {

enum class EventKind : std::uint8_t {
  deliver,  // `peer` receives a message from `actor`; args: Process::identify_message()
  step,     // an internal step of `actor`, which calls `peer` if that is set
  // Sessions with external clients. `actor` is the connection number and `peer` the server.
  connect,
  disconnect,  // the client closes the connection
  close,       // the server closes the connection
  command,
  reply,
  control,  // a command to the simulator itself; has only args
  // Faults come last, with two values per FaultKind: the fault and its recovery. to_event_kind()
  // computes them, so a new fault needs no name here. `actor` is the target, such as "A" or
  // "A+A1"; for a fault of links, `actor` and `peer` are the two sides. The args are "one-way",
  // "power-loss" and "permanent", if they apply.
  crash,
  restart,
  partition,
  heal,
  pause,
  resume,
  abort,
  drop_reply = abort + 2,  // like `step`, but the reply is dropped
};

// The actions enabled in one state have distinct identities. An identity contains names instead of
// indices, so it is the same in a reduced system and in the full one.
struct EventId {
  EventKind kind = EventKind::step;
  std::string actor = {};
  std::string peer = {};
  std::vector<std::string> args = {};  // arbitrary bytes
  // Distinguishes otherwise equal events. For a delivery, the stream. For a fault or recovery, the
  // number of earlier fault rules that allow the same event.
  std::uint32_t variant = 0;
  auto operator<=>(const EventId&) const = default;
};

// An event's identity together with the texts that display it.
struct EventLabel {
  std::string from = {};         // the acting actor; empty if `description` names it
  std::string instance = {};     // set if the actor models several instances, such as clients
  std::string to = {};           // the receiver, if any
  std::string description = {};  // "CLUSTER SETSLOT 7 NODE B", "A crashes"
  std::string step = {};         // name of the step in the operator's procedure, if any
  std::string summary = {};      // optional prose form, following `from`: "sends B a heartbeat"
  EventId id = {};
  // Formats the label: "operator -> B: CLUSTER SETSLOT 7 NODE B".
  std::string text() const;
};

}  // namespace slotlab::sim
