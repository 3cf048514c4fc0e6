// A replay makes server binaries repeat a run of the model. This file plans what each server's
// clock shows in each activation: one step, received message, crash or restart of a model node.
//
// The model's timers fire in any order, but a server derives all its deadlines from one clock. That
// clock is therefore paused, and moves only when a timer must fire. The activation that starts a
// timer runs at an earlier or later time, chosen so that the deadline passes exactly when the model
// fires it. This needs the whole run in advance.
//
// Example: a 5000 ms timer starts while the clock shows 2000, and the model fires it next. Its
// input is delivered with the clock set back to -2999, so that the deadline is 2001.
#pragma once

#include <map>
#include <vector>

#include "tools/analysis/replay/server_timers.h"

namespace slotlab::replay {

// The clock readings of one activation. The clock goes from `before` to `now` to `end`. It shows
// `timer_start` only while the input is delivered: -2999 in the example, where the others are 2000.
struct Timing {
  WallTime before{};       // where the node's previous activation has left the clock
  WallTime now{};          // later than `before` if the activation fires a timer
  WallTime timer_start{};  // the start time of all timers that the input starts
  WallTime end{};          // later than `now` if a master must wait to return to cluster state ok
  bool retries_election = false;  // it schedules an election after one has timed out
  // The TIMEOUT that its SETSLOT needs, if the default would expire while the model still waits.
  std::optional<WallTime> setslot_timeout = {};
};

class ClockPlan {
 public:
  // Adds the next activation of the run. This may change the `timer_start` of earlier ones.
  // ERRORS: throws UnsupportedEvent if it fires a timer that is longer than kLongTimeout.
  void append(const Activation& activation);
  // Call both in this order after the last append(), to allow for `timer_start`s in the future.
  void extend_rejoin_delays();
  void extend_setslot_timeouts();
  std::size_t size() const { return entries_.size(); }
  // REQUIRES: the activation has been appended.
  const Timing& operator[](const Activation& activation) const {
    return entries_.at(activation.number).timing;
  }

 private:
  using Number = std::size_t;  // Activation::number, the index into `entries_`
  struct Entry {
    Timing timing;
    WallTime earliest_start = INT64_MIN;  // with an earlier `timer_start`, a timer fires too soon
    bool is_start_final = false;          // `timer_start` must not change any more
  };
  struct Timer {
    Number started_in;
    WallTime duration;
  };
  struct SetslotWait {  // a Valkey master waits for its replicas to acknowledge SETSLOT
    Timer timer;
    std::vector<Number> pending_in;         // the activations during which it must not expire
    std::optional<Number> expires_in = {};  // the activation in which the model times out
  };
  struct Clock {                    // of one node, after the activations that have been appended
    WallTime now = kWritableDelay;  // a master that has just started is in state FAIL this long
    std::map<sim::StepCode, Timer> timers;
    bool has_expired_election = false;  // the next election that it schedules is a retry
    std::vector<Number> outage;         // the activations since the cluster state became FAIL
  };

  void expire(Clock& clock, sim::StepCode code, Number current);
  void track_outage(Clock& clock, const Activation& activation);
  void track_election(Clock& clock, const Activation& activation);
  void keep_timers_running(const Clock& clock, const Activation& activation);
  void update_timers(Clock& clock, const Activation& activation);  // starts and cancels them
  WallTime find_latest_time(const std::vector<Number>& activations) const;

  std::vector<Entry> entries_;
  std::map<ActorId, Clock> clocks_;
  std::map<Number, SetslotWait> setslot_waits_;    // by the activation that receives the SETSLOT
  std::map<Number, std::vector<Number>> outages_;  // by the activation that ends the outage
};

}  // namespace slotlab::replay
