// A timer's deadline is the `timer_start` of the activation that started it, plus its duration.
// While the model keeps the timer running, keep_timers_running() moves that start later. When the
// model fires it, expire() moves the start back as far as is allowed, and makes it final.
#include "tools/analysis/replay/clock_plan.h"

#include <algorithm>
#include <utility>

namespace slotlab::replay {
namespace {

using node::StepKind;

constexpr WallTime kRejoinDelay = 500;  // CLUSTER_MIN_REJOIN_DELAY

// A failure report has no deadline. A server tests its age only when it counts the reports.
bool is_report(sim::StepCode timer) { return node::step_kind(timer) == StepKind::report_timeout; }

}  // namespace

void ClockPlan::append(const Activation& activation) {
  Clock& clock = clocks_[activation.node];
  Entry& entry = entries_.emplace_back();
  entry.timing.before = clock.now;
  clock.now += find_fixed_delay(activation);  // if it fires a timer that cannot be backdated
  if (activation.kind == Activation::Kind::step) expire(clock, activation.step, activation.number);
  if (ends_manual_failover(activation)) expire(clock, kManualFailoverTimer, activation.number);
  entry.timing.now = entry.timing.timer_start = clock.now;
  // An activation that fires a timer cannot be backdated, or that timer would not be due.
  if (clock.now > entry.timing.before) entry.earliest_start = clock.now;
  track_outage(clock, activation);
  entry.timing.end = clock.now;
  track_election(clock, activation);
  keep_timers_running(clock, activation);
  update_timers(clock, activation);
}

// Moves the clock past the deadline of a timer that fires in the activation `current`. Backdates
// the timer first, so that the clock advances as little as possible.
void ClockPlan::expire(Clock& clock, sim::StepCode code, Number current) {
  if (!clock.timers.contains(code)) return;
  const auto [started_in, duration] = Timer(clock.timers.extract(code).mapped());
  check_duration(static_cast<std::uint64_t>(duration));  // throws if it is too long
  Entry& starter = entries_[started_in];
  if (!starter.is_start_final && !is_report(code)) {
    starter.timing.timer_start = std::max(starter.earliest_start, clock.now + kMargin - duration);
  }
  starter.is_start_final = true;
  clock.now = std::max(clock.now, starter.timing.timer_start + duration) + find_expiry_margin(code);
  if (setslot_waits_.contains(started_in)) setslot_waits_.at(started_in).expires_in = current;
}

// The model's master returns to cluster state ok at once, but a server waits for the rejoin delay.
void ClockPlan::track_outage(Clock& clock, const Activation& activation) {
  if (!activation.after.memory.state_ok) return clock.outage.push_back(activation.number);
  const std::vector<Number> outage = std::exchange(clock.outage, {});
  if (activation.before.memory.state_ok || activation.kind == Activation::Kind::restart) return;
  if (find_own_record(activation.after).replica) return;
  clock.now += kRejoinDelay + kMargin;
  if (!outage.empty()) outages_[activation.number] = outage;
}

void ClockPlan::track_election(Clock& clock, const Activation& activation) {
  if (activation.is_step(StepKind::election_timeout)) clock.has_expired_election = true;
  if (activation.kind == Activation::Kind::crash) clock.has_expired_election = false;
  if (!schedules_election(activation)) return;
  entries_.back().timing.retries_election = std::exchange(clock.has_expired_election, false);
  // The packet must not be postponed: an election that starts in the future ignores its votes.
  if (activation.packet() != nullptr) entries_.back().is_start_final = true;
}

// Postpones the start of each timer that would otherwise expire during the activation.
void ClockPlan::keep_timers_running(const Clock& clock, const Activation& activation) {
  const Timing& current = entries_.back().timing;
  for (const auto& [code, timer] : clock.timers) {
    const node::NodeId peer = node::step_node(code);
    if (is_report(code) && !counts_reports(activation, peer, current.retries_election)) continue;
    Entry& starter = entries_[timer.started_in];
    WallTime start = is_report(code) ? current.now : current.end + kMargin - timer.duration;
    if (setslot_waits_.contains(timer.started_in)) {
      // SETSLOT need not start in the future, because extend_setslot_timeouts() can lengthen it.
      setslot_waits_.at(timer.started_in).pending_in.push_back(activation.number);
      start = std::min(start, starter.timing.now);
    }
    if (starter.is_start_final) continue;
    starter.earliest_start = std::max(starter.earliest_start, start);
    starter.timing.timer_start = std::max(starter.timing.timer_start, start);
  }
}

void ClockPlan::update_timers(Clock& clock, const Activation& activation) {
  std::map<sim::StepCode, Timer> earlier = std::exchange(clock.timers, {});
  for (const sim::StepCode code : list_restarted_timers(activation)) earlier.erase(code);
  // To retry the election of a manual failover, the replay starts that failover again.
  if (entries_.back().timing.retries_election && activation.before.memory.manual.can_start) {
    earlier.erase(kManualFailoverTimer);
  }
  for (const auto& [code, duration] : list_movable_timers(activation)) {  // that can be backdated
    const bool is_new = !earlier.contains(code);
    clock.timers[code] = is_new ? Timer{activation.number, duration} : earlier.at(code);
    const bool starts_wait = is_new && node::step_kind(code) == StepKind::setslot_timeout;
    if (starts_wait && cluster::is_call_of(activation.command(), "CLUSTER SETSLOT")) {
      setslot_waits_[activation.number] = {clock.timers[code], /*pending_in=*/{activation.number}};
    }
  }
}

// A master counts its rejoin delay from the latest time that its clock has shown in the outage.
void ClockPlan::extend_rejoin_delays() {
  for (const auto& [ended_in, outage] : outages_) {
    WallTime& end = entries_[ended_in].timing.end;
    end = std::max(end, find_latest_time(outage) + kRejoinDelay + kMargin);
  }
}

// Gives each SETSLOT a TIMEOUT that outlasts all the times that the clock shows while it waits.
void ClockPlan::extend_setslot_timeouts() {
  // Extending a wait postpones its expiry, which other waits must outlast, so sort them by expiry.
  std::multimap<Number, SetslotWait> by_expiry;
  for (const auto& [started_in, wait] : setslot_waits_)
    by_expiry.emplace(wait.expires_in.value_or(SIZE_MAX), wait);
  for (const auto& [expires_in, wait] : by_expiry) {
    Timing& setslot = entries_[wait.timer.started_in].timing;
    const WallTime deadline = find_latest_time(wait.pending_in) + kMargin;
    if (deadline <= setslot.timer_start + wait.timer.duration) continue;
    setslot.setslot_timeout = deadline - setslot.timer_start;
    if (!wait.expires_in) continue;
    Timing& expiry = entries_[expires_in].timing;  // it must come after the new deadline
    expiry.timer_start = std::max(expiry.timer_start, deadline + kMargin);
  }
}

WallTime ClockPlan::find_latest_time(const std::vector<Number>& activations) const {
  WallTime latest = 0;
  for (const Number number : activations) {
    latest = std::max({latest, entries_[number].timing.timer_start, entries_[number].timing.end});
  }
  return latest;
}

}  // namespace slotlab::replay
