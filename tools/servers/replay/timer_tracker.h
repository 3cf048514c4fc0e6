// Follows the timers of one server through the activations (events) of its model node: which one
// starts a timer, which ones it must survive, and which one fires it. This covers the timers that
// count from an input, such as a WAIT. ClockPlan derives the readings of the clock from the result.
#pragma once

#include "tools/servers/replay/server_timers.h"

namespace slotlab::replay {

enum class TimerKind : std::uint8_t {
  plain,
  ban,             // on a forgotten node
  failure_report,  // expires only if the server counts reports with a shortened node timeout
  setslot_wait,    // A Valkey master waits for its replicas to acknowledge SETSLOT.
};

struct ServerTimer {
  TimerKind kind;
  Milliseconds duration;
  std::size_t started_in;  // an Activation::number
};

// Whether a replica schedules an election after its last one has timed out, and in which failover.
enum class ElectionRetry : std::uint8_t { none, automatic, manual };

struct TimerChanges {  // in one activation
  std::optional<ServerTimer> fired = {};
  std::vector<ServerTimer> surviving = {};  // The server may check these, and they must not expire.
  std::vector<ServerTimer> started = {};
  ElectionRetry retry = ElectionRetry::none;
};

class TimerTracker {
 public:
  TimerChanges follow(const Activation& activation);  // Call it for each one of the node, in order.

 private:
  ElectionRetry follow_election(const Activation& activation);

  std::map<sim::StepCode, ServerTimer> running_;  // by the step of the model that fires them
  bool has_expired_election_ = false;
};

}  // namespace slotlab::replay
