// A StepCode names a timer of the model: its kind, the peer that it is about (step_node), and a
// variant (step_b). For example, (membership_timeout, B, kBlacklist) ends the ban on a forgotten B.
// SOURCE: Redis 7.0.15, clusterCron, clusterHandleSlaveFailover and clusterUpdateState.
#include "tools/analysis/replay/server_timers.h"

#include <algorithm>

#include "models/node/failover/peer_state.h"
#include "models/node/modules.h"

namespace slotlab::replay {
namespace {

using node::StepKind;

// The servers' own durations in ms, when their node timeout is kShortTimeout.
constexpr WallTime kHandshakeTimeout = 1000;
constexpr WallTime kCooldownTime = 2 * kShortTimeout;  // until it clears FAIL, or votes again
constexpr WallTime kElectionRetryTime = 4000;
constexpr WallTime kElectionDelayPerRank = 1000;
constexpr WallTime kPauseAfterGrant = 2000;  // Valkey pauses at least this long for a handoff

// Most timers last as long on a server as in the model. Returns nullopt if `step` is not movable.
std::optional<WallTime> find_movable_duration(const sim::EnabledStep& step) {
  const auto model_duration = static_cast<WallTime>(step.delay_min.us / 1000);
  switch (node::step_kind(step.code)) {
    case StepKind::membership_timeout:
      if (node::step_b(step.code) == node::kUnknownNode) return std::nullopt;  // a repeated MEET
      return node::step_b(step.code) == node::kHandshake ? kHandshakeTimeout : model_duration;
    case StepKind::manual_failover_timeout:
    case StepKind::setslot_timeout:
    case StepKind::wait_timeout:
    case StepKind::unpause:
    case StepKind::job_pause_timeout:
      return model_duration;
    case StepKind::report_timeout:  // under kShortTimeout, any report from the past has expired
      return 0;
    default:
      return std::nullopt;
  }
}

// Whether the input is a PING in which the replica of a manual failover signals that the failover
// has ended, by omitting the FORCEACK flag.
bool is_ping_without_force_ack(const Activation& activation) {
  const auto* packet = activation.packet();
  return packet != nullptr && packet->header.type == protocol::PacketType::ping &&
         packet->header.sender == activation.before.memory.manual.replica &&
         !packet->header.force_ack && activation.settings->replica_signals_failover_end();
}

}  // namespace

std::map<sim::StepCode, WallTime> list_movable_timers(const Activation& activation) {
  if (activation.kind == Activation::Kind::crash) return {};
  // The model disables all timers during a MIGRATE, and the unpause timer during a manual
  // failover. On a server they keep running, so list the timers of a state without either.
  node::NodeState unblocked = activation.after;
  unblocked.memory.migration.reset();
  unblocked.memory.manual.replica = protocol::kNoNode;
  node::EnabledSteps enabled;
  node::append_enabled_steps(unblocked, *activation.settings, enabled);
  std::map<sim::StepCode, WallTime> timers;
  for (const sim::EnabledStep& step : enabled) {
    if (const auto duration = find_movable_duration(step)) timers.emplace(step.code, *duration);
  }
  return timers;
}

std::vector<sim::StepCode> list_restarted_timers(const Activation& activation) {
  std::vector<sim::StepCode> timers = activation.rearmed;  // those that the model restarts
  for (const auto& [id, record] : activation.before.config.nodes) {
    const bool is_forgotten = !record.handshake && !activation.after.config.nodes.contains(id);
    if (is_forgotten)
      timers.push_back(make_step(StepKind::membership_timeout, id, node::kBlacklist));
  }
  return timers;
}

WallTime find_fixed_delay(const Activation& activation) {
  const node::NodeState& state = activation.before;
  if (activation.kind == Activation::Kind::restart) return kWritableDelay;
  if (has_cooldown_elapsed(activation).value_or(false)) return kCooldownTime + kMargin;
  if (activation.kind != Activation::Kind::step) return 0;
  switch (node::step_kind(activation.step)) {
    case StepKind::suspect:
      return kShortTimeout + kMargin;
    case StepKind::membership_timeout:  // MEET is sent at most once per handshake timeout
      return node::step_b(activation.step) == node::kUnknownNode ? kHandshakeTimeout + kMargin : 0;
    case StepKind::election_due: {
      // The rank is at most the number of replicas of the master plus (Valkey) of failed masters.
      const node::NodeId master = find_own_record(state).master;
      return kElectionDelayPerRank * std::ranges::count_if(state.config.nodes, [&](auto& entry) {
               return entry.second.master == master || entry.second.fail;
             });
    }
    case StepKind::election_timeout:
      return kElectionRetryTime + kMargin;
    case StepKind::job_pause_timeout:
      return kPauseAfterGrant;
    case StepKind::key_expiry: {  // the TTL elapses (kKeyExpires), or the key is deleted
      if (node::step_b(activation.step) != node::kKeyExpires) return 0;
      // For this kind of step, step_node() is the key's position in `expires`.
      const auto position = static_cast<std::ptrdiff_t>(node::step_node(activation.step));
      return check_duration(std::next(state.expires.begin(), position)->second.ttl_ms) + kMargin;
    }
    case StepKind::migrate_connect_timeout:
    case StepKind::migrate_read_timeout:
    case StepKind::migrate_slow_target:
      return static_cast<WallTime>(state.memory.migration->timeout_ms);
    default:
      return 0;
  }
}

// The blacklist and Valkey's failure reports have a resolution of one second.
WallTime find_expiry_margin(sim::StepCode timer) {
  const StepKind kind = node::step_kind(timer);
  const bool is_ban =
      kind == StepKind::membership_timeout && node::step_b(timer) == node::kBlacklist;
  return is_ban || kind == StepKind::report_timeout ? 1000 + 2 * kShortTimeout + kMargin : kMargin;
}

WallTime check_duration(std::uint64_t ms) {
  if (ms > kLongTimeout) throw UnsupportedEvent{"the timeout is longer than a day"};
  return static_cast<WallTime>(ms);
}

bool ends_manual_failover(const Activation& activation) {
  if (activation.kind != Activation::Kind::receive) return false;
  const bool was_handing_over = activation.before.memory.manual.replica != protocol::kNoNode;
  if (!was_handing_over || activation.after.memory.manual.running) return false;
  // If the master has become a replica, the failover has not timed out, unless the PING says so.
  return !find_own_record(activation.after).replica || is_ping_without_force_ack(activation);
}

bool schedules_election(const Activation& activation) {
  return !activation.before.memory.election.scheduled && activation.after.memory.election.scheduled;
}

std::optional<bool> has_cooldown_elapsed(const Activation& activation) {
  const auto* packet = activation.packet();
  if (packet == nullptr) return std::nullopt;
  const node::DurableState& config = activation.before.config;
  const auto sender = config.nodes.find(packet->header.sender);
  if (sender == config.nodes.end()) return std::nullopt;
  if (packet->header.type == protocol::PacketType::auth_request && config.last_vote_epoch > 0 &&
      activation.has_rule(protocol::Rule::votes_rate_limited)) {
    return !node::peer_state(activation.before, sender->second.master).voted_recently;
  }
  // Only a heartbeat clears the sender's FAIL flag. A vote (auth_ack) must not be handled under
  // kShortTimeout, which would expire the election that the vote is for.
  if (!sender->second.fail || packet->header.type == protocol::PacketType::auth_ack)
    return std::nullopt;
  return node::peer_state(activation.before, sender->first).fail_undo_elapsed;
}

bool counts_reports(const Activation& activation, node::NodeId subject, bool retries_election) {
  if (activation.before.config.nodes.at(subject).fail) return false;  // it is FAIL already
  const bool is_about_subject = node::step_node(activation.step) == subject;
  if (activation.is_step(StepKind::report_timeout)) return is_about_subject;
  if (activation.is_step(StepKind::suspect)) {
    return is_about_subject && (activation.has_rule(protocol::Rule::suspicion_counts_reports) ||
                                activation.after.config.nodes.at(subject).fail);
  }
  const auto* packet = activation.packet();
  // Gossip of a failure also makes it count, but only a short node timeout expires a report.
  const bool has_short_timeout =
      retries_election || has_cooldown_elapsed(activation).value_or(false);
  if (packet == nullptr || !has_short_timeout) return false;
  return std::ranges::any_of(packet->gossip, [&](const auto& entry) {
    return entry.node == subject && (entry.pfail || entry.fail);
  });
}

}  // namespace slotlab::replay
