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
//
// The node timeout governs many timers at once. It is therefore a day long, and is made very short
// only for an activation in which one of those timers must fire.
#pragma once

#include <map>
#include <vector>

#include "tools/analysis/replay/server_group.h"

namespace slotlab::replay {

// How long a master that has just started stays in cluster state FAIL.
inline constexpr WallTime kWritableDelay{2000};

// A replay switches a server to this node timeout to expire the pings, failure reports and votes
// from before the last move of the clock. The timeouts that derive from it are at their minimum.
inline constexpr WallTime kShortTimeout{2};
// The node timeout under which nothing expires, and the longest timer that a replay fires.
inline constexpr WallTime kLongTimeout{86'400'000};

inline constexpr sim::StepCode kManualFailoverTimer =
    node::make_step(node::StepKind::manual_failover_timeout);

// The clock readings of one activation. The clock goes from `before` to `now` to `end`, where the
// node's next activation finds it. It shows `start` only while the input is delivered. In the
// example above, `start` is -2999, and the other three are 2000.
struct Timing {
  WallTime before{};              // the clock when the activation begins
  WallTime now{};                 // `before` plus the time that must pass, as for a timer
  WallTime start{};               // when the server receives an input that starts timers
  WallTime end{};                 // `now` plus the rejoin delay; see resolve_conflicts()
  bool retries_election = false;  // it schedules an election after one has timed out
  // The TIMEOUT that its SETSLOT needs, if the default would expire while the model still waits.
  std::optional<WallTime> setslot_timeout = {};
};

// Whether the model's master ends a manual failover because its replica has timed out.
bool ends_manual_failover(const Activation& activation);
// Whether the node schedules an election. It may request votes in the same activation.
bool schedules_election(const Activation& activation);
// The handling of a packet depends on the node timeout if its sender is flagged FAIL, or if it
// requests a vote that a cooldown may forbid. Returns whether that waiting time has elapsed in the
// model, or nullopt for any other input.
std::optional<bool> has_packet_timer_elapsed(const Activation& activation);

class ClockPlan {
 public:
  // Adds the next activation of the run. This may change the `start` of earlier ones.
  // ERRORS: throws UnsupportedEvent if it fires a timer that is longer than kLongTimeout.
  void append(const Activation& activation);
  // A `start` in the future can expire a waiting SETSLOT, so this lengthens its TIMEOUT. A master
  // in a minority remembers that reading, and counts its rejoin delay from there, so this also
  // moves the `end` at which it rejoins. Call this once, after the run's last activation.
  void resolve_conflicts();
  std::size_t size() const { return entries_.size(); }
  // REQUIRES: the activation has been appended.
  const Timing& operator[](const Activation& activation) const {
    return entries_.at(activation.number).timing;
  }

 private:
  // The time for which a SETSLOT waits for replicas. Activations are given by their numbers.
  struct SetslotWait {
    WallTime duration;
    std::vector<std::size_t> pending_in = {};    // the activations during which it must not expire
    std::optional<std::size_t> expires_in = {};  // the activation in which the model times out
  };
  // The plan of one activation. While its timers must keep running, keep_running() raises
  // `earliest_start` and `timing.start`. When the first one fires, expire() chooses the final
  // start, no earlier than `earliest_start`, and sets `is_start_final`.
  struct Entry {
    Timing timing;
    WallTime earliest_start = INT64_MIN;  // keeps its timers from firing too soon
    bool is_start_final = false;
    std::optional<SetslotWait> setslot = {};
    std::vector<std::size_t> ended_outage = {};  // Clock::outage, if the master rejoins here
  };
  struct Timer {
    std::size_t started_in;  // Activation::number
    WallTime duration;
    bool has_deadline = true;  // false for a failure report, whose age is tested when counted
  };
  // The state of one node after the activations that have been appended.
  struct Clock {
    WallTime now{};
    std::map<sim::StepCode, Timer> timers = {};
    bool has_expired_election = false;     // the next election that it schedules is a retry
    std::vector<std::size_t> outage = {};  // the activations since the cluster state became FAIL
  };

  WallTime find_latest_time(const std::vector<std::size_t>& activations) const;
  Timing advance_clock(Clock& clock, const Activation& activation);
  void expire(Clock& clock, sim::StepCode code);
  void keep_running(const Timer& timer, WallTime until);
  void update_timers(Clock& clock, const Activation& activation);

  std::vector<Entry> entries_;
  std::map<ActorId, Clock> clocks_;
};

}  // namespace slotlab::replay
