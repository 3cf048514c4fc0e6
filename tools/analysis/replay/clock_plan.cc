// A timer's deadline is its duration plus the `timer_start` of its starter, the activation that
// started it. Each activation that the timer survives sets a lower bound for that `timer_start`.
// The one that fires it chooses the final value. The clock keeps kMargin, 1 ms, from a deadline.
#include "tools/analysis/replay/clock_plan.h"

namespace slotlab::replay {
namespace {

using node::StepKind;

constexpr Milliseconds kRejoinDelay = 500;  // CLUSTER_MIN_REJOIN_DELAY

// A failure report is a timer of duration 0, which a server checks only when it counts reports.
bool is_report(sim::StepCode timer) { return node::step_kind(timer) == StepKind::report_timeout; }

// Reports expire only while the replay shortens the node timeout. It does so for the timer steps
// that count them, and for a packet that must end a wait: to retry, to vote or to clear FAIL.
bool removes_old_reports(const Activation& activation, const Timing& timing, node::NodeId subject) {
  const bool has_short_timeout = activation.kind == Activation::Kind::step ||
                                 timing.retries_election ||
                                 find_cooldown(activation) == Cooldown::elapsed;
  return counts_failure_reports(activation, subject) && has_short_timeout;
}

bool rejoins_as_master(const Activation& activation) {
  if (activation.kind == Activation::Kind::restart) return false;  // it has the start-up delay
  const bool becomes_ok = !activation.before.memory.state_ok && activation.after.memory.state_ok;
  return becomes_ok && !find_own_record(activation.after).replica;
}

}  // namespace

// If the time is final and too early, one clock cannot produce the run, and the replay may diverge.
void ClockPlan::Entry::forbid_start_before(WallTime time) {
  if (is_timer_start_final) return;
  earliest_timer_start = std::max(earliest_timer_start, time);
  timer_start = std::max(timer_start, time);
}

void ClockPlan::append(const Activation& activation) {
  const Number current = activation.number;
  Clock& clock = clocks_[activation.node];
  Entry& entry = entries_.emplace_back();
  entry.node = activation.node;
  entry.is_cluster_ok = activation.after.memory.state_ok;
  entry.previous_time = clock.now;

  // 1. Advance the clock past the timer that the activation fires.
  clock.now += find_fixed_delay(activation);  // for a timer without a starter: an election delay
  if (activation.kind == Activation::Kind::step) fire_timer(clock, activation.step, current);
  if (ends_manual_failover(activation)) fire_timer(clock, kManualFailoverTimer, current);

  // 2. Plan the activation itself. If it fires a timer, backdating it would undo the expiry.
  entry.event_time = entry.timer_start = clock.now;
  if (entry.event_time > entry.previous_time) entry.forbid_start_before(entry.event_time);
  if (rejoins_as_master(activation)) entry.rejoin_time = entry.event_time + kRejoinDelay + kMargin;
  clock.now = entry.end_time();
  plan_election(clock, activation, entry);

  // 3. Make all other timers survive it.
  for (const auto& [code, timer] : clock.timers) {
    if (!is_report(code)) {
      keep_timer_running(timer, current);
    } else if (removes_old_reports(activation, entry, node::step_node(code))) {
      entries_[timer.started_in].forbid_start_before(entry.event_time);  // so this one is not old
    }
  }
  start_and_cancel_timers(clock, activation);
}

void ClockPlan::fire_timer(Clock& clock, sim::StepCode code, Number current) {
  if (!clock.timers.contains(code)) return;
  const Timer timer = clock.timers.extract(code).mapped();
  require_at_most_a_day(static_cast<std::uint64_t>(timer.duration));
  if (timer.is_setslot_wait) setslot_waits_.at(timer.started_in).expires_in = current;
  // Backdate the timer, so that the clock advances as little as possible. A report is due anyway.
  Entry& starter = entries_[timer.started_in];
  const WallTime best_start = clock.now + kMargin - timer.duration;
  if (!is_report(code) && !starter.is_timer_start_final)
    starter.timer_start = std::max(best_start, starter.earliest_timer_start);
  starter.is_timer_start_final = true;
  const WallTime deadline = starter.timer_start + timer.duration;
  clock.now = std::max(clock.now, deadline) + find_time_to_notice_expiry(code);  // mostly kMargin
}

void ClockPlan::plan_election(Clock& clock, const Activation& activation, Entry& entry) {
  if (activation.is_step(StepKind::election_timeout)) clock.has_expired_election = true;
  if (activation.kind == Activation::Kind::crash) clock.has_expired_election = false;
  if (!schedules_election(activation)) return;
  entry.retries_election = std::exchange(clock.has_expired_election, false);
  entry.retries_manual_failover =
      entry.retries_election && activation.before.memory.manual.can_start;
  // An election that a bus packet causes counts from this time too, so no other timer may move it.
  // For example, a server ignores the votes for an election that is dated in the future.
  if (activation.received_packet() != nullptr) entry.is_timer_start_final = true;
}

void ClockPlan::keep_timer_running(const Timer& timer, Number current) {
  Entry& starter = entries_[timer.started_in];
  const WallTime earliest_start = entries_[current].end_time() + kMargin - timer.duration;
  if (!timer.is_setslot_wait) return starter.forbid_start_before(earliest_start);
  // A SETSLOT is never dated in the future, because finish() can give it a longer TIMEOUT instead.
  starter.forbid_start_before(std::min(earliest_start, starter.event_time));
  setslot_waits_.at(timer.started_in).pending_in.push_back(current);
}

void ClockPlan::start_and_cancel_timers(Clock& clock, const Activation& activation) {
  const Number current = activation.number;
  // The movable timers are those with a starter, such as a WAIT or a CLIENT PAUSE.
  const std::map<sim::StepCode, Milliseconds> running = list_movable_timers(activation);
  std::erase_if(clock.timers, [&](const auto& timer) { return !running.contains(timer.first); });
  for (const sim::StepCode code : list_restarted_timers(activation)) clock.timers.erase(code);
  // The replay sends another CLUSTER FAILOVER for a retry, which restarts the failover's timer.
  if (entries_[current].retries_manual_failover) clock.timers.erase(kManualFailoverTimer);

  for (const auto& [code, duration] : running) {
    if (clock.timers.contains(code)) continue;
    const bool is_setslot_wait = node::step_kind(code) == StepKind::setslot_timeout &&
                                 cluster::is_call_of(activation.command(), "CLUSTER SETSLOT");
    clock.timers[code] = {current, duration, is_setslot_wait};
    if (is_setslot_wait) setslot_waits_[current] = {clock.timers[code], /*pending_in=*/{current}};
  }
}

// append() may have dated inputs in the future. A server checks its cluster state and a blocked
// SETSLOT even without a cron tick, so both notice such a brief jump, and need longer waits.
void ClockPlan::finish() {
  extend_rejoin_delays();
  // Extending a wait postpones its expiry, which other waits must outlast, so sort them by expiry.
  std::multimap<Number, SetslotWait> by_expiry;
  for (const auto& [started_in, wait] : setslot_waits_)
    by_expiry.emplace(wait.expires_in.value_or(SIZE_MAX), wait);
  for (const auto& [expires_in, wait] : by_expiry) extend_setslot_timeout(wait);
}

// A master counts its rejoin delay from the latest time that it has seen in cluster state FAIL.
// Later activations keep their times, so the clock may go back after a rejoin.
void ClockPlan::extend_rejoin_delays() {
  std::map<ActorId, WallTime> latest_in_fail;
  for (Entry& entry : entries_) {
    WallTime& latest = latest_in_fail[entry.node];
    if (entry.rejoin_time)
      entry.rejoin_time = std::max(*entry.rejoin_time, latest + kRejoinDelay + kMargin);
    latest = entry.is_cluster_ok ? 0 : std::max(latest, entry.latest_time());
  }
}

// Gives a SETSLOT a TIMEOUT that outlasts all the times that the clock shows while it waits.
void ClockPlan::extend_setslot_timeout(const SetslotWait& wait) {
  WallTime deadline = 0;
  for (const Number pending : wait.pending_in)
    deadline = std::max(deadline, entries_[pending].latest_time() + kMargin);
  Entry& starter = entries_[wait.timer.started_in];
  if (deadline <= starter.timer_start + wait.timer.duration) return;
  starter.setslot_timeout = deadline - starter.timer_start;
  if (!wait.expires_in) return;
  // The cron tick that ends the wait must see the new deadline, whatever else was planned for it.
  Entry& expiry = entries_[*wait.expires_in];
  expiry.timer_start = std::max(expiry.timer_start, deadline + kMargin);
}

}  // namespace slotlab::replay
