// The replay sets a server's clock freely, even backwards. In a Timing, `event_time` is the
// present, and `input_time` is when a failover must seem to start in order to time out as planned.
#include "tools/servers/replay/manual_failover_driver.h"

#include "models/node/modules.h"

namespace slotlab::replay {
namespace {

constexpr Milliseconds kFailoverTimeout = 5000;  // CLUSTER_MF_TIMEOUT
// The model's clusterHandleSlaveFailover(), which schedules an election or continues one.
constexpr node::StepKind kElectionCronStep = node::StepKind::election_scheduled;

bool starts_manual_failover(const Activation& activation) {
  return contains(activation.rearmed, kManualFailoverTimer);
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

// What the model does with a failover in which the replica has caught up with its master.
enum class FailoverProgress : std::uint8_t {
  absent,     // There is no such failover, or the input replaces it.
  retries,    // Its election has timed out, and it starts another one.
  advances,   // It starts, continues or wins its election.
  postpones,  // It could advance, but takes another event first.
  waits,      // It cannot advance, as when it lacks votes.
};

FailoverProgress find_failover_progress(const Activation& activation, const Timing& timing) {
  using enum FailoverProgress;
  const bool has_caught_up =
      activation.before.memory.manual.can_start && find_own_record(activation.before).replica;
  if (!has_caught_up || starts_manual_failover(activation)) return absent;
  if (timing.retry == ElectionRetry::manual) return retries;
  if (advances_election(activation)) return advances;
  return could_advance_election(activation) ? postpones : waits;
}

}  // namespace

void ManualFailoverDriver::steer(const Activation& activation, const Timing& timing) {
  switch (find_failover_progress(activation, timing)) {
    case FailoverProgress::absent:
      is_suspended_ = false;
      break;
    case FailoverProgress::retries:  // A server's failover ends before it may retry, so repeat it.
      deadline_ = timing.input_time + kFailoverTimeout;
      force_failover(activation, timing.event_time, deadline_);
      is_suspended_ = false;
      break;
    case FailoverProgress::advances:
      if (is_suspended_) force_failover(activation, timing.event_time, deadline_);
      is_suspended_ = false;
      break;
    case FailoverProgress::postpones:  // At `previous_time`, no other timer is due.
      if (!is_suspended_) expire_failover(activation, timing.previous_time);
      is_suspended_ = true;
      break;
    case FailoverProgress::waits:
      break;
  }
}

void ManualFailoverDriver::prepare_new_failover(const Activation& activation,
                                                const Timing& timing) {
  if (!starts_manual_failover(activation)) return;
  deadline_ = timing.input_time + kFailoverTimeout;
  const bool is_replica = find_own_record(activation.after).replica;
  if (is_replica) arrange_deadline(activation, timing.event_time, deadline_);
}

// Runs a cron tick in which the server's failover times out.
void ManualFailoverDriver::expire_failover(const Activation& activation, WallTime now) {
  if (activation.has_rule(protocol::Rule::forced_failover_immediate)) {
    // The clock jumps beyond the deadline. A PING sent then would be dated in the future, and would
    // not time out. Random PINGs can stay disabled, because the replay does not need them.
    servers_.query(node_, {"DEBUG", "DISABLE-CLUSTER-RANDOM-PING", "1"});
    servers_.set_wall_clock(node_, deadline_ + kMargin);
  } else {
    // FORCE requests no votes before the tick, so it can replace the failover with an overdue one.
    const WallTime in_the_past = now - kFailoverTimeout;
    force_failover(activation, now, /*deadline=*/in_the_past);
    servers_.set_wall_clock(node_, now);
  }
  servers_.tick(node_);
}

void ManualFailoverDriver::force_failover(const Activation& activation, WallTime now,
                                          WallTime deadline) {
  arrange_deadline(activation, now, deadline);
  const Reply reply = servers_.intervene(node_, {"CLUSTER", "FAILOVER", "FORCE"});
  if (reply.is_error()) servers_.report({node_, reply_field("CLUSTER FAILOVER"), "OK", reply.text});
}

// Makes the next CLUSTER FAILOVER time out at `deadline`. A server that requests votes immediately
// also dates its election by the clock, so it gets the true time if possible:
//   requests votes     has the timeout option   clock            timeout
//   at its next tick   either                   deadline - 5 s   5 s
//   immediately        yes                      now              deadline - now
//   immediately        no                       deadline - 5 s   5 s
void ManualFailoverDriver::arrange_deadline(const Activation& activation, WallTime now,
                                            WallTime deadline) {
  WallTime clock = deadline - kFailoverTimeout;
  if (activation.has_rule(protocol::Rule::forced_failover_immediate)) {
    const bool has_option = try_set_timeout(std::max<Milliseconds>(deadline - now, 1));
    if (has_option) clock = now;
  }
  servers_.set_wall_clock(node_, clock);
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
