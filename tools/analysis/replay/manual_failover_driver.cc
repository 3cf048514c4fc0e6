// The replay sets a server's clock freely, even backwards. A Timing gives the planned time before
// an activation (`previous_time`) and during it (`event_time`). Its new timers must count from
// `timer_start`: a 5 s failover that is to time out at 12:00:10 must seem to start at 12:00:05.
#include "tools/analysis/replay/manual_failover_driver.h"

#include "models/node/modules.h"

namespace slotlab::replay {
namespace {

constexpr Milliseconds kFailoverTimeout = 5000;  // CLUSTER_MF_TIMEOUT
// The model's clusterHandleSlaveFailover(), which schedules an election or continues one.
constexpr node::StepKind kElectionCronStep = node::StepKind::election_scheduled;

bool starts_manual_failover(const Activation& activation) {
  return std::ranges::count(activation.rearmed, kManualFailoverTimer) > 0;
}

bool advances_election(const Activation& activation) {
  const bool has_won = !find_own_record(activation.after).replica;
  const bool has_changed = activation.before.memory.election != activation.after.memory.election;
  return has_won || has_changed || activation.is_step(kElectionCronStep);
}

bool could_advance_election(const Activation& activation) {
  node::EnabledSteps steps;
  node::append_enabled_steps(activation.before, *activation.settings, steps);
  return std::ranges::any_of(
      steps, [](auto& step) { return node::step_kind(step.code) == kElectionCronStep; });
}

}  // namespace

// Handles an activation of a replica that has caught up with its paused master.
void ManualFailoverDriver::suspend_or_resume(const Activation& activation, const Timing& timing) {
  if (timing.retries_manual_failover) {
    // The model has lost an election, and starts another one within the same failover. A server's
    // failover times out before it may start a second election, so the server needs a new failover.
    deadline_ = timing.timer_start + kFailoverTimeout;
    force_failover(activation, timing.event_time, deadline_);
    is_suspended_ = false;
  } else if (advances_election(activation)) {
    if (is_suspended_) force_failover(activation, timing.event_time, deadline_);
    is_suspended_ = false;
  } else if (!is_suspended_ && could_advance_election(activation)) {
    suspend(activation, timing);  // The model takes another event first, so the server must wait.
    is_suspended_ = true;
  }
}

void ManualFailoverDriver::prepare_and_set_clock(const Activation& activation,
                                                 const Timing& timing) {
  // 1. Steer the failover that is in progress. This may leave the clock at any time.
  const bool is_ready_for_election =
      activation.before.memory.manual.can_start && find_own_record(activation.before).replica;
  if (is_ready_for_election && !starts_manual_failover(activation)) {
    suspend_or_resume(activation, timing);
  } else {
    is_suspended_ = false;  // There is no failover to resume.
  }
  // 2. Set the clock for the input. In a retry, step 1 has already started the planned timer.
  const bool has_started_timer = timing.retries_manual_failover;
  servers_.set_wall_clock(node_, has_started_timer ? timing.event_time : timing.timer_start);
  // 3. If the input starts a failover, note its deadline. The clock stays as step 2 has set it,
  // except on a replica whose version requests votes immediately, which needs the true time.
  if (!starts_manual_failover(activation)) return;
  deadline_ = timing.timer_start + kFailoverTimeout;
  const bool is_replica = find_own_record(activation.after).replica;
  if (is_replica) arrange_deadline(activation, timing.event_time, deadline_);
}

// Makes the server's failover time out, by replacing it with one whose deadline is in the past. In
// versions where FORCE requests votes immediately, the clock jumps beyond the deadline instead.
void ManualFailoverDriver::suspend(const Activation& activation, const Timing& timing) {
  if (!activation.has_rule(protocol::Rule::forced_failover_immediate)) {
    const WallTime now = timing.previous_time;  // No other timer is due at this time.
    force_failover(activation, now, /*deadline=*/now - kFailoverTimeout);
    servers_.set_wall_clock(node_, now);
  } else {
    // The clock goes back after the jump, so a PING sent now would be dated in the future, and
    // would not time out. Random PINGs can stay disabled, because the replay does not need them.
    servers_.query(node_, {"DEBUG", "DISABLE-CLUSTER-RANDOM-PING", "1"});
    servers_.set_wall_clock(node_, deadline_ + kMargin);
  }
  servers_.tick(node_);
}

void ManualFailoverDriver::force_failover(const Activation& activation, WallTime now,
                                          WallTime deadline) {
  arrange_deadline(activation, now, deadline);
  const Reply reply = servers_.intervene(node_, {"CLUSTER", "FAILOVER", "FORCE"});
  if (reply.is_error()) servers_.report({node_, reply_field("CLUSTER FAILOVER"), "OK", reply.text});
}

// Makes the next CLUSTER FAILOVER time out at `deadline`, normally by setting the clock to 5 s
// before it. A version that requests votes immediately would also date its election at that false
// time. If such a version has an option for the timeout, it gets the true time and another timeout.
void ManualFailoverDriver::arrange_deadline(const Activation& activation, WallTime now,
                                            WallTime deadline) {
  if (activation.has_rule(protocol::Rule::forced_failover_immediate)) {
    const Milliseconds remaining = std::max<Milliseconds>(deadline - now, 1);
    if (try_set_timeout(remaining)) return servers_.set_wall_clock(node_, now);
  }
  servers_.set_wall_clock(node_, deadline - kFailoverTimeout);
}

bool ManualFailoverDriver::try_set_timeout(Milliseconds timeout) {
  must_restore_timeout_ = timeout != kFailoverTimeout;  // harmless if the server refuses
  const Args set = {"CONFIG", "SET", "cluster-manual-failover-timeout", std::to_string(timeout)};
  return !servers_.query(node_, set).is_error();
}

void ManualFailoverDriver::restore_timeout() {
  if (must_restore_timeout_) try_set_timeout(kFailoverTimeout);
}

}  // namespace slotlab::replay
