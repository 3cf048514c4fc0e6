// SOURCE: Redis 7.0.15, clusterCron, clusterBlacklistAddNode and markNodeAsFailingIfNeeded.
#include "tools/servers/replay/timer_tracker.h"

#include "models/node/modules.h"

namespace slotlab::replay {
namespace {

using node::StepKind;

// Returns the timer that `step` fires, as if `activation` started it, or nullopt if not tracked.
std::optional<ServerTimer> make_server_timer(const sim::EnabledStep& step,
                                             const Activation& activation) {
  ServerTimer timer{.kind = TimerKind::plain,
                    .duration = static_cast<Milliseconds>(step.delay_min.us / 1000),
                    .started_in = activation.number};
  switch (node::step_kind(step.code)) {
    case StepKind::manual_failover_timeout:
    case StepKind::wait_timeout:
    case StepKind::unpause:
    case StepKind::job_pause_timeout:
      return timer;
    case StepKind::setslot_timeout:  // stays plain if the command arrived earlier and was postponed
      if (cluster::is_call_of(activation.command(), "CLUSTER SETSLOT"))
        timer.kind = TimerKind::setslot_wait;
      return timer;
    case StepKind::membership_timeout:
      if (is_repeated_meet(step.code)) return std::nullopt;
      if (is_blacklist_expiry(step.code)) timer.kind = TimerKind::ban;
      if (node::step_b(step.code) == node::kHandshake) timer.duration = kHandshakeTimeout;
      return timer;
    case StepKind::report_timeout:
      timer.kind = TimerKind::failure_report;
      timer.duration = 2 * kShortNodeTimeout;
      return timer;
    default:
      return std::nullopt;
  }
}

std::map<sim::StepCode, ServerTimer> list_timers_after(const Activation& activation) {
  if (activation.kind == Activation::Kind::crash) return {};
  // The model disables all timers during a MIGRATE, and the unpause timer during a manual
  // failover. On a server they keep running, so list the timers of a state without either.
  node::NodeState unblocked = activation.after;
  unblocked.memory.migration.reset();
  unblocked.memory.manual.replica = protocol::kNoNode;
  node::EnabledSteps enabled;
  node::append_enabled_steps(unblocked, *activation.settings, enabled);
  std::map<sim::StepCode, ServerTimer> timers;
  for (const sim::EnabledStep& step : enabled) {
    if (const auto timer = make_server_timer(step, activation)) timers.emplace(step.code, *timer);
  }
  return timers;
}

// Returns the timers that start from the beginning if they are already running.
std::vector<sim::StepCode> list_restarted_timers(const Activation& activation,
                                                 ElectionRetry retry) {
  std::vector<sim::StepCode> timers = activation.rearmed;  // those that the model restarts
  // A server also renews its ban whenever it forgets a node; the model only on CLUSTER FORGET.
  for (const auto& [id, record] : activation.before.config.nodes) {
    const bool is_forgotten = !record.handshake && !activation.after.config.nodes.contains(id);
    if (is_forgotten)
      timers.push_back(make_step(StepKind::membership_timeout, id, node::kBlacklist));
  }
  // For this retry, the replay sends another CLUSTER FAILOVER.
  if (retry == ElectionRetry::manual) timers.push_back(kManualFailoverTimer);
  return timers;
}

// Whether the server may count its reports about `subject` while the node timeout is short.
bool removes_old_reports(const Activation& activation, ElectionRetry retry, node::NodeId subject) {
  if (activation.before.config.nodes.at(subject).fail) return false;  // it is FAIL already
  // The replay always shortens the timeout for these two steps.
  const bool is_about_subject = node::step_node(activation.step) == subject;
  if (activation.is_step(StepKind::report_timeout)) return is_about_subject;
  if (activation.is_step(StepKind::suspect)) {
    // Some versions count whenever they suspect a node. All count before they flag it FAIL.
    const bool flags_fail = activation.after.config.nodes.at(subject).fail;
    return is_about_subject &&
           (activation.has_rule(protocol::Rule::suspicion_counts_reports) || flags_fail);
  }
  // Gossip about the failure causes a count too, but the timeout is short only for some packets.
  const auto* packet = activation.received_packet();
  const bool is_short =
      retry != ElectionRetry::none || find_cooldown(activation) == Cooldown::elapsed;
  if (packet == nullptr || !is_short) return false;
  return std::ranges::any_of(packet->gossip, [&](const auto& entry) {
    return entry.node == subject && (entry.pfail || entry.fail);
  });
}

bool fires_timer(const Activation& activation, sim::StepCode timer) {
  if (activation.kind == Activation::Kind::step) return timer == activation.step;
  return timer == kManualFailoverTimer && fires_failover_timer(activation);
}

}  // namespace

TimerChanges TimerTracker::follow(const Activation& activation) {
  TimerChanges changes{.retry = follow_election(activation)};
  for (const auto& [code, timer] : running_) {
    if (fires_timer(activation, code)) {
      changes.fired = timer;
    } else if (timer.kind != TimerKind::failure_report ||
               removes_old_reports(activation, changes.retry, node::step_node(code))) {
      changes.surviving.push_back(timer);
    }
  }

  const std::map<sim::StepCode, ServerTimer> after = list_timers_after(activation);
  const std::vector<sim::StepCode> restarted = list_restarted_timers(activation, changes.retry);
  std::erase_if(running_, [&](const auto& entry) {
    const sim::StepCode code = entry.first;
    return fires_timer(activation, code) || contains(restarted, code) || !after.contains(code);
  });
  for (const auto& [code, timer] : after) {
    const bool is_new = running_.try_emplace(code, timer).second;
    if (is_new) changes.started.push_back(timer);
  }
  return changes;
}

ElectionRetry TimerTracker::follow_election(const Activation& activation) {
  if (activation.is_step(StepKind::election_timeout)) has_expired_election_ = true;
  if (activation.kind == Activation::Kind::crash) has_expired_election_ = false;
  if (!has_expired_election_ || !schedules_election(activation)) return ElectionRetry::none;
  has_expired_election_ = false;
  const bool is_manual = activation.before.memory.manual.can_start;
  return is_manual ? ElectionRetry::manual : ElectionRetry::automatic;
}

}  // namespace slotlab::replay
