// A timer's deadline is its duration plus the input_time of `start`, the activation that starts it.
// That time is at first the event_time. Later activations move it, as for this pause of 1 s:
//
//   activation                event_time  input_time of the start
//   CLIENT PAUSE 1000         10000       10000
//   an election delay ends    14000       13001, postponed so that the pause survives
//   the pause ends            14002       13001, now fixed, as 14002 is derived from it
//
// The clock keeps kMargin, 1 ms, from a deadline.
#include "tools/servers/replay/clock_plan.h"

namespace slotlab::replay {
namespace {

bool rejoins_as_master(const Activation& activation) {
  if (activation.kind == Activation::Kind::restart) return false;  // it has the start-up delay
  const bool becomes_ok = !activation.before.memory.state_ok && activation.after.memory.state_ok;
  return becomes_ok && !find_own_record(activation.after).replica;
}

InputLimits find_initial_limits(const Activation& activation, const Timing& timing) {
  InputLimits limits;
  // If the clock has advanced to end a wait, backdating the input would undo that.
  if (timing.event_time > timing.previous_time) limits.earliest = timing.event_time;
  // An election that a packet causes counts from the input too, and needs the true time. For
  // example, a server ignores the votes for an election that is dated in the future.
  limits.is_fixed = schedules_election(activation) && activation.received_packet() != nullptr;
  return limits;
}

// Returns the earliest input_time of `start` with which its timer outlasts the activation `later`.
WallTime find_earliest_start(const ServerTimer& timer, const Timing& start, const Timing& later) {
  // Reports are counted with kShortNodeTimeout, so only a new one survives.
  if (timer.kind == TimerKind::failure_report) return later.event_time;
  const WallTime earliest = later.end_time() + kMargin - timer.duration;
  // Instead of a date in the future, a SETSLOT gets a longer TIMEOUT from extend_waits().
  return timer.kind == TimerKind::setslot_wait ? std::min(earliest, start.event_time) : earliest;
}

void postpone_input(PlannedActivation& start, WallTime earliest) {
  if (start.limits.is_fixed) return;
  start.limits.earliest = std::max(start.limits.earliest, earliest);
  start.timing.input_time = std::max(start.timing.input_time, earliest);
}

// Returns the input_time of `start` with which its timer expires as soon after `now` as possible.
// For a WAIT of 5 s that must time out after 10000, that is 5001.
WallTime choose_final_start(const ServerTimer& timer, const PlannedActivation& start,
                            WallTime now) {
  const bool needs_backdating = timer.kind != TimerKind::failure_report;  // which is very short
  if (start.limits.is_fixed || !needs_backdating) return start.timing.input_time;
  return std::max(now + kMargin - timer.duration, start.limits.earliest);
}

// Returns a time after `now` at which the server considers the timer expired.
WallTime find_expiry(const ServerTimer& timer, WallTime started_at, WallTime now) {
  // Bans and Valkey's failure reports store whole seconds, so they may last a second longer.
  constexpr Milliseconds kReportDuration = 2 * kShortNodeTimeout;
  constexpr Milliseconds kCoarseMargin = 1000 + kReportDuration + kMargin;
  if (timer.kind == TimerKind::failure_report) return std::max(now, started_at) + kCoarseMargin;
  const WallTime deadline = started_at + timer.duration;
  return std::max(now, deadline) + (timer.kind == TimerKind::ban ? kCoarseMargin : kMargin);
}

}  // namespace

void ClockPlan::append(const Activation& activation) {
  NodeClock& clock = clocks_[activation.node];
  const TimerChanges timers = clock.timers.follow(activation);
  Timing timing{.previous_time = clock.now, .retry = timers.retry};

  // Advance the clock past each wait that ends in this activation.
  WallTime now = clock.now + find_fixed_delay(activation);  // such as the delay before an election
  if (const std::optional<ServerTimer>& timer = timers.fired) {
    require_at_most_a_day(static_cast<std::uint64_t>(timer->duration));
    PlannedActivation& start = plan_[timer->started_in];
    start.timing.input_time = choose_final_start(*timer, start, now);
    start.limits.is_fixed = true;
    now = find_expiry(*timer, start.timing.input_time, now);
  }
  timing.event_time = timing.input_time = now;
  if (rejoins_as_master(activation)) timing.rejoin_time = now + kRejoinDelay + kMargin;
  clock.now = timing.end_time();

  // Keep the deadlines of the other timers ahead of the clock.
  for (const ServerTimer& timer : timers.surviving) {
    PlannedActivation& start = plan_[timer.started_in];
    postpone_input(start, find_earliest_start(timer, start.timing, timing));
  }
  plan_.push_back({.node = activation.node,
                   .is_cluster_ok = activation.after.memory.state_ok,
                   .timers = timers,
                   .timing = timing,
                   .limits = find_initial_limits(activation, timing)});
}

}  // namespace slotlab::replay
