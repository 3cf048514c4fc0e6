// Corrects a ClockPlan for the two waits that a server checks even without a cron tick: the rejoin
// delay, and Valkey's SETSLOT, which waits for the replicas. Both notice an input that is dated in
// the future, and those dates are known only once the whole run is planned.
// No event_time changes, so the clock may go back in the activation after an extended wait.
#include "tools/servers/replay/clock_plan.h"

namespace slotlab::replay {
namespace {

WallTime find_latest_reading(const Timing& timing) {
  return std::max(timing.input_time, timing.end_time());
}

// A master counts its rejoin delay from the latest time that it has seen in cluster state FAIL.
void extend_rejoin_delays(std::vector<PlannedActivation>& plan) {
  std::map<ActorId, WallTime> latest_in_fail;
  for (PlannedActivation& entry : plan) {
    WallTime& latest = latest_in_fail[entry.node];
    std::optional<WallTime>& rejoin_time = entry.timing.rejoin_time;
    if (rejoin_time) rejoin_time = std::max(*rejoin_time, latest + kRejoinDelay + kMargin);
    latest = entry.is_cluster_ok ? 0 : std::max(latest, find_latest_reading(entry.timing));
  }
}

struct SetslotWait {
  ServerTimer timer;
  std::vector<std::size_t> pending_in;         // the activations during which it must not expire
  std::optional<std::size_t> expires_in = {};  // the activation in which the model times out
};

std::map<std::size_t, SetslotWait> list_setslot_waits(const std::vector<PlannedActivation>& plan) {
  using enum TimerKind;
  std::map<std::size_t, SetslotWait> waits;  // by the activation that receives the SETSLOT
  for (std::size_t current = 0; current < plan.size(); ++current) {
    const TimerChanges& timers = plan[current].timers;
    for (const ServerTimer& timer : timers.started) {
      if (timer.kind == setslot_wait) waits[current] = {.timer = timer, .pending_in = {current}};
    }
    for (const ServerTimer& timer : timers.surviving) {
      if (timer.kind == setslot_wait) waits.at(timer.started_in).pending_in.push_back(current);
    }
    if (timers.fired && timers.fired->kind == setslot_wait)
      waits.at(timers.fired->started_in).expires_in = current;
  }
  return waits;
}

// Gives a SETSLOT a TIMEOUT that outlasts all the times that the clock shows while it waits.
// If it arrives at 10000 and another input is dated 13001, it gets TIMEOUT 3002 instead of 2000.
// If it times out in the model, the tick that ends it is then dated 13003 at the earliest.
void extend_setslot_wait(std::vector<PlannedActivation>& plan, const SetslotWait& wait) {
  WallTime deadline = 0;
  for (const std::size_t pending : wait.pending_in)
    deadline = std::max(deadline, find_latest_reading(plan[pending].timing) + kMargin);
  Timing& command = plan[wait.timer.started_in].timing;
  const Milliseconds timeout = deadline - command.input_time;
  if (timeout <= wait.timer.duration) return;
  command.setslot_timeout = timeout;
  if (!wait.expires_in) return;
  PlannedActivation& tick = plan[*wait.expires_in];
  tick.limits = {};  // Ending the wait takes priority over the timers that this tick starts.
  tick.timing.input_time = std::max(tick.timing.input_time, deadline + kMargin);
}

}  // namespace

void ClockPlan::extend_waits() {
  extend_rejoin_delays(plan_);
  // Extending a wait postpones its expiry, which other waits must outlast, so sort them by expiry.
  std::multimap<std::size_t, SetslotWait> by_expiry;
  for (const auto& [started_in, wait] : list_setslot_waits(plan_))
    by_expiry.emplace(wait.expires_in.value_or(SIZE_MAX), wait);
  for (const auto& [expires_in, wait] : by_expiry) extend_setslot_wait(plan_, wait);
}

}  // namespace slotlab::replay
