// SOURCE: Redis 7.0.15, clusterCron, clusterHandleSlaveFailover and clusterUpdateState in
// src/cluster.c.
#include "models/analysis/confirm/timer_driver.h"

#include <algorithm>
#include <utility>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/peer_state.h"
#include "models/protocol/rules.h"
#include "sim/base/text.h"

namespace slotlab::confirm {
namespace {

using node::StepKind;

// Constants of the servers.
constexpr sim::Duration kWritableDelay = sim::seconds(2);
constexpr sim::Duration kMinHandshakeTimeout = sim::seconds(1);
constexpr sim::Duration kMaxRejoinDelay = sim::seconds(5);
constexpr sim::Duration kManualFailoverTimeout = sim::seconds(5);
constexpr sim::Duration kReplicaMigrationDelay = sim::seconds(5);

constexpr sim::Duration kBlacklistTtl = sim::seconds(61);  // measured in whole seconds
constexpr sim::Duration kElectionRetryTime{4 * kNodeTimeout.us};

// With this node timeout, everything before the last tick has expired. No tick may run meanwhile.
constexpr sim::Duration kShortestTimeout = sim::milliseconds(1);
constexpr sim::Duration kLongestTimeout = sim::seconds(86400);
// The node timeout of the tick in which a server suspects a peer.
constexpr sim::Duration kSuspicionTimeout = sim::milliseconds(500);

const node::NodeRecord& find_own_record(const node::NodeState& state) {
  return state.config.nodes.at(state.config.me);
}

// Whether a server could request votes although the model has not taken that step.
bool awaits_election(const node::NodeState& state) {
  const auto master = state.config.nodes.find(find_own_record(state).master);
  return master != state.config.nodes.end() && master->second.fail && !state.memory.election.sent;
}

bool is_packet(const Activation& activation, protocol::PacketType type) {
  const auto* packet = message_as<protocol::Packet>(activation.message);
  return packet != nullptr && packet->header.type == type;
}

// The model's master ends a manual failover when it learns that its replica has timed out.
bool ends_manual_failover(const Activation& activation) {
  return activation.before.memory.manual.replica != protocol::kNoNode &&
         !activation.after.memory.manual.running && activation.kind == Activation::Kind::receive &&
         !find_own_record(activation.after).replica;
}

// Returns the node timeout under which a server handles a packet as the model does: with the
// model's view of whether the vote cooldown has ended, and of whether the sender's FAIL flag may be
// cleared.
std::optional<sim::Duration> find_packet_timeout(const Activation& activation,
                                                 const protocol::Dialect& dialect) {
  const auto* packet = message_as<protocol::Packet>(activation.message);
  if (packet == nullptr) return std::nullopt;
  const node::DurableState& config = activation.before.config;
  const auto sender = config.nodes.find(packet->header.sender);
  if (sender == config.nodes.end()) return std::nullopt;
  if (packet->header.type == protocol::PacketType::auth_request && config.last_vote_epoch > 0 &&
      dialect.has(protocol::Rule::votes_rate_limited)) {
    const bool is_recent =
        node::peer_state(activation.before, sender->second.master).voted_recently;
    return is_recent ? kLongestTimeout : kShortestTimeout;
  }
  if (!sender->second.fail) return std::nullopt;
  return node::peer_state(activation.before, sender->first).fail_undo_elapsed ? kShortestTimeout
                                                                              : kLongestTimeout;
}

sim::Duration find_setslot_timeout(const node::NodeState& state, std::uint8_t timer) {
  return sim::milliseconds(
      std::ranges::find(state.memory.pending, timer, &node::PendingSetslot::timer)->timeout_ms);
}

}  // namespace

void TimerDriver::set_node_timeout(ActorId node, sim::Duration timeout) {
  servers_.configure(node, "cluster-node-timeout", std::to_string(timeout.us / 1000));
}

void TimerDriver::hold_election(ActorId node, const node::NodeState& state, bool hold) {
  if (!std::exchange(overrides_[node].holds_election, hold) && !hold) return;
  const bool disabled = hold || find_own_record(state).no_failover;
  servers_.configure(node, "cluster-replica-no-failover", disabled ? "yes" : "no");
}

// Only the slots that a scenario names exist in the model. A server would find all others
// uncovered, so it may require full coverage only while one of the named slots is uncovered too.
void TimerDriver::apply_coverage(ActorId node, const node::NodeState& state) {
  const node::NodeSettings& settings = model_.settings(node);
  std::uint32_t slots = 0;
  for (protocol::SlotClass c = 0; c < settings.slots.count(); ++c) slots += settings.slots.size(c);
  const bool required = slots == protocol::kSlots
                            ? settings.full_coverage
                            : !node::evaluate_cluster(state, settings).covered;
  if (std::exchange(overrides_[node].requires_coverage, required) == required) return;
  servers_.configure(node, "cluster-require-full-coverage", required ? "yes" : "no");
}

void TimerDriver::warm_up(ActorId node, const node::NodeState& state) {
  overrides_[node] = {};
  apply_coverage(node, state);
  hold_election(node, state, awaits_election(state));
  servers_.advance(node);
  servers_.advance(node, kWritableDelay);
  bus_.open_links(node, state);
  bus_.send_keepalives(node, state);
}

void TimerDriver::prepare(const Activation& activation) {
  if (is_blocked(activation.before)) return;
  const ActorId node = activation.node;
  // The reply to a PING shows whether the master is still paused.
  if (ends_manual_failover(activation) && is_packet(activation, protocol::PacketType::ping)) {
    let_elapse(activation, kManualFailoverTimeout);
  }
  // In the model, PFAIL also represents the missing link for which FAILOVER is refused.
  const node::DurableState& config = activation.before.config;
  const auto master = config.nodes.find(find_own_record(activation.before).master);
  const auto* command = message_as<protocol::Command>(activation.message);
  if (master != config.nodes.end() && master->second.pfail && command != nullptr &&
      format_command_name(command->args) == "CLUSTER FAILOVER" && command->args.size() == 2) {
    bus_.close_outbound(node, model_.actor_of(master->first));
  }
  if (const auto timeout = find_packet_timeout(activation, model_.settings(node).dialect)) {
    servers_.advance(node, sim::milliseconds(5));
    set_node_timeout(node, *timeout);
    overrides_[node].has_packet_timeout = true;
  }
  if (awaits_election(activation.after)) hold_election(node, activation.after, true);
  if (activation.after.memory.election.sent) hold_election(node, activation.after, false);
  apply_coverage(node, activation.after);
}

void TimerDriver::finish(const Activation& activation) {
  if (is_blocked(activation.after)) return;
  const ActorId node = activation.node;
  const node::VolatileState& before = activation.before.memory;
  const node::VolatileState& after = activation.after.memory;
  if (std::exchange(overrides_[node].has_packet_timeout, false))
    set_node_timeout(node, kNodeTimeout);
  // Work that a server defers to its next event loop iterations belongs to this event.
  for (int i = 0; i < 2; ++i) servers_.query(node, {"PING"});
  hold_election(node, activation.after, awaits_election(activation.after));
  if (ends_manual_failover(activation) && !is_packet(activation, protocol::PacketType::ping)) {
    let_elapse(activation, kManualFailoverTimeout);
  }
  // A server redirects a blocked client at its next tick.
  for (const auto& [number, wait] : before.waits) {
    if (wait.slot && !after.waits.contains(number)) servers_.advance(node);
  }
  // The model has no rejoin delay.
  if (!before.state_ok && after.state_ok &&
      comparator_.compare_cluster_state(node, activation.after)) {
    let_elapse(activation, kMaxRejoinDelay);
  }
  bus_.open_links(node, activation.after);
}

// Advances the clock in steps that let neither the node timeout nor, if the model's master stays
// paused, its manual failover expire. `silent` gets no keepalive.
void TimerDriver::advance_safely(const Activation& activation, sim::Duration time,
                                 protocol::NodeId silent) {
  const protocol::NodeId replica = activation.after.memory.manual.replica;
  const bool stays_paused =
      replica != protocol::kNoNode && replica == activation.before.memory.manual.replica;
  const std::uint64_t max_step = stays_paused ? kManualFailoverTimeout.us / 2 : kNodeTimeout.us / 3;
  for (std::uint64_t elapsed = 0; elapsed < time.us; elapsed += max_step) {
    if (stays_paused) bus_.repeat_mfstart(activation.node, replica);
    bus_.send_keepalives(activation.node, activation.before, silent);
    servers_.advance(activation.node, sim::microseconds(std::min(max_step, time.us - elapsed)));
  }
}

// Advances the clock by a little more than `time`, so that a timer has expired at the first tick.
void TimerDriver::let_elapse(const Activation& activation, sim::Duration time) {
  if (time > kLongestTimeout) throw UnsupportedEvent{"the timeout is longer than a day"};
  advance_safely(activation, time + sim::milliseconds(1));
  bus_.send_keepalives(activation.node, activation.before);
  servers_.advance(activation.node);
}

// Waits out a random delay. If the view does not change as expected, the caller's comparison fails.
void TimerDriver::await_view(const Activation& activation) {
  servers_.tick_until(activation.node,
                      [&] { return !comparator_.compare_view(activation.node, activation.after); });
}

void TimerDriver::start_election(const Activation& activation) {
  // The timeout of the previous election has also ended the server's manual failover.
  const node::ManualFailover& manual = activation.before.memory.manual;
  if (std::exchange(overrides_[activation.node].has_retried_election, false) && manual.can_start) {
    servers_.execute(activation.node, {"CLUSTER", "FAILOVER", "FORCE"});
  }
  // A replica that would skip the election delay is held until the model's delay has ended.
  if (!activation.before.memory.election.scheduled &&
      !model_.settings(activation.node).dialect.has(protocol::Rule::best_replica_skips_delay)) {
    hold_election(activation.node, activation.after, false);
    servers_.advance(activation.node);
  }
  await_view(activation);
}

void TimerDriver::tick_with_short_timeout(ActorId node, const node::NodeState& state,
                                          sim::Duration timeout) {
  if (state.memory.election.sent) hold_election(node, state, true);  // it must not restart
  set_node_timeout(node, timeout);
  servers_.advance(node);
  set_node_timeout(node, kNodeTimeout);
}

void TimerDriver::suspect(const Activation& activation) {
  const ActorId node = activation.node;
  const protocol::NodeId peer = node::step_node(activation.step);
  sim::Duration timeout = kSuspicionTimeout;
  if (activation.after.config.nodes.at(peer).fail) {
    // The server counts reports, which are valid for twice the node timeout. They may be older than
    // the previous such suspicion.
    timeout = overrides_[node].quorum_timeout;
    overrides_[node].quorum_timeout = timeout + timeout;
  }
  bus_.reconnect(node, model_.actor_of(peer));  // its PING gets no reply
  advance_safely(activation, timeout, peer);
  bus_.reconnect(node, model_.actor_of(peer));  // the server would close an old link
  bus_.send_keepalives(node, activation.before, peer);
  tick_with_short_timeout(node, activation.before, timeout);
  servers_.advance(node);  // gossip includes a suspect from the next tick on
}

// A server removes the expired reports about a node when it counts them.
void TimerDriver::expire_report(const Activation& activation) {
  const protocol::NodeId subject = node::step_node(activation.step);
  if (!node::peer_state(activation.after, subject).fail_reports.empty()) {
    if (activation.after.config.nodes.at(subject).fail) return;  // reports no longer matter
    throw UnsupportedEvent{"one of several failure reports cannot be expired separately"};
  }
  const std::string id = servers_.to_server_ids(model_.settings().directory[subject].id);
  servers_.advance(activation.node, sim::seconds(1) + kCronPeriod);
  set_node_timeout(activation.node, kShortestTimeout);
  servers_.execute(activation.node, {"CLUSTER", "COUNT-FAILURE-REPORTS", id});
  set_node_timeout(activation.node, kNodeTimeout);
}

void TimerDriver::expire_key(const Activation& activation) {
  const ActorId node = activation.node;
  if (node::step_b(activation.step) == node::kKeyExpires) {
    const auto position = static_cast<std::ptrdiff_t>(node::step_node(activation.step));
    const node::Expiry& expiry = std::next(activation.before.expires.begin(), position)->second;
    return let_elapse(activation, sim::milliseconds(expiry.ttl_ms));
  }
  servers_.execute(node, {"DEBUG", "SET-ACTIVE-EXPIRE", "1"});
  servers_.tick_until(node, [&] { return !comparator_.compare_keys(node, activation.after); });
  servers_.execute(node, {"DEBUG", "SET-ACTIVE-EXPIRE", "0"});
}

// The model's step belongs to the receiver, but the timer to the sender: Valkey sends MEET to a
// peer from which it has had no inbound link for the handshake timeout.
void TimerDriver::repeat_meet(const Activation& activation) {
  const protocol::NodeId sender_id = node::step_node(activation.step);
  const protocol::NodeId receiver_id = activation.before.config.me;
  const ActorId sender = model_.actor_of(sender_id);
  const node::NodeState& state = model_.state(sender);
  if (is_blocked(state)) throw UnsupportedEvent{"a node in MIGRATE cannot send MEET"};
  bus_.close_inbound(sender, receiver_id);
  servers_.advance(sender, kMinHandshakeTimeout);
  bus_.close_inbound(sender, receiver_id);
  bus_.send_keepalives(sender, state, receiver_id);
  tick_with_short_timeout(sender, state, kSuspicionTimeout);
  bus_.forward_meet(sender_id, activation.node);
  bus_.send_keepalives(sender, state);
}

void TimerDriver::fire_membership_timer(const Activation& activation) {
  const std::uint8_t timer = node::step_b(activation.step);
  if (timer == node::kUnknownNode) return repeat_meet(activation);
  let_elapse(activation, timer == node::kBlacklist ? kBlacklistTtl : kNodeTimeout);
}

void TimerDriver::fail_migrate(const Activation& activation) {
  const node::Migration& migration = *activation.before.memory.migration;
  const bool is_refused = activation.is_step(StepKind::migrate_refused);
  if (!is_refused && !activation.is_step(StepKind::migrate_reset)) {
    servers_.advance(activation.node, sim::milliseconds(migration.timeout_ms));
  }
  data_.reset_migrate(activation.node, migration.target);
  if (is_refused)
    data_.reset_migrate(activation.node, migration.target);  // the server retries once
}

void TimerDriver::fire(const Activation& activation) {
  const std::uint8_t argument = node::step_b(activation.step);
  switch (node::step_kind(activation.step)) {
    // The proxies reproduce these steps from their outputs, and prepare() from the state.
    case StepKind::heartbeat:
    case StepKind::ping:
    case StepKind::full_sync:
    case StepKind::load_snapshot:
    case StepKind::detached:
    case StepKind::migrate_connect:
    case StepKind::fail_undo_timeout:
    case StepKind::vote_cooldown:
      return;
    case StepKind::update_cluster_state:
    case StepKind::job_resume:
    case StepKind::trim_slots:
      return servers_.advance(activation.node);
    case StepKind::job_start:  // retried on every tenth tick
      for (int i = 0; i < 10; ++i) servers_.advance(activation.node);
      return;
    case StepKind::suspect:
      return suspect(activation);
    case StepKind::report_timeout:
      return expire_report(activation);
    case StepKind::election_scheduled:
      return start_election(activation);
    case StepKind::election_due:
      return await_view(activation);
    case StepKind::election_timeout:
      overrides_[activation.node].has_retried_election = true;
      return let_elapse(activation, kElectionRetryTime);
    case StepKind::manual_failover_timeout:
      return let_elapse(activation, kManualFailoverTimeout);
    case StepKind::migrate_replica:
      servers_.advance(activation.node);  // notices the orphaned master
      return let_elapse(activation, kReplicaMigrationDelay);
    case StepKind::membership_timeout:
      return fire_membership_timer(activation);
    case StepKind::setslot_timeout:
      return let_elapse(activation, find_setslot_timeout(activation.before, argument));
    case StepKind::wait_timeout:
      return let_elapse(activation,
                        sim::milliseconds(activation.before.memory.waits.at(argument).timeout_ms));
    case StepKind::unpause:
      return let_elapse(activation,
                        sim::milliseconds(activation.before.memory.client_pause->length_ms));
    case StepKind::validity_timeout:
      throw UnsupportedEvent{"a replica's data does not age in a replay"};
    case StepKind::key_expiry:
      return expire_key(activation);
    case StepKind::migrate_refused:
    case StepKind::migrate_connect_timeout:
    case StepKind::migrate_read_timeout:
    case StepKind::migrate_slow_target:
    case StepKind::migrate_reset:
      return fail_migrate(activation);
    case StepKind::job_pause_timeout:
      return let_elapse(activation, model_.settings().write_pause_timeout);
    case StepKind::job_disconnect:
    case StepKind::job_timeout:
      return data_.disconnect_job(activation.node, {node::step_node(activation.step), argument});
  }
}

}  // namespace slotlab::confirm
