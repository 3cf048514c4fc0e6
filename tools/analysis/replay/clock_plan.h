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

#include "tools/analysis/replay/timer_tracker.h"

namespace slotlab::replay {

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
};

// The constraints on one input time. It is the preferred time, unless a lower bound is later.
class InputTimeChoice {
 public:
  explicit InputTimeChoice(WallTime preferred) : preferred_(preferred) {}
  void prefer(WallTime time) { preferred_ = time; }
  void require_at_least(WallTime time) { earliest_ = std::max(earliest_, time); }
  // Later constraints are ignored. If they conflict with the value, the replay may diverge.
  void freeze() { frozen_ = value(); }
  WallTime value() const { return frozen_.value_or(std::max(preferred_, earliest_)); }

 private:
  WallTime preferred_, earliest_ = INT64_MIN;
  std::optional<WallTime> frozen_;
};

// Append all activations of a run, and call extend_waits() once, before reading their Timings.
class ClockPlan {
 public:
  // ERRORS: throws UnsupportedEvent if the activation fires a timer that is longer than a day.
  void append(const Activation& activation);
  void extend_waits();  // keeps inputs that are dated in the future from disturbing other waits
  std::size_t size() const { return entries_.size(); }
  Timing operator[](const Activation& appended) const;

 private:
  using Number = std::size_t;  // Activation::number, the index into `entries_`
  struct Entry {
    ActorId node;
    bool is_cluster_ok;  // the node's cluster state after the activation
    Timing timing;       // without its input_time, which is input.value()
    InputTimeChoice input;
  };
  struct NodeClock {
    WallTime now = kStartupDelay;  // A replay begins after the servers' start-up delay.
    TimerTracker timers;
  };
  struct SetslotWait {
    ServerTimer timer;
    std::vector<Number> pending_in;         // the activations during which it must not expire
    std::optional<Number> expires_in = {};  // the activation in which the model times out
  };

  WallTime plan_expiry(const ServerTimer& timer, WallTime now);
  WallTime find_earliest_start(const ServerTimer& timer, const Timing& survived) const;
  void record_setslot_waits(const TimerChanges& timers, Number current);
  static WallTime find_latest_reading(const Entry& entry);
  void extend_rejoin_delays();
  void extend_setslot_wait(const SetslotWait& wait);

  std::vector<Entry> entries_;
  std::map<ActorId, NodeClock> clocks_;
  std::map<Number, SetslotWait> setslot_waits_;  // by the activation that receives the SETSLOT
};

}  // namespace slotlab::replay
