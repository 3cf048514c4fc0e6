// A replay makes server binaries repeat a run of the model. This file plans what each server's
// clock shows in each activation: one step, received message, crash or restart of a model node.
//
// The model's timers fire in any order, but a server derives all its deadlines from one clock. That
// clock is therefore stopped, and advances only when a timer must fire. While the server handles
// the input that starts a timer, the clock briefly shows an earlier or later time, chosen so that
// the deadline passes exactly when the model fires the timer.
//
// For example, at 12:00:00 a server gets a CLIENT PAUSE of 1 s and a WAIT of 5 s, and the model
// lets the WAIT time out first. The server reads the WAIT while its clock shows about 11:59:55 (it
// is "backdated"). Just after 12:00:00 the WAIT then times out, and the pause continues.
#pragma once

#include "tools/analysis/replay/server_timers.h"

namespace slotlab::replay {

// The plan for one activation.
struct Timing {
  WallTime previous_time{};  // before the deadline of the timer that it fires, if any
  WallTime event_time{};     // after that deadline
  WallTime timer_start{};    // shown while the server handles the input; new timers count from it
  // Set if a master returns to cluster state ok. The model does that at once, but a server only
  // after its rejoin delay, so the activation ends by advancing the clock to this time.
  std::optional<WallTime> rejoin_time = {};
  // Valkey's SETSLOT waits for the replicas. If the input is a SETSLOT that would time out while
  // the model still waits, the replay sends it with this longer TIMEOUT.
  std::optional<Milliseconds> setslot_timeout = {};
  // A server waits before it repeats a failed election, so the replay must shorten that wait.
  bool retries_election = false;
  bool retries_manual_failover = false;  // That retry is part of a manual failover.

  bool is_backdated() const { return timer_start < event_time; }
  WallTime end_time() const { return rejoin_time.value_or(event_time); }
};

class ClockPlan {
 public:
  // Adds the next activation of the run. This may change the `timer_start` of earlier ones.
  // ERRORS: throws UnsupportedEvent if it fires a timer that is longer than a day.
  void append(const Activation& activation);
  // Sets the final `rejoin_time` and `setslot_timeout` of the activations so far. Call it once.
  void finish();
  std::size_t size() const { return entries_.size(); }
  const Timing& operator[](const Activation& appended) const {
    return entries_.at(appended.number);
  }

 private:
  using Number = std::size_t;  // Activation::number, the index into `entries_`
  struct Entry : Timing {
    ActorId node = sim::kNoActor;
    bool is_cluster_ok = true;                  // the node's cluster state after the activation
    WallTime earliest_timer_start = INT64_MIN;  // a lower bound for `timer_start`
    bool is_timer_start_final = false;          // append() no longer moves it.

    void forbid_start_before(WallTime time);
    WallTime latest_time() const { return std::max(timer_start, end_time()); }
  };
  struct Timer {
    Number started_in;
    Milliseconds duration;
    bool is_setslot_wait = false;  // A Valkey master waits for its replicas to acknowledge SETSLOT.
  };
  struct SetslotWait {
    Timer timer;
    std::vector<Number> pending_in;         // the activations during which it must not expire
    std::optional<Number> expires_in = {};  // the activation in which the model times out
  };
  struct Clock {                   // of one node, after the activations that have been appended
    WallTime now = kStartupDelay;  // A replay begins after the servers' start-up delay.
    std::map<sim::StepCode, Timer> timers;  // the running ones, by the step that fires them
    bool has_expired_election = false;      // The next election that it schedules is a retry.
  };

  void fire_timer(Clock& clock, sim::StepCode code, Number current);
  static void plan_election(Clock& clock, const Activation& activation, Entry& entry);
  void keep_timer_running(const Timer& timer, Number current);
  void start_and_cancel_timers(Clock& clock, const Activation& activation);
  void extend_rejoin_delays();
  void extend_setslot_timeout(const SetslotWait& wait);

  std::vector<Entry> entries_;
  std::map<ActorId, Clock> clocks_;
  std::map<Number, SetslotWait> setslot_waits_;  // by the activation that receives the SETSLOT
};

}  // namespace slotlab::replay
