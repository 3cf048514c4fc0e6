// Gives times to a run of the search, which has none. Each event occurs as early as the timers of
// the servers allow: a timer fires when it has run out, a command takes one round trip or
// its timeout, and all else takes no time.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "tools/check/counterexample/continuation.h"

namespace slotlab {

// A message or a timer that is late by less than this has only lost a race.
inline constexpr sim::Duration kMaxRaceTime = sim::milliseconds(50);

// Whether a node's step suspects a peer that it can reach.
bool is_false_suspicion(sim::StepCode code);

class RunClock {
 public:
  enum class Timers : std::uint8_t { shortest, longest };  // Each has a range of lengths.

  // Starts in the initial state, at time 0. Uses the scheduler of `run`, but not its state.
  // REQUIRES: `run` belongs to `target`, which is a scenario. Both must outlive the clock.
  RunClock(const CheckTarget& target, Continuation& run, Timers timers = Timers::shortest);

  sim::Duration now() const { return now_; }
  const sim::ScheduledState& state() const { return state_; }
  sim::ScheduledState& state() { return state_; }  // to change its suspensions

  sim::Duration find_time(sim::Action action) const;  // at which it can occur; at least now()
  // Returns the time by which a running node fires this timer, or nullopt if it is no timer.
  std::optional<sim::Duration> find_deadline(sim::Action action) const;
  bool is_heartbeat(sim::Action action) const;  // Whether a node sends a periodic one.
  void take(sim::Action action);                // REQUIRES: it is enabled.

 private:
  struct Timer {
    sim::Duration earliest, deadline;
    sim::Duration min, max;  // A timer whose length changes starts again.
  };

  const Timer* find_timer(sim::Action action) const;
  const sim::EnabledStep* find_step(sim::Action action) const;
  bool is_timeout(sim::Action action) const;
  void update_timers(sim::ActorId node, bool is_start);

  const std::vector<sim::ActorId>& nodes_;
  sim::Stepper& stepper_;
  const Timers lengths_;
  const sim::Duration command_time_;
  sim::ScheduledState state_;
  sim::Duration now_;
  std::map<sim::ActorId, std::map<sim::StepCode, Timer>> timers_;
};

// Returns N + 1 times for N actions: 0, and then that of each.
// REQUIRES: as for RunClock, and `actions` is a path of `run`.
std::vector<sim::Duration> list_times(const CheckTarget& target, Continuation& run,
                                      std::span<const sim::Action> actions,
                                      RunClock::Timers timers = RunClock::Timers::shortest);

}  // namespace slotlab
