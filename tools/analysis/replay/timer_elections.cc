// Keeps a replica's election in step with the model. A server continues its election at every tick,
// but the model may take other events first. Until the model continues, the server must be stopped:
//   automatic failover  Elections are disabled with cluster-replica-no-failover.
//   manual failover     It ignores that option, so it is suspended: the driver lets it time out,
//                       and later starts it again with CLUSTER FAILOVER FORCE.
#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/modules.h"
#include "tools/analysis/replay/timer_driver.h"

namespace slotlab::replay {
namespace {

using node::StepKind;

// The longest node timeout under which a server retries its election after the minimum of 4 s.
constexpr WallTime kRetryTimeout = 1000;

bool has_requested_votes(const node::NodeState& state) { return state.memory.election.sent; }

bool continues_election(const Activation& activation) {
  const bool has_won = !find_own_record(activation.after).replica;
  return has_won || activation.is_step(StepKind::election_scheduled) ||
         activation.before.memory.election != activation.after.memory.election;
}

bool is_enabled(StepKind kind, const node::NodeState& state, const node::NodeSettings& settings) {
  node::EnabledSteps steps;
  node::append_enabled_steps(state, settings, steps);
  return std::ranges::any_of(steps, [&](auto& step) { return node::step_kind(step.code) == kind; });
}

}  // namespace

bool TimerDriver::has_failed_master(const node::NodeState& state) {
  const auto master = state.config.nodes.find(find_own_record(state).master);
  return master != state.config.nodes.end() && master->second.fail;
}

// Elections must be disabled if the server's next tick would request votes or win.
TimerDriver::Elections TimerDriver::choose_elections(const node::NodeState& state) {
  if (!has_failed_master(state)) return Elections::allowed;
  const bool lacks_votes = state.memory.election.votes < node::quorum(state);
  return has_requested_votes(state) && lacks_votes ? Elections::allowed : Elections::disabled;
}

void TimerDriver::set_elections(const node::NodeState& state, Elections elections) {
  if (elections_ == Elections::allowed && elections == Elections::allowed) return;
  elections_ = elections;
  const bool disabled = elections == Elections::disabled || find_own_record(state).no_failover;
  servers_.configure(node_, "cluster-replica-no-failover", disabled ? "yes" : "no");
}

// Lets the server request votes in this activation if and only if the model does.
void TimerDriver::prepare_vote_request(const Activation& activation) {
  const node::NodeState& after = activation.after;
  if (!has_requested_votes(after)) {
    if (has_failed_master(after)) set_elections(after, Elections::disabled);
    return;
  }
  if (activation.kind == Activation::Kind::receive && awaits_retry_) {
    // The packet must make the server retry its election, unless it has already done so.
    awaits_retry_ = false;
    if (!has_model_view(activation)) set_timeout_until_finish(kRetryTimeout);
  }
  const bool requests_now = !has_requested_votes(activation.before);
  set_elections(after, requests_now ? Elections::allowed : choose_elections(after));
}

void TimerDriver::start_election_delay(const Activation& activation) {
  // A server that may skip the delay would request votes too early, so it waits for the model.
  const bool must_wait = activation.has_rule(protocol::Rule::best_replica_skips_delay) &&
                         !has_requested_votes(activation.after);
  if (schedules_election(activation) && !must_wait) schedule_election(activation);
  servers_.tick_until(node_, [&] { return has_model_view(activation); });
}

void TimerDriver::end_election_delay(const Activation& activation) {
  // If the server may skip the delay, start_election_delay() has left the scheduling until now.
  if (activation.has_rule(protocol::Rule::best_replica_skips_delay) &&
      has_requested_votes(activation.after)) {
    set_clock(plan_[activation].before);
    schedule_election(activation);
    set_clock(plan_[activation].now);
  }
  servers_.tick_until(node_, [&] { return has_model_view(activation); });
}

void TimerDriver::schedule_election(const Activation& activation) {
  set_elections(activation.after, Elections::allowed);
  const bool is_retry = std::exchange(awaits_retry_, false);
  // force_failover() may already have started the election.
  if (has_requested_votes(activation.after) && has_model_view(activation)) return;
  if (is_retry) return tick_with_timeout(activation.before, kRetryTimeout);
  tick();
}

bool TimerDriver::has_model_view(const Activation& activation) {
  return !comparator_.compare_view(node_, activation.after).has_value();
}

// Starts, resumes or suspends the server's manual failover, and sets the clock for the input.
void TimerDriver::prepare_manual_failover(const Activation& activation) {
  const Timing& timing = plan_[activation];
  const node::NodeState& before = activation.before;
  const bool starts_failover = std::ranges::count(activation.rearmed, kManualFailoverTimer) > 0;
  const bool has_failover = before.memory.manual.can_start && find_own_record(before).replica;
  if (starts_failover || !has_failover) {
    is_failover_suspended_ = false;
  } else if (continues_election(activation)) {
    // A retry also needs a new failover, because the first one times out before the retry is due.
    if (timing.retries_election) manual_failover_start_ = timing.timer_start;
    const bool must_restart = is_failover_suspended_ || timing.retries_election;
    if (must_restart) force_failover(activation, manual_failover_start_);
    is_failover_suspended_ = false;
  } else if (is_enabled(StepKind::election_scheduled, before, *activation.settings)) {
    suspend_manual_failover(activation);  // the model could continue, but takes another event
  }
  // In a retry, `timer_start` is the time of the FORCE command above, and not that of the input.
  const bool is_retry = timing.retries_election && before.memory.manual.can_start;
  set_clock(is_retry ? timing.now : timing.timer_start);
  if (!starts_failover) return;
  manual_failover_start_ = timing.timer_start;
  if (find_own_record(activation.after).replica)
    set_failover_deadline(activation, timing.timer_start);
}

void TimerDriver::suspend_manual_failover(const Activation& activation) {
  if (std::exchange(is_failover_suspended_, true)) return;
  if (activation.has_rule(protocol::Rule::forced_failover_immediate)) {
    // FORCE would request votes at once, so move the clock past the deadline for one tick. That
    // tick must not send a PING, because one that is dated in the future could not time out.
    servers_.query(node_, {"DEBUG", "DISABLE-CLUSTER-RANDOM-PING", "1"});
    set_clock(manual_failover_start_ + kManualFailoverTime + kMargin);
  } else {
    // Replace the failover with one that has already timed out.
    force_failover(activation, plan_[activation].before - kLongAgo);
    set_clock(plan_[activation].before);
  }
  tick();
}

// Starts a manual failover that may request votes at once, and that times out 5 s after `start`.
void TimerDriver::force_failover(const Activation& activation, WallTime start) {
  set_failover_deadline(activation, start);
  const Reply reply = servers_.intervene(node_, {"CLUSTER", "FAILOVER", "FORCE"});
  if (!reply.is_error()) return;
  servers_.report({node_, "reply to CLUSTER FAILOVER", "OK", reply.text});
}

// Makes the next CLUSTER FAILOVER time out 5 s after `start`, normally by setting the clock to
// `start`. On a server that requests votes at once, that would also move the deadline of the
// election, so there the clock stays and cluster-manual-failover-timeout is changed instead.
void TimerDriver::set_failover_deadline(const Activation& activation, WallTime start) {
  const WallTime now = plan_[activation].now;
  if (activation.has_rule(protocol::Rule::forced_failover_immediate)) {
    const WallTime remaining = std::max<WallTime>(start + kManualFailoverTime - now, 1);
    if (set_manual_failover_timeout(remaining)) return set_clock(now);
  }
  set_clock(start);
}

// Returns false if the server lacks the option, as when a probe tries Valkey's rule on Redis.
bool TimerDriver::set_manual_failover_timeout(WallTime timeout) {
  must_restore_failover_timeout_ = timeout != kManualFailoverTime;
  const std::string value = std::to_string(timeout);
  return !servers_.query(node_, {"CONFIG", "SET", "cluster-manual-failover-timeout", value})
              .is_error();
}

// The model refuses a plain CLUSTER FAILOVER if the master is PFAIL. A server refuses it if it has
// no link to the master, so this closes that link.
void TimerDriver::close_link_to_suspected_master(const Activation& activation) {
  const Args command = activation.command();
  if (!cluster::is_call_of(command, "CLUSTER FAILOVER") || command.size() > 2) return;
  const auto& nodes = activation.before.config.nodes;
  const protocol::NodeId master = find_own_record(activation.before).master;
  if (!nodes.contains(master) || !nodes.at(master).pfail) return;
  bus_.close_outbound(node_, model_.actor_of(master));
}

}  // namespace slotlab::replay
