// The server schedules its election at one of three points:
//   on a message     if the model requests votes on that message, as in a manual failover
//   in a cron step   in which the model schedules it, which is the usual case
//   after the delay  of the model, if the server might skip that delay and request votes too early
#include "tools/servers/replay/election_driver.h"

#include "models/node/failover/cluster_state.h"

namespace slotlab::replay {

// A server retries a failed election after four node timeouts, but at least 4 s. The usual node
// timeout of a replay is ten minutes, and the clock advances by only 4 s. A server therefore
// retries only when the replay sets this node timeout.
constexpr Milliseconds kNodeTimeoutForRetry = 1000;

void ElectionDriver::prepare(const Activation& activation, const Timing& timing) {
  if (timing.retry != ElectionRetry::none) is_retry_pending_ = true;
  if (!has_requested_votes(activation.after)) {  // The server must not request them either.
    if (has_failed_master(activation.after)) hold();
    return;
  }
  if (is_retry_pending_ && activation.kind == Activation::Kind::receive) {
    is_retry_pending_ = false;
    // This applies to the message only, as TimerDriver resets the timeout after every input.
    if (!is_request_sent(activation)) servers_.set_node_timeout(node_, kNodeTimeoutForRetry);
  }
  const bool requests_votes_now = !has_requested_votes(activation.before);
  if (requests_votes_now) return release(activation.after);
  hold_or_release(activation.after);
}

void ElectionDriver::run_cron_step(const Activation& activation) {
  const bool might_request_early = activation.has_rule(protocol::Rule::best_replica_skips_delay) &&
                                   !has_requested_votes(activation.after);
  if (schedules_election(activation) && !might_request_early) schedule_in_tick(activation);
  servers_.tick_until(node_, [&] { return has_caught_up(activation); });
}

// The model now requests the votes, unless it no longer may, as when its master has recovered.
void ElectionDriver::end_delay(const Activation& activation, const Timing& timing) {
  const bool is_unscheduled = activation.has_rule(protocol::Rule::best_replica_skips_delay);
  if (is_unscheduled && has_requested_votes(activation.after)) {
    // The server may wait after all, so it schedules with the clock at the start of the delay.
    servers_.set_wall_clock(node_, timing.previous_time);
    schedule_in_tick(activation);
    servers_.set_wall_clock(node_, timing.event_time);
  }
  servers_.tick_until(node_, [&] { return has_caught_up(activation); });
}

void ElectionDriver::schedule_in_tick(const Activation& activation) {
  release(activation.after);
  const bool is_retry = std::exchange(is_retry_pending_, false);
  if (is_request_sent(activation)) return;
  if (!is_retry) return servers_.tick(node_);
  bus_.send_keepalives(node_, activation.before);  // so that no peer times out in the tick
  servers_.set_node_timeout(node_, kNodeTimeoutForRetry);
  servers_.tick(node_);
  servers_.set_node_timeout(node_, kUsualNodeTimeout);
}

// Whether the server has already sent the model's request for votes. That happens if the replay has
// just resumed its manual failover with CLUSTER FAILOVER FORCE.
bool ElectionDriver::is_request_sent(const Activation& activation) {
  return has_requested_votes(activation.after) && has_caught_up(activation);
}

// Compares roles and epochs. A request for votes shows there, as it raises the current epoch.
bool ElectionDriver::has_caught_up(const Activation& activation) {
  return comparator_.compare_view(node_, activation.after) == std::nullopt;  // no difference
}

void ElectionDriver::hold_or_release(const node::NodeState& state) {
  const bool would_request = !has_requested_votes(state);
  const bool would_win = state.memory.election.votes >= node::quorum(state);
  if (has_failed_master(state) && (would_request || would_win)) return hold();
  release(state);
}

void ElectionDriver::hold() {
  servers_.configure(node_, "cluster-replica-no-failover", "yes");
  is_held_ = true;
}

void ElectionDriver::release(const node::NodeState& state) {
  if (!std::exchange(is_held_, false)) return;  // Setting the option would save nodes.conf.
  const bool model_value = find_own_record(state).no_failover;
  servers_.configure(node_, "cluster-replica-no-failover", model_value ? "yes" : "no");
}

}  // namespace slotlab::replay
