// The replay sets a server's clock freely, even backwards. A Timing gives the planned time before
// an activation (`previous_time`) and during it (`event_time`). A timer that it starts must count
// from `input_time`, which is 5 s for a failover that is to time out at 10 s.
#include "tools/analysis/replay/manual_failover_driver.h"

#include "models/node/modules.h"

namespace slotlab::replay {
namespace {

constexpr Milliseconds kFailoverTimeout = 5000;  // CLUSTER_MF_TIMEOUT

bool starts_manual_failover(const Activation& activation) {
  return std::ranges::count(activation.rearmed, kManualFailoverTimer) > 0;
}

bool advances_election(const Activation& activation) {
  const bool has_won = !find_own_record(activation.after).replica;
  return has_won || activation.is_step(node::StepKind::election_scheduled) ||
         activation.before.memory.election != activation.after.memory.election;
}

bool could_advance_election(const Activation& activation) {
  node::EnabledSteps steps;
  node::append_enabled_steps(activation.before, *activation.settings, steps);
  return std::ranges::any_of(steps, [](auto& step) {
    return node::step_kind(step.code) == node::StepKind::election_scheduled;
  });
}

}  // namespace

void ManualFailoverDriver::suspend_or_resume(const Activation& activation, const Timing& timing) {
  const bool was_suspended = std::exchange(is_suspended_, false);
  const bool is_ready_for_election =
      activation.before.memory.manual.can_start && find_own_record(activation.before).replica;
  if (!is_ready_for_election || starts_manual_failover(activation)) return;  // nothing to resume
  if (timing.retries_manual_failover) {
    // The model has lost an election, and starts another one within the same failover. A server's
    // failover times out before it may start a second election, so the server needs a new failover.
    deadline_ = timing.input_time + kFailoverTimeout;
    force_failover(activation, timing.event_time, deadline_);
  } else if (advances_election(activation)) {
    if (was_suspended) force_failover(activation, timing.event_time, deadline_);
  } else {  // The model takes an unrelated event, during which the server must not get ahead.
    is_suspended_ = was_suspended || could_advance_election(activation);
    if (is_suspended_ && !was_suspended) suspend(activation, timing);
  }
}

void ManualFailoverDriver::prepare_and_set_clock(const Activation& activation,
                                                 const Timing& timing) {
  suspend_or_resume(activation, timing);
  // If the model retries its election, `input_time` was meant for the failover just started above.
  const WallTime now = timing.retries_manual_failover ? timing.event_time : timing.input_time;
  servers_.set_wall_clock(node_, now);
  if (!starts_manual_failover(activation)) return;
  deadline_ = timing.input_time + kFailoverTimeout;
  const bool is_replica = find_own_record(activation.after).replica;
  if (is_replica) arrange_deadline(activation, timing.event_time, deadline_);
}

// Makes the server's failover time out, by replacing it with one whose deadline is in the past. In
// versions where FORCE requests votes immediately, the clock jumps beyond the deadline instead.
void ManualFailoverDriver::suspend(const Activation& activation, const Timing& timing) {
  if (!activation.has_rule(protocol::Rule::forced_failover_immediate)) {
    const WallTime some_past_time = timing.previous_time - kFailoverTimeout;
    force_failover(activation, timing.event_time, /*deadline=*/some_past_time);
    servers_.set_wall_clock(node_, timing.previous_time);
  } else {
    // A PING sent during the jump would be dated in the future, and so would never time out.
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
