// SOURCE: Redis 7.0.15, clusterCron, clusterHandleSlaveFailover and clusterUpdateState.
#include "tools/servers/replay/server_timers.h"

#include "models/node/failover/peer_state.h"

namespace slotlab::replay {
namespace {

using node::StepKind;

// An upper bound: a replica waits for up to a second, and for another second per rank. Each other
// replica of its master may add a rank, and on Valkey so may each failed node.
Milliseconds find_election_delay(const node::NodeState& state) {
  Milliseconds delay = 0;
  for (const auto& [id, record] : state.config.nodes) {  // includes the replica itself
    if (record.master == find_own_record(state).master || record.fail) delay += 1000;
  }
  return delay;
}

}  // namespace

bool is_blacklist_expiry(sim::StepCode timer) {
  return timer == make_step(StepKind::membership_timeout, node::step_node(timer), node::kBlacklist);
}

bool is_repeated_meet(sim::StepCode timer) {
  constexpr auto kRepeatMeet = node::kUnknownNode;  // This node is still unknown to the peer.
  return timer == make_step(StepKind::membership_timeout, node::step_node(timer), kRepeatMeet);
}

Milliseconds find_fixed_delay(const Activation& activation) {
  constexpr Milliseconds kElectionRetryTime = 4000, kPauseAfterGrant = 2000;
  const node::NodeState& state = activation.before;
  if (activation.kind == Activation::Kind::restart) return kStartupDelay;
  if (find_cooldown(activation) == Cooldown::elapsed) return kCooldownTime + kMargin;
  if (activation.kind != Activation::Kind::step) return 0;
  switch (node::step_kind(activation.step)) {
    case StepKind::suspect:
      return kShortNodeTimeout + kMargin;
    case StepKind::membership_timeout:
      return is_repeated_meet(activation.step) ? kHandshakeTimeout + kMargin : 0;
    case StepKind::election_due:
      return find_election_delay(state);
    case StepKind::election_timeout:  // It must be late enough for the server to try again.
      return kElectionRetryTime + kMargin;
    case StepKind::job_pause_timeout:
      // When the source of a Valkey atomic migration sends FAILOVER-GRANTED, it extends its pause
      // of writes so that at least this much remains.
      return kPauseAfterGrant;
    case StepKind::key_expiry: {  // the TTL elapses (kKeyExpires), or the key is deleted
      if (node::step_b(activation.step) != node::kKeyExpires) return 0;
      // For this kind of step, step_node() is the key's position in `expires`.
      const auto position = static_cast<std::ptrdiff_t>(node::step_node(activation.step));
      return require_at_most_a_day(std::next(state.expires.begin(), position)->second.ttl_ms) +
             kMargin;
    }
    case StepKind::migrate_connect_timeout:
    case StepKind::migrate_read_timeout:
    case StepKind::migrate_slow_target:
      return static_cast<Milliseconds>(state.memory.migration->timeout_ms);
    default:
      return 0;
  }
}

Milliseconds require_at_most_a_day(std::uint64_t ms) {
  if (ms > kLongNodeTimeout) throw UnsupportedEvent{"the timeout is longer than a day"};
  return static_cast<Milliseconds>(ms);
}

// A1's manual failover times out. The model's master A learns that from a signal: the next packet
// of A1 lacks FORCEACK. A server ignores this signal, so its own timer must fire instead.
bool fires_failover_timer(const Activation& activation) {
  const node::NodeId replica = activation.before.memory.manual.replica;
  const bool has_ended = replica != protocol::kNoNode && !activation.after.memory.manual.running;
  if (activation.kind != Activation::Kind::receive || !has_ended) return false;
  // A message ends a failover by the signal, or by demoting A, which works on a server too.
  const bool is_signal_alone = !find_own_record(activation.after).replica;
  // A server replies to a PING before it is demoted. If a PING does both, only the timer can thus
  // remove the PAUSED flag from the PONG, as the signal does in the model.
  const auto* packet = activation.received_packet();
  const bool is_signal_in_ping = activation.settings->replica_signals_failover_end() &&
                                 packet != nullptr &&
                                 packet->header.type == protocol::PacketType::ping &&
                                 packet->header.sender == replica && !packet->header.force_ack;
  return is_signal_alone || is_signal_in_ping;
}

bool schedules_election(const Activation& activation) {
  return !activation.before.memory.election.scheduled && activation.after.memory.election.scheduled;
}

Cooldown find_cooldown(const Activation& activation) {
  using enum Cooldown;
  const auto* packet = activation.received_packet();
  if (packet == nullptr) return irrelevant;
  const node::DurableState& config = activation.before.config;
  const node::NodeRecord* sender = find_or_null(config.nodes, packet->header.sender);
  if (sender == nullptr) return irrelevant;
  const bool has_ever_voted = config.last_vote_epoch > 0;  // The first vote needs no wait.
  if (packet->header.type == protocol::PacketType::auth_request && has_ever_voted &&
      activation.has_rule(protocol::Rule::votes_rate_limited)) {
    const node::NodeId failed_master = sender->master;  // the limit is per master
    return node::peer_state(activation.before, failed_master).voted_recently ? running : elapsed;
  }
  if (!sender->fail) return irrelevant;  // There is no FAIL flag to clear.
  // A vote clears no flag, and a short node timeout would expire the election that it is for.
  if (packet->header.type == protocol::PacketType::auth_ack) return irrelevant;
  const node::NodeId failed_node = packet->header.sender;
  return node::peer_state(activation.before, failed_node).fail_undo_elapsed ? elapsed : running;
}

}  // namespace slotlab::replay
