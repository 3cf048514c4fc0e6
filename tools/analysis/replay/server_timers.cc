// A StepCode names a timer of the model: its kind, the peer that it is about (step_node), and a
// variant (step_b). For example, (membership_timeout, B, kBlacklist) ends the ban on a forgotten B.
// SOURCE: Redis 7.0.15, clusterCron, clusterHandleSlaveFailover and clusterUpdateState.
#include "tools/analysis/replay/server_timers.h"

#include "models/node/failover/peer_state.h"
#include "models/node/modules.h"

namespace slotlab::replay {
namespace {

using node::StepKind;

// The servers' own durations in ms, when their node timeout is kShortNodeTimeout.
constexpr Milliseconds kHandshakeTimeout = 1000;
constexpr Milliseconds kCooldownTime = 2 * kShortNodeTimeout;  // to clear FAIL, or to vote again
constexpr Milliseconds kReportValidity = 2 * kShortNodeTimeout;
constexpr Milliseconds kElectionRetryTime = 4000;
constexpr Milliseconds kElectionDelayPerRank = 1000;
constexpr Milliseconds kMinMigrationPause = 2000;  // after a Valkey source sends FAILOVER-GRANTED

// Most timers last as long on a server as in the model. Returns nullopt if `step` is not movable.
std::optional<Milliseconds> find_movable_duration(const sim::EnabledStep& step) {
  const auto model_duration = static_cast<Milliseconds>(step.delay_min.us / 1000);
  switch (node::step_kind(step.code)) {
    case StepKind::membership_timeout:
      if (is_repeated_meet(step.code)) return std::nullopt;
      return node::step_b(step.code) == node::kHandshake ? kHandshakeTimeout : model_duration;
    case StepKind::manual_failover_timeout:
    case StepKind::setslot_timeout:
    case StepKind::wait_timeout:
    case StepKind::unpause:
    case StepKind::job_pause_timeout:
      return model_duration;
    case StepKind::report_timeout:
      return 0;  // A failure report lasts two node timeouts, which the replay can make negligible.
    default:
      return std::nullopt;
  }
}

}  // namespace

bool is_blacklist_expiry(sim::StepCode timer) {
  return timer == make_step(StepKind::membership_timeout, node::step_node(timer), node::kBlacklist);
}

bool is_repeated_meet(sim::StepCode timer) {
  constexpr auto kRepeatMeet = node::kUnknownNode;  // This node is still unknown to the peer.
  return node::step_kind(timer) == StepKind::membership_timeout &&
         node::step_b(timer) == kRepeatMeet;
}

std::map<sim::StepCode, Milliseconds> list_movable_timers(const Activation& activation) {
  if (activation.kind == Activation::Kind::crash) return {};
  // The model disables all timers during a MIGRATE, and the unpause timer during a manual
  // failover. On a server they keep running, so list the timers of a state without either.
  node::NodeState unblocked = activation.after;
  unblocked.memory.migration.reset();
  unblocked.memory.manual.replica = protocol::kNoNode;
  node::EnabledSteps enabled;
  node::append_enabled_steps(unblocked, *activation.settings, enabled);
  std::map<sim::StepCode, Milliseconds> timers;
  for (const sim::EnabledStep& step : enabled) {
    if (const auto duration = find_movable_duration(step)) timers.emplace(step.code, *duration);
  }
  return timers;
}

std::vector<sim::StepCode> list_restarted_timers(const Activation& activation) {
  std::vector<sim::StepCode> timers = activation.rearmed;  // those that the model restarts
  // A server also renews its ban whenever it forgets a node; the model only on CLUSTER FORGET.
  for (const auto& [id, record] : activation.before.config.nodes) {
    const bool is_forgotten = !record.handshake && !activation.after.config.nodes.contains(id);
    if (is_forgotten)
      timers.push_back(make_step(StepKind::membership_timeout, id, node::kBlacklist));
  }
  return timers;
}

Milliseconds find_fixed_delay(const Activation& activation) {
  const node::NodeState& state = activation.before;
  if (activation.kind == Activation::Kind::restart) return kStartupDelay;
  if (find_cooldown(activation) == Cooldown::elapsed) return kCooldownTime + kMargin;
  if (activation.kind != Activation::Kind::step) return 0;
  switch (node::step_kind(activation.step)) {
    case StepKind::suspect:
      return kShortNodeTimeout + kMargin;
    case StepKind::membership_timeout:
      return is_repeated_meet(activation.step) ? kHandshakeTimeout + kMargin : 0;
    case StepKind::election_due: {
      // Each other replica of the master may add a rank, and on Valkey so may each failed node. The
      // replica also counts itself, which covers the base delay of up to one second.
      const auto ranks = std::ranges::count_if(state.config.nodes, [&](const auto& entry) {
        return entry.second.master == find_own_record(state).master || entry.second.fail;
      });
      return ranks * kElectionDelayPerRank;
    }
    case StepKind::election_timeout:  // It must be late enough for the server to try again.
      return kElectionRetryTime + kMargin;
    case StepKind::job_pause_timeout:
      // The write pause of an atomic migration is movable, but it has a fixed part too: when the
      // source grants the failover, it extends the pause so that at least this much remains.
      return kMinMigrationPause;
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

// The blacklist and Valkey's failure reports store whole seconds. A report must also be older than
// its validity. Those 4 ms do no harm to the blacklist.
Milliseconds find_time_to_notice_expiry(sim::StepCode timer) {
  constexpr Milliseconds kSecond = 1000;
  const bool is_report = node::step_kind(timer) == StepKind::report_timeout;
  return is_report || is_blacklist_expiry(timer) ? kSecond + kReportValidity + kMargin : kMargin;
}

Milliseconds require_at_most_a_day(std::uint64_t ms) {
  if (ms > kLongNodeTimeout) throw UnsupportedEvent{"the timeout is longer than a day"};
  return static_cast<Milliseconds>(ms);
}

// A replica's manual failover times out. The model's master learns that from the replica's next
// packet, which lacks FORCEACK. A server ignores this signal, so its own timer must fire instead.
bool ends_manual_failover(const Activation& activation) {
  if (activation.kind != Activation::Kind::receive) return false;
  const node::NodeId replica = activation.before.memory.manual.replica;
  const bool has_ended = replica != protocol::kNoNode && !activation.after.memory.manual.running;
  if (!has_ended) return false;
  const bool is_still_master = !find_own_record(activation.after).replica;
  if (is_still_master) return true;  // Only the signal or a demotion can have ended the failover.
  // A demotion ends a server's failover too, so the timer need not fire. The exception is a PING
  // that both signals and demotes. The model's PONG then lacks the PAUSED flag. A server replies
  // before it is demoted, so its PONG lacks that flag only if its timer has fired first.
  const auto* packet = activation.received_packet();
  if (packet == nullptr || packet->header.type != protocol::PacketType::ping) return false;
  const bool is_signal = packet->header.sender == replica && !packet->header.force_ack;
  return is_signal && activation.settings->replica_signals_failover_end();
}

bool schedules_election(const Activation& activation) {
  return !activation.before.memory.election.scheduled && activation.after.memory.election.scheduled;
}

Cooldown find_cooldown(const Activation& activation) {
  using enum Cooldown;
  const auto* packet = activation.received_packet();
  if (packet == nullptr) return irrelevant;
  const node::DurableState& config = activation.before.config;
  const auto sender = config.nodes.find(packet->header.sender);
  if (sender == config.nodes.end()) return irrelevant;
  const bool has_ever_voted = config.last_vote_epoch > 0;  // The first vote needs no wait.
  if (packet->header.type == protocol::PacketType::auth_request && has_ever_voted &&
      activation.has_rule(protocol::Rule::votes_rate_limited)) {
    const node::NodeId failed_master = sender->second.master;  // the limit is per master
    return node::peer_state(activation.before, failed_master).voted_recently ? running : elapsed;
  }
  if (!sender->second.fail) return irrelevant;  // There is no FAIL flag to clear.
  // A vote clears no flag, and a short node timeout would expire the election that it is for.
  if (packet->header.type == protocol::PacketType::auth_ack) return irrelevant;
  return node::peer_state(activation.before, sender->first).fail_undo_elapsed ? elapsed : running;
}

bool counts_failure_reports(const Activation& activation, node::NodeId subject) {
  if (activation.before.config.nodes.at(subject).fail) return false;  // it is FAIL already
  const bool is_about_subject = node::step_node(activation.step) == subject;
  if (activation.is_step(StepKind::report_timeout)) return is_about_subject;
  if (activation.is_step(StepKind::suspect)) {
    // Some versions count whenever they suspect a node. All count before they flag it FAIL.
    const bool flags_fail = activation.after.config.nodes.at(subject).fail;
    return is_about_subject &&
           (activation.has_rule(protocol::Rule::suspicion_counts_reports) || flags_fail);
  }
  const auto* packet = activation.received_packet();  // Gossip about the failure causes a count.
  if (packet == nullptr) return false;
  return std::ranges::any_of(packet->gossip, [&](const auto& entry) {
    return entry.node == subject && (entry.pfail || entry.fail);
  });
}

}  // namespace slotlab::replay
