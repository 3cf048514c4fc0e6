// Decides what each server's wall clock shows in each activation of a replay.
//
// The model's timers fire in any order, but a server derives all its deadlines from one clock. That
// clock is therefore paused, and moves only when a timer must fire. The activation that starts a
// timer runs at an earlier or later time, chosen so that the deadline passes exactly when the model
// fires it. This needs the whole run in advance.
#pragma once

#include <map>
#include <vector>

#include "tools/analysis/replay/server_group.h"

namespace slotlab::replay {

// How long a master that has just started stays in cluster state FAIL.
inline constexpr WallTime kWritableDelay{2000};

// The node timeout under which all peers, reports and votes from before the last move of the clock
// have expired. The timeouts that derive from it are at their minimum.
inline constexpr WallTime kShortTimeout{2};
// The node timeout under which nothing expires, and the longest timer that a replay fires.
inline constexpr WallTime kLongTimeout{86'400'000};

inline constexpr sim::StepCode kManualFailoverTimer =
    node::make_step(node::StepKind::manual_failover_timeout);

struct Timing {
  WallTime before{};              // the clock when the activation begins
  WallTime now{};                 // when its timer fires; equals `before` if there is none
  WallTime start{};               // when the server receives an input that starts timers
  WallTime end{};                 // later than `now` if the rejoin delay follows
  bool retries_election = false;  // it schedules an election after one has timed out
  // The TIMEOUT that its SETSLOT needs, if the default would expire while the model still waits.
  std::optional<WallTime> setslot_timeout = {};
};

// Whether the model's master ends a manual failover because its replica has timed out.
bool ends_manual_failover(const Activation& activation);
// Whether the node schedules an election. It may request votes in the same activation.
bool schedules_election(const Activation& activation);
// Whether the sender's FAIL flag or a vote cooldown makes the node timeout relevant to a packet. If
// so, returns whether that time has elapsed in the model.
std::optional<bool> has_packet_timer_elapsed(const Activation& activation);

class ClockPlan {
 public:
  // Adds the next activation of the run. This may change the `start` of earlier ones.
  // ERRORS: throws UnsupportedEvent if it fires a timer that is longer than kLongTimeout.
  void append(const Activation& activation);
  // Adapts rejoin delays and SETSLOT timeouts to the starts that were postponed. Call it once,
  // after the run's last activation.
  void resolve_conflicts();
  std::size_t size() const { return entries_.size(); }
  // REQUIRES: the activation has been appended.
  const Timing& operator[](const Activation& activation) const {
    return entries_.at(activation.number).timing;
  }

 private:
  // The wait of a SETSLOT that is the input of its activation.
  struct SetslotWait {
    WallTime duration;
    std::vector<std::size_t> outlasts = {};  // the activations during which it must not expire
    std::optional<std::size_t> expires_in = {};
  };
  struct Entry {
    Timing timing;
    WallTime earliest_start = INT64_MIN;  // keeps its timers from firing too soon
    bool is_fixed = false;                // a timer of it has fired, or it starts an election
    std::optional<SetslotWait> setslot = {};
    std::vector<std::size_t> outage = {};  // the activations in cluster state FAIL that it ends
  };
  struct Timer {
    std::size_t started_in;  // Activation::number
    WallTime duration;
    bool has_deadline = true;  // otherwise a failure report, which expires when it is counted
  };
  struct Clock {
    WallTime now{};
    std::map<sim::StepCode, Timer> timers = {};
    bool has_expired_election = false;
    std::vector<std::size_t> outage = {};  // the activations since the cluster state became FAIL
  };

  WallTime find_latest_time(const std::vector<std::size_t>& activations) const;
  void expire(Clock& clock, sim::StepCode code);
  void keep_running(const Timer& timer, WallTime until);
  void update_timers(Clock& clock, const Activation& activation);

  std::vector<Entry> entries_;
  std::map<ActorId, Clock> clocks_;
};

}  // namespace slotlab::replay
