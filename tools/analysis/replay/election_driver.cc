#include "tools/analysis/replay/election_driver.h"

#include "models/node/failover/cluster_state.h"

namespace slotlab::replay {

// A server retries a failed election after four node timeouts, but at least 4 s. The usual node
// timeout of a replay is ten minutes, and the clock advances by only 4 s. A server therefore
// retries only when the replay sets this node timeout.
constexpr Milliseconds kNodeTimeoutForRetry = 1000;

// The model retries when it gets a message or takes a step. The server's retry is pending until
// allow_retry_on_message() or make_server_schedule(), respectively, sets the timeout above.
void ElectionDriver::before_activation(const Activation& activation, const Timing& timing) {
  if (timing.retries_election) is_retry_pending_ = true;
  if (!has_requested_votes(activation.after)) {  // The server must not request them either.
    if (has_failed_master(activation.after)) hold();
    return;
  }
  if (activation.kind == Activation::Kind::receive) allow_retry_on_message(activation);
  const bool requests_votes_now = !has_requested_votes(activation.before);
  if (requests_votes_now) return release(activation.after);
  hold_only_if_tick_would_advance(activation.after);
}

// Shortens the node timeout for the message on which the model retries; the timeout is restored
// after the activation. In a manual failover, ManualFailoverDriver has just sent CLUSTER FAILOVER
// FORCE. If that has requested the votes, the server has caught up and must not retry again.
void ElectionDriver::allow_retry_on_message(const Activation& activation) {
  const bool is_retry = std::exchange(is_retry_pending_, false);
  if (is_retry && !has_caught_up(activation))
    servers_.set_node_timeout(node_, kNodeTimeoutForRetry);
}

// The model's cron step schedules an election, or advances one, for example by counting its votes.
// In some versions, the best replica skips the delay and requests votes as soon as it schedules an
// election. Unless the model requests them now too, such a server schedules only in end_delay().
void ElectionDriver::run_cron_step(const Activation& activation) {
  const bool may_skip_delay = activation.has_rule(protocol::Rule::best_replica_skips_delay);
  const bool must_wait = may_skip_delay && !has_requested_votes(activation.after);
  if (schedules_election(activation) && !must_wait) make_server_schedule(activation);
  servers_.tick_until(node_, [&] { return has_caught_up(activation); });
}

// The model now requests the votes, unless it no longer may, as when its master has recovered.
void ElectionDriver::end_delay(const Activation& activation, const Timing& timing) {
  const bool may_skip_delay = activation.has_rule(protocol::Rule::best_replica_skips_delay);
  if (may_skip_delay && has_requested_votes(activation.after)) {
    // A server that may skip the delay could not be allowed to schedule its election until now.
    // It may also turn out to wait, so it schedules with the clock at the start of the delay.
    servers_.set_wall_clock(node_, timing.previous_time);
    make_server_schedule(activation);
    servers_.set_wall_clock(node_, timing.event_time);
  }
  servers_.tick_until(node_, [&] { return has_caught_up(activation); });
}

void ElectionDriver::make_server_schedule(const Activation& activation) {
  release(activation.after);
  const bool is_retry = std::exchange(is_retry_pending_, false);
  // In a manual failover, CLUSTER FAILOVER FORCE may already have requested the votes.
  if (has_requested_votes(activation.after) && has_caught_up(activation)) return;
  if (!is_retry) return servers_.tick(node_);
  // A retry needs one tick with a shorter node timeout, in which no peer may time out.
  bus_.send_keepalives(node_, activation.before);
  servers_.set_node_timeout(node_, kNodeTimeoutForRetry);
  servers_.tick(node_);
  servers_.set_node_timeout(node_, kUsualNodeTimeout);
}

// Compares roles and epochs. A request for votes shows there, as it raises the current epoch.
bool ElectionDriver::has_caught_up(const Activation& activation) {
  return comparator_.compare_view(node_, activation.after) == std::nullopt;  // no difference
}

void ElectionDriver::hold_only_if_tick_would_advance(const node::NodeState& state) {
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
