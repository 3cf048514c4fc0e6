#include "tools/analysis/replay/election_driver.h"

#include "models/node/failover/cluster_state.h"

namespace slotlab::replay {

// A server retries a failed election after four node timeouts, but at least 4 s. The usual node
// timeout of a replay is ten minutes, and the clock advances by only 4 s. A server therefore
// retries only when the replay sets this node timeout.
constexpr Milliseconds kNodeTimeoutForRetry = 1000;

void ElectionDriver::prepare(const Activation& activation, const Timing& timing) {
  if (timing.retries_election) is_retry_pending_ = true;
  if (!has_requested_votes(activation.after)) {
    if (has_failed_master(activation.after)) hold();
    return;
  }
  // Most retries happen in a timer step, which calls make_server_schedule(). If a message makes the
  // model retry, the server must be able to retry while it handles that message.
  if (is_retry_pending_ && activation.kind == Activation::Kind::receive) {
    is_retry_pending_ = false;
    if (!has_caught_up(activation)) servers_.set_node_timeout(node_, kNodeTimeoutForRetry);
  }
  const bool requests_votes_now = !has_requested_votes(activation.before);
  if (requests_votes_now) return release(activation.after);
  hold_if_tick_would_advance(activation.after);
}

// In some versions, the best replica skips the delay, and requests votes as soon as it schedules an
// election. Such a server must not schedule it before the model requests the votes. That is now in
// a manual failover, which has no delay, and otherwise in end_delay().
void ElectionDriver::start_delay(const Activation& activation) {
  const bool may_skip_delay = activation.has_rule(protocol::Rule::best_replica_skips_delay);
  const bool must_wait = may_skip_delay && !has_requested_votes(activation.after);
  if (schedules_election(activation) && !must_wait) make_server_schedule(activation);
  servers_.tick_until(node_, [&] { return has_caught_up(activation); });
}

void ElectionDriver::end_delay(const Activation& activation, const Timing& timing) {
  const bool may_skip_delay = activation.has_rule(protocol::Rule::best_replica_skips_delay);
  if (may_skip_delay && has_requested_votes(activation.after)) {
    // start_delay() has scheduled nothing. In case this is not the best replica, the clock goes
    // back to the start of the delay for the scheduling, and then forward to its end.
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
  bus_.send_keepalives(node_, activation.before);  // so that no peer times out
  servers_.set_node_timeout(node_, kNodeTimeoutForRetry);
  servers_.tick(node_);
  servers_.set_node_timeout(node_, kUsualNodeTimeout);
}

// Compares roles and epochs. A request for votes shows there, as it raises the current epoch.
bool ElectionDriver::has_caught_up(const Activation& activation) {
  const auto difference = comparator_.compare_view(node_, activation.after);
  return !difference;
}

void ElectionDriver::hold_if_tick_would_advance(const node::NodeState& state) {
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
