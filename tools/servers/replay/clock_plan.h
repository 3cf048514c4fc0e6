// A replay makes server binaries repeat a run of the model. This file plans what each server's
// clock shows in each activation: one step, received message, crash or restart of a model node.
//
// The model's timers fire in any order, but a server derives all its deadlines from one clock. That
// clock is therefore stopped, and advances only when a timer must fire. While the server handles
// the input that starts a timer, the clock briefly shows an earlier or later time, chosen so that
// the deadline passes when the model fires the timer. Here a long WAIT ends during a short pause:
//
//   activation           previous_time  event_time  input_time
//   CLIENT PAUSE 1000    10000          10000       10000       deadline 11000
//   WAIT 1 5000          10000          10000        5001       backdated; deadline 10001
//   the WAIT times out   10000          10002       10002
#pragma once

#include "tools/servers/replay/timer_tracker.h"

namespace slotlab::replay {

inline constexpr Milliseconds kRejoinDelay = 500;  // CLUSTER_MIN_REJOIN_DELAY

// The plan for one activation.
struct Timing {
  WallTime previous_time{};  // where the clock stood; the timer that fires, if any, is not yet due
  WallTime event_time{};     // where it stands now; that timer is due
  WallTime input_time{};     // shown only while the server handles the message or the step's tick
  // Set if a master returns to cluster state ok. The model does that at once, but a server only
  // after its rejoin delay, so the activation ends by advancing the clock to this time.
  std::optional<WallTime> rejoin_time = {};
  // Valkey's SETSLOT waits for the replicas. If the input is a SETSLOT that would time out while
  // the model still waits, the replay sends it with this longer TIMEOUT.
  std::optional<Milliseconds> setslot_timeout = {};
  ElectionRetry retry = ElectionRetry::none;  // of an election that has timed out

  bool is_backdated() const { return input_time < event_time; }
  WallTime end_time() const { return rejoin_time.value_or(event_time); }
};

// How far an input_time may still be moved to suit the timers that the input starts.
struct InputLimits {
  WallTime earliest = INT64_MIN;
  bool is_fixed = false;  // If a timer then needs another time, the replay may diverge.
};

struct PlannedActivation {
  ActorId node;
  bool is_cluster_ok;  // the node's cluster state after the activation
  TimerChanges timers;
  Timing timing;
  InputLimits limits;
};

// Append all activations of a run, and call extend_waits() once, before reading their Timings.
class ClockPlan {
 public:
  // Of the times of earlier activations, this may change only input_time.
  // ERRORS: throws UnsupportedEvent if the activation fires a timer that is longer than a day.
  void append(const Activation& activation);
  // Keeps inputs that are dated in the future from disturbing other waits; see extended_waits.cc.
  void extend_waits();
  std::size_t size() const { return plan_.size(); }
  Timing operator[](const Activation& appended) const { return plan_.at(appended.number).timing; }

 private:
  struct NodeClock {
    WallTime now = kStartupDelay;  // A replay begins after the servers' start-up delay.
    TimerTracker timers;
  };

  std::vector<PlannedActivation> plan_;  // by Activation::number
  std::map<ActorId, NodeClock> clocks_;
};

}  // namespace slotlab::replay
