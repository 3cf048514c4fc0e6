// A timer's deadline is its duration plus the input time of the activation that has started it.
// Later activations constrain that time: each one that the timer survives adds a lower bound, and
// the one that fires it freezes it. The clock keeps kMargin, 1 ms, from a deadline.
#include "tools/analysis/replay/clock_plan.h"

namespace slotlab::replay {
namespace {

constexpr Milliseconds kRejoinDelay = 500;  // CLUSTER_MIN_REJOIN_DELAY
// Bans and Valkey's failure reports store whole seconds. This also covers a report's duration.
constexpr Milliseconds kCoarseMargin = 1000 + 2 * kShortNodeTimeout + kMargin;

bool rejoins_as_master(const Activation& activation) {
  if (activation.kind == Activation::Kind::restart) return false;  // it has the start-up delay
  const bool becomes_ok = !activation.before.memory.state_ok && activation.after.memory.state_ok;
  return becomes_ok && !find_own_record(activation.after).replica;
}

WallTime find_end_time(const Timing& timing) {
  return timing.rejoin_time.value_or(timing.event_time);
}

// Returns the constraints that an activation puts on its own input time.
InputTimeChoice constrain_own_input(const Activation& activation, const Timing& timing) {
  InputTimeChoice input(timing.event_time);
  // If the clock has advanced to end a wait, backdating the input would undo that.
  if (timing.event_time > timing.previous_time) input.require_at_least(timing.event_time);
  // An election that a packet causes counts from the input too, and needs the true time. For
  // example, a server ignores the votes for an election that is dated in the future.
  if (schedules_election(activation) && activation.received_packet() != nullptr) input.freeze();
  return input;
}

}  // namespace

void ClockPlan::append(const Activation& activation) {
  NodeClock& clock = clocks_[activation.node];
  const TimerChanges timers = clock.timers.follow(activation);

  Timing timing{.previous_time = clock.now, .retry = timers.retry};
  const WallTime after_delay = clock.now + find_fixed_delay(activation);  // as of an election
  timing.event_time = timers.fired ? plan_expiry(*timers.fired, after_delay) : after_delay;
  if (rejoins_as_master(activation))
    timing.rejoin_time = timing.event_time + kRejoinDelay + kMargin;
  clock.now = find_end_time(timing);

  for (const ServerTimer& timer : timers.surviving)
    entries_[timer.started_in].input.require_at_least(find_earliest_start(timer, timing));
  record_setslot_waits(timers, activation.number);
  entries_.push_back({.node = activation.node,
                      .is_cluster_ok = activation.after.memory.state_ok,
                      .timing = timing,
                      .input = constrain_own_input(activation, timing)});
}

Timing ClockPlan::operator[](const Activation& appended) const {
  const Entry& entry = entries_.at(appended.number);
  Timing timing = entry.timing;
  timing.input_time = entry.input.value();
  return timing;
}

// Freezes the start of a timer that fires. Returns the time after `now` at which it has expired.
WallTime ClockPlan::plan_expiry(const ServerTimer& timer, WallTime now) {
  require_at_most_a_day(static_cast<std::uint64_t>(timer.duration));
  InputTimeChoice& start = entries_[timer.started_in].input;
  if (timer.kind == TimerKind::failure_report) {  // It lasts only 4 ms, so it needs no backdating.
    start.freeze();
    return std::max(now, start.value()) + kCoarseMargin;
  }
  // The clock advances least if the deadline is just ahead: 10000 + 1 - 5000 for the WAIT of 5 s.
  start.prefer(now + kMargin - timer.duration);
  start.freeze();
  const WallTime deadline = start.value() + timer.duration;
  return std::max(now, deadline) + (timer.kind == TimerKind::ban ? kCoarseMargin : kMargin);
}

// Returns when a timer may start if it is to outlast the activation `survived`. A pause of 1 s that
// arrives at 10000, and must still hold at 14000, is dated in the future: at 13001.
WallTime ClockPlan::find_earliest_start(const ServerTimer& timer, const Timing& survived) const {
  if (timer.kind == TimerKind::failure_report) return survived.event_time;  // it must look new
  const WallTime earliest = find_end_time(survived) + kMargin - timer.duration;
  if (timer.kind != TimerKind::setslot_wait) return earliest;
  // Instead of a date in the future, a SETSLOT gets a longer TIMEOUT from extend_waits().
  return std::min(earliest, entries_[timer.started_in].timing.event_time);
}

void ClockPlan::record_setslot_waits(const TimerChanges& timers, Number current) {
  using enum TimerKind;
  for (const ServerTimer& timer : timers.started) {
    if (timer.kind == setslot_wait)
      setslot_waits_[current] = {.timer = timer, .pending_in = {current}};
  }
  for (const ServerTimer& timer : timers.surviving) {
    if (timer.kind == setslot_wait)
      setslot_waits_.at(timer.started_in).pending_in.push_back(current);
  }
  if (timers.fired && timers.fired->kind == setslot_wait)
    setslot_waits_.at(timers.fired->started_in).expires_in = current;
}

// A server checks its cluster state and a blocked SETSLOT even without a cron tick. Both therefore
// notice an input that is dated in the future, and those dates are known only now.
void ClockPlan::extend_waits() {
  extend_rejoin_delays();
  // Extending a wait postpones its expiry, which other waits must outlast, so sort them by expiry.
  std::multimap<Number, SetslotWait> by_expiry;
  for (const auto& [started_in, wait] : setslot_waits_)
    by_expiry.emplace(wait.expires_in.value_or(SIZE_MAX), wait);
  for (const auto& [expires_in, wait] : by_expiry) extend_setslot_wait(wait);
}

WallTime ClockPlan::find_latest_reading(const Entry& entry) {
  return std::max(entry.input.value(), find_end_time(entry.timing));
}

// A master counts its rejoin delay from the latest time that it has seen in cluster state FAIL.
// Later activations keep their times, so the clock may go back after a rejoin.
void ClockPlan::extend_rejoin_delays() {
  std::map<ActorId, WallTime> latest_in_fail;
  for (Entry& entry : entries_) {
    WallTime& latest = latest_in_fail[entry.node];
    std::optional<WallTime>& rejoin_time = entry.timing.rejoin_time;
    if (rejoin_time) rejoin_time = std::max(*rejoin_time, latest + kRejoinDelay + kMargin);
    latest = entry.is_cluster_ok ? 0 : std::max(latest, find_latest_reading(entry));
  }
}

// Gives a SETSLOT a TIMEOUT that outlasts all the times that the clock shows while it waits.
void ClockPlan::extend_setslot_wait(const SetslotWait& wait) {
  WallTime deadline = 0;
  for (const Number pending : wait.pending_in)
    deadline = std::max(deadline, find_latest_reading(entries_[pending]) + kMargin);
  Entry& command = entries_[wait.timer.started_in];
  const Milliseconds timeout = deadline - command.input.value();
  if (timeout <= wait.timer.duration) return;
  command.timing.setslot_timeout = timeout;
  if (!wait.expires_in) return;
  // The tick that ends the wait must see the new deadline, which replaces its other constraints.
  InputTimeChoice& tick = entries_[*wait.expires_in].input;
  tick = InputTimeChoice(std::max(tick.value(), deadline + kMargin));
}

}  // namespace slotlab::replay
