// Keeps a replica's election in step with the model. A server advances its election at every cron
// tick, but the model may take other events first. Until the model continues, the election is
// therefore held with cluster-replica-no-failover. An activation is one event at the model node.
#pragma once

#include "models/node/failover/cluster_state.h"
#include "tools/analysis/replay/bus_proxy.h"
#include "tools/analysis/replay/clock_plan.h"
#include "tools/analysis/replay/comparison.h"

namespace slotlab::replay {

// A server retries an election after four node timeouts, but at least 4 s. The replay advances the
// clock by that minimum, so the server retries only while it has this node timeout.
inline constexpr Milliseconds kNodeTimeoutForRetry = 1000;

inline bool has_requested_votes(const node::NodeState& state) { return state.memory.election.sent; }

// Some versions request votes as soon as they schedule an election. Such a server must not schedule
// it before the step in which the model requests the votes.
inline bool may_skip_delay(const Activation& activation) {
  return activation.has_rule(protocol::Rule::best_replica_skips_delay);
}

class ElectionDriver {
 public:
  ElectionDriver(ActorId node, ServerGroup& servers, BusProxy& bus, Comparator& comparator)
      : node_(node), servers_(servers), bus_(bus), comparator_(comparator) {}

  void hold() {
    servers_.configure(node_, "cluster-replica-no-failover", "yes");
    is_held_ = true;
  }
  void release(const node::NodeState& state) {
    if (!std::exchange(is_held_, false)) return;  // Setting the option would save nodes.conf.
    const bool model_value = find_own_record(state).no_failover;
    servers_.configure(node_, "cluster-replica-no-failover", model_value ? "yes" : "no");
  }

  // Before each activation: lets the server request votes in it if and only if the model does.
  void prepare(const Activation& activation, const Timing& timing) {
    if (timing.retries_election) is_retry_pending_ = true;
    if (!has_requested_votes(activation.after)) {
      if (has_failed_master(activation.after)) hold();
      return;
    }
    // If the model retries on a message instead of a timer, the server must do the same.
    // The caller restores the node timeout after that message.
    if (is_retry_pending_ && activation.kind == Activation::Kind::receive) {
      is_retry_pending_ = false;
      if (!has_caught_up(activation)) servers_.set_node_timeout(node_, kNodeTimeoutForRetry);
    }
    const bool requests_votes_now = !has_requested_votes(activation.before);
    if (requests_votes_now) return release(activation.after);
    hold_or_release(activation.after);
  }

  // The model takes two steps: this one schedules an election, and end_delay() requests the votes.
  void start_delay(const Activation& activation) {
    const bool is_too_early = may_skip_delay(activation) && !has_requested_votes(activation.after);
    if (schedules_election(activation) && !is_too_early) make_server_schedule(activation);
    servers_.tick_until(node_, [&] { return has_caught_up(activation); });
  }

  void end_delay(const Activation& activation, const Timing& timing) {
    if (may_skip_delay(activation) && has_requested_votes(activation.after)) {
      // start_delay() was too early. The delay must still pass, in case it is not skipped.
      servers_.set_wall_clock(node_, timing.previous_time);  // before the delay
      make_server_schedule(activation);
      servers_.set_wall_clock(node_, timing.event_time);  // after it
    }
    servers_.tick_until(node_, [&] { return has_caught_up(activation); });
  }

  // After each activation: holds the election if a tick would advance it, and else releases it.
  void hold_or_release(const node::NodeState& state) {
    const bool would_request = !has_requested_votes(state);
    const bool would_win = state.memory.election.votes >= node::quorum(state);
    if (has_failed_master(state) && (would_request || would_win)) return hold();
    release(state);
  }

 private:
  // Compares roles and epochs. A request for votes shows there, as it raises the current epoch.
  bool has_caught_up(const Activation& activation) {
    const auto difference = comparator_.compare_view(node_, activation.after);
    return !difference;
  }

  void make_server_schedule(const Activation& activation) {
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

  const ActorId node_;
  ServerGroup& servers_;
  BusProxy& bus_;
  Comparator& comparator_;
  bool is_held_ = false;
  bool is_retry_pending_ = false;  // The model has retried a failed election, the server not yet.
};

}  // namespace slotlab::replay
