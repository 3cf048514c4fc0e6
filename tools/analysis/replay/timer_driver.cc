// Start at prepare(), fire() and finish(). timer_driver.h defines "activation", "tick" and "hold".
// A server's wall clock moves only when it is set, and servers_.advance() runs one tick.
// plan_[activation] has four clock readings: the activation begins at `before`, its timer is due at
// `now`, and it ends at `end`. Its input is delivered at `start`, which may be in the past or the
// future, so that the timers which the input starts expire exactly when the model fires them.
// kShortTimeout (2 ms) is a node timeout that expires at once; kLongTimeout (a day) never does.
// Keepalives are packets that Slotlab sends to a server so that its peers do not time out.
// SOURCE: Redis 7.0.15, clusterCron, clusterHandleSlaveFailover and clusterUpdateState in
// src/cluster.c.
#include "tools/analysis/replay/timer_driver.h"

#include <algorithm>
#include <utility>

#include "models/node/failover/cluster_state.h"
#include "models/node/modules.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::replay {
namespace {

using node::StepKind;

constexpr WallTime kDefaultTimeout{kNodeTimeout.us / 1000};
// An election is retried after four node timeouts, but at least 4 s. This is the longest node
// timeout that gives that minimum. Valkey also derives its election delay from the node timeout.
constexpr WallTime kRetryTimeout = 1000;
// Longer than the server's fixed timers: manual failover, replica migration and handshake.
constexpr WallTime kLongAgo = 10000;
constexpr WallTime kManualFailoverTime = 5000;  // the servers' default manual failover timeout

const node::NodeRecord& find_own_record(const node::NodeState& state) {
  return state.config.nodes.at(state.config.me);
}

bool has_failed_master(const node::NodeState& state) {
  const auto master = state.config.nodes.find(find_own_record(state).master);
  return master != state.config.nodes.end() && master->second.fail;
}

// Whether a server could request votes, or win, although the model has not taken that step.
bool awaits_election(const node::NodeState& state) {
  const node::Election& election = state.memory.election;
  return has_failed_master(state) && (!election.sent || election.votes >= node::quorum(state));
}

bool starts_manual_failover(const Activation& activation) {
  return std::ranges::count(activation.rearmed, kManualFailoverTimer) > 0;
}

bool flags_node_as_failed(const Activation& activation) {
  const auto& after = activation.after.config.nodes;
  for (const auto& [id, before] : activation.before.config.nodes) {
    if (!before.fail && after.contains(id) && after.at(id).fail) return true;
  }
  return false;
}

bool sends_packet(const Activation& activation) {
  return std::ranges::any_of(activation.outputs, [](const sim::Output& output) {
    return message_as<protocol::Packet>(output.message) != nullptr;
  });
}

bool is_enabled(StepKind kind, const node::NodeState& state, const node::NodeSettings& settings) {
  node::EnabledSteps steps;
  node::append_enabled_steps(state, settings, steps);
  return std::ranges::any_of(steps, [&](auto& step) { return node::step_kind(step.code) == kind; });
}

}  // namespace

void TimerDriver::set_node_timeout(ActorId node, WallTime timeout) {
  servers_.configure(node, "cluster-node-timeout", std::to_string(timeout));
}

// Sets the node timeout until finish(). No tick may run before then, or peers would time out.
void TimerDriver::set_packet_timeout(ActorId node, WallTime timeout) {
  set_node_timeout(node, timeout);
  overrides_[node].has_packet_timeout = true;
}

void TimerDriver::hold_election(ActorId node, const node::NodeState& state, bool hold) {
  const bool was_held = std::exchange(overrides_[node].holds_election, hold);
  if (!was_held && !hold) return;
  const bool disabled = hold || find_own_record(state).no_failover;
  servers_.configure(node, "cluster-replica-no-failover", disabled ? "yes" : "no");
}

void TimerDriver::hold_replica_migration(ActorId node, bool hold) {
  servers_.configure(node, "cluster-migration-barrier", hold ? "1000" : "1");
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

void TimerDriver::warm_up(ActorId node, const node::NodeState& state, WallTime end) {
  overrides_[node] = {};
  apply_coverage(node, state);
  hold_election(node, state, awaits_election(state));
  hold_replica_migration(node, true);
  servers_.advance(node);
  servers_.set_wall_clock(node, end);
  servers_.advance(node);
  bus_.open_links(node, state);
  bus_.send_keepalives(node, state);
}

// Makes the next CLUSTER FAILOVER time out 5 s after `start`, normally by setting the clock to
// `start`. On a server that requests votes at once, that would also move the deadline of the
// election, so there the clock stays and cluster-manual-failover-timeout is changed instead.
void TimerDriver::set_failover_deadline(const Activation& activation, WallTime start) {
  const ActorId node = activation.node;
  const WallTime now = plan_[activation].now;
  if (activation.settings->dialect.has(protocol::Rule::forced_failover_immediate)) {
    const WallTime remaining = std::max<WallTime>(start + kManualFailoverTime - now, 1);
    if (set_manual_failover_timeout(node, remaining)) return servers_.set_wall_clock(node, now);
  }
  servers_.set_wall_clock(node, start);
}

// Returns false if the server lacks the option, as when a probe tries Valkey's rule on Redis.
bool TimerDriver::set_manual_failover_timeout(ActorId node, WallTime timeout) {
  overrides_[node].has_manual_failover_timeout = timeout != kManualFailoverTime;
  const std::string value = std::to_string(timeout);
  return !servers_.query(node, {"CONFIG", "SET", "cluster-manual-failover-timeout", value})
              .is_error();
}

// Starts a manual failover that may hold an election at once, and that times out 5 s after `start`.
void TimerDriver::force_failover(const Activation& activation, WallTime start) {
  set_failover_deadline(activation, start);
  const Reply reply = servers_.intervene(activation.node, {"CLUSTER", "FAILOVER", "FORCE"});
  if (!reply.is_error()) return;
  servers_.report({activation.node, "reply to CLUSTER FAILOVER", "OK", reply.text});
}

// Ends the server's manual failover by replacing it with one that has already timed out.
void TimerDriver::abort_manual_failover(const Activation& activation) {
  const ActorId node = activation.node;
  const WallTime before = plan_[activation].before;
  if (!activation.settings->dialect.has(protocol::Rule::forced_failover_immediate)) {
    force_failover(activation, before - kLongAgo);
    servers_.set_wall_clock(node, before);
    return servers_.advance(node);
  }
  // On this server, FORCE would request votes at once. So run one tick after the deadline instead,
  // and set the clock back. Random PINGs are disabled, because one that is dated in the future
  // could not time out.
  servers_.query(node, {"DEBUG", "DISABLE-CLUSTER-RANDOM-PING", "1"});
  servers_.set_wall_clock(node, overrides_[node].manual_failover_start + kManualFailoverTime + 1);
  servers_.advance(node);
  servers_.set_wall_clock(node, before);
}

// Starts the server's manual failover again if the driver has suspended it, or if the election is
// retried, because the wait for a retry is longer than one manual failover lasts.
void TimerDriver::resume_manual_failover(const Activation& activation) {
  const Timing& timing = plan_[activation];
  Overrides& overrides = overrides_[activation.node];
  if (timing.retries_election) overrides.manual_failover_start = timing.start;
  const bool was_suspended = std::exchange(overrides.suspends_manual_failover, false);
  if (was_suspended || timing.retries_election) {
    force_failover(activation, overrides.manual_failover_start);
  }
}

// In a manual failover, any tick would continue the election, and no option prevents that. The
// driver therefore suspends the server's manual failover until the model continues the election.
void TimerDriver::prepare_election(const Activation& activation) {
  const Timing& timing = plan_[activation];
  const node::NodeState& before = activation.before;
  Overrides& overrides = overrides_[activation.node];
  const bool continues_election = activation.is_step(StepKind::election_scheduled) ||
                                  before.memory.election != activation.after.memory.election ||
                                  !find_own_record(activation.after).replica;  // it has won
  if (timing.retries_election) overrides.awaits_retry = true;
  const bool has_manual_election =
      before.memory.manual.can_start && find_own_record(before).replica;
  if (!has_manual_election || starts_manual_failover(activation)) {
    overrides.suspends_manual_failover = false;  // there is none, or the input replaces it
  } else if (continues_election) {
    resume_manual_failover(activation);
  } else if (!overrides.suspends_manual_failover &&
             is_enabled(StepKind::election_scheduled, before, *activation.settings)) {
    overrides.suspends_manual_failover = true;
    abort_manual_failover(activation);
  }
  if (starts_manual_failover(activation)) overrides.manual_failover_start = timing.start;
}

// The model refuses a plain CLUSTER FAILOVER if the master is PFAIL. A server refuses it if it has
// no link to the master, so this closes that link.
void TimerDriver::close_link_to_suspected_master(const Activation& activation) {
  const node::DurableState& config = activation.before.config;
  const auto master = config.nodes.find(find_own_record(activation.before).master);
  const auto* command = message_as<protocol::Command>(activation.message);
  if (master == config.nodes.end() || !master->second.pfail || command == nullptr) return;
  const bool is_plain_failover =
      format_command_name(command->args) == "CLUSTER FAILOVER" && command->args.size() == 2;
  if (is_plain_failover) bus_.close_outbound(activation.node, model_.actor_of(master->first));
}

// A server clears a FAIL flag, or votes again, only after twice the node timeout. This sets the
// node timeout for one packet so that this wait has elapsed if and only if it has in the model.
void TimerDriver::prepare_packet_timer(const Activation& activation) {
  const ActorId node = activation.node;
  const Timing& timing = plan_[activation];
  Overrides& overrides = overrides_[node];
  WallTime start = timing.start;
  if (const std::optional<bool> has_elapsed = has_packet_timer_elapsed(activation)) {
    set_packet_timeout(node, *has_elapsed ? kShortTimeout : kLongTimeout);
    // The clock can move back, so the FAIL flag may be dated later than this packet.
    const WallTime undo_time = overrides.last_failure + 2 * kShortTimeout + 1;
    const bool is_backdated = timing.start < timing.now;  // for another timer, so it must stay
    if (*has_elapsed && start < undo_time && !is_backdated) {
      start = undo_time;
      servers_.set_wall_clock(node, start);
    }
  }
  if (flags_node_as_failed(activation))
    overrides.last_failure = std::max(overrides.last_failure, start);
}

// Lets the server request votes in this activation if the model does, and holds it back otherwise.
void TimerDriver::prepare_vote_request(const Activation& activation) {
  const ActorId node = activation.node;
  const bool has_requested_votes = activation.after.memory.election.sent;
  if (activation.kind == Activation::Kind::receive && has_requested_votes &&
      overrides_[node].awaits_retry) {
    // The packet must make the server retry its election, unless it has already done so.
    overrides_[node].awaits_retry = false;
    if (!has_model_view(activation)) set_packet_timeout(node, kRetryTimeout);
  }
  if (!awaits_election(activation.after) && !has_requested_votes) return;
  // Late votes can make a majority before the request, which must still be sent.
  const bool requests_now = has_requested_votes && !activation.before.memory.election.sent;
  hold_election(node, activation.after, awaits_election(activation.after) && !requests_now);
}

void TimerDriver::prepare(const Activation& activation) {
  SIM_ASSERT(!is_blocked(activation.before));
  const ActorId node = activation.node;
  const Timing& timing = plan_[activation];
  Overrides& overrides = overrides_[node];
  prepare_election(activation);
  // To retry a manual election, prepare_election() has already sent FAILOVER FORCE at `start`.
  const bool starts_by_force = timing.retries_election && activation.before.memory.manual.can_start;
  servers_.set_wall_clock(node, starts_by_force ? timing.now : timing.start);
  if (starts_manual_failover(activation) && find_own_record(activation.after).replica) {
    set_failover_deadline(activation, timing.start);
  }
  if (timing.now - overrides.last_keepalives > kDefaultTimeout / 4) {
    overrides.last_keepalives = timing.now;
    bus_.send_keepalives(node, activation.before);
  }
  // A master's packets have a flag that shows whether it is paused. If it sends one, a tick must
  // end the manual failover before the input arrives. Otherwise, finish() runs that tick.
  if (ends_manual_failover(activation) && sends_packet(activation)) {
    servers_.advance(node);
  }
  // Before Redis 7.2, the FORGET blacklist expires by a cached time, which this PING refreshes.
  if (activation.after.config.nodes.size() > activation.before.config.nodes.size()) {
    servers_.query(node, {"PING"});
  }
  close_link_to_suspected_master(activation);
  prepare_packet_timer(activation);
  prepare_vote_request(activation);
  apply_coverage(node, activation.after);
}

void TimerDriver::prepare_commands(const Activation& activation) {
  SIM_ASSERT(!is_blocked(activation.after));
  servers_.set_wall_clock(activation.node, plan_[activation].start);
  apply_coverage(activation.node, activation.after);
}

void TimerDriver::finish(const Activation& activation) {
  const ActorId node = activation.node;
  const Timing& timing = plan_[activation];
  const node::VolatileState& after = activation.after.memory;
  // Work that a server defers to its next event loop iterations belongs to this event.
  for (int i = 0; i < 2; ++i) servers_.query(node, {"PING"});
  if (std::exchange(overrides_[node].has_packet_timeout, false)) {
    set_node_timeout(node, kDefaultTimeout);
  }
  if (overrides_[node].has_manual_failover_timeout) {
    set_manual_failover_timeout(node, kManualFailoverTime);
  }
  servers_.set_wall_clock(node, timing.now);
  hold_election(node, activation.after, awaits_election(activation.after));
  if (ends_manual_failover(activation) && !sends_packet(activation)) {
    servers_.advance(node);
  }
  // A server redirects a blocked client at its next tick.
  for (const auto& [number, wait] : activation.before.memory.waits) {
    if (wait.slot && !after.waits.contains(number)) servers_.advance(node);
  }
  // A Valkey source that has handed slots over checks their owner at its next tick.
  if (model_.settings(node).migrations == node::AtomicMigration::by_source &&
      node::pauses_writes(activation.before.jobs) && !node::pauses_writes(activation.after.jobs)) {
    servers_.advance(node);
  }
  // A master that regains the majority stays in cluster state FAIL for a delay, which the model
  // lacks. If the states still differ, run a tick after that delay.
  servers_.set_wall_clock(node, timing.end);
  if (timing.end > timing.now && comparator_.compare_cluster_state(node, activation.after)) {
    tick_with_timeout(node, activation.after, kShortTimeout);
  }
  bus_.open_links(node, activation.after);
  // The proxies may run further ticks. Timers that these start must also be dated `timing.start`.
  if (timing.start < timing.now) servers_.set_wall_clock(node, timing.start);
}

bool TimerDriver::has_model_view(const Activation& activation) {
  return !comparator_.compare_view(activation.node, activation.after).has_value();
}

// Runs ticks until the server's view equals the model's. If it never does, the caller reports it.
void TimerDriver::await_view(const Activation& activation) {
  servers_.tick_until(activation.node, [&] { return has_model_view(activation); });
}

void TimerDriver::schedule_election(const Activation& activation) {
  const ActorId node = activation.node;
  hold_election(node, activation.after, false);
  const bool is_retry = std::exchange(overrides_[node].awaits_retry, false);
  // force_failover() may already have started the election.
  if (activation.after.memory.election.sent && has_model_view(activation)) return;
  if (is_retry) return tick_with_timeout(node, activation.before, kRetryTimeout);
  servers_.advance(node);
}

void TimerDriver::end_election_delay(const Activation& activation) {
  // A replica that may skip the election delay has been held until now.
  if (activation.settings->dialect.has(protocol::Rule::best_replica_skips_delay) &&
      activation.after.memory.election.sent) {
    servers_.set_wall_clock(activation.node, plan_[activation].before);
    schedule_election(activation);
    servers_.set_wall_clock(activation.node, plan_[activation].now);
  }
  await_view(activation);
}

// Runs one tick with the node timeout `timeout`. No peer other than `silent` times out.
void TimerDriver::tick_with_timeout(ActorId node, const node::NodeState& state, WallTime timeout,
                                    protocol::NodeId silent) {
  // The short timeout must not restart an automatic election. Elections are held only if one is in
  // progress, because setting the option makes the server save nodes.conf.
  if (state.memory.election.sent && has_failed_master(state)) hold_election(node, state, true);
  bus_.send_keepalives(node, state, silent);
  set_node_timeout(node, timeout);
  servers_.advance(node);
  set_node_timeout(node, kDefaultTimeout);
}

// Makes the server flag a peer PFAIL: it sends a PING that gets no reply, the clock moves, and one
// tick runs with the short node timeout.
void TimerDriver::suspect(const Activation& activation) {
  const ActorId node = activation.node;
  const protocol::NodeId peer = node::step_node(activation.step);
  servers_.set_wall_clock(node, plan_[activation].before);
  bus_.send_keepalives(node, activation.before);  // Valkey reconnects slowly without inbound links
  bus_.reconnect(node, model_.actor_of(peer));    // the new link's PING gets no reply
  bus_.send_keepalives(node, activation.before);
  servers_.set_wall_clock(node, plan_[activation].now);
  bus_.reconnect(node, model_.actor_of(peer));  // the server would close an old link
  tick_with_timeout(node, activation.before, kShortTimeout, peer);
  servers_.advance(node);  // gossip includes a suspect from the next tick on
}

// A server removes the expired reports about a node when it counts them.
void TimerDriver::expire_report(const Activation& activation) {
  const protocol::NodeId subject = node::step_node(activation.step);
  const std::string id = servers_.to_server_ids(model_.settings().directory[subject].id);
  set_packet_timeout(activation.node, kShortTimeout);
  servers_.intervene(activation.node, {"CLUSTER", "COUNT-FAILURE-REPORTS", id});
}

// The model has two steps: the TTL elapses (kKeyExpires), and active expiry deletes the key.
void TimerDriver::expire_key(const Activation& activation) {
  const ActorId node = activation.node;
  if (node::step_b(activation.step) == node::kKeyExpires) return servers_.advance(node);
  servers_.execute(node, {"DEBUG", "SET-ACTIVE-EXPIRE", "1"});
  servers_.tick_until(node, [&] { return !comparator_.compare_keys(node, activation.after); });
  servers_.execute(node, {"DEBUG", "SET-ACTIVE-EXPIRE", "0"});
}

void TimerDriver::migrate_replica(const Activation& activation) {
  const ActorId node = activation.node;
  hold_replica_migration(node, false);
  servers_.set_wall_clock(node, plan_[activation].now - kLongAgo);
  servers_.advance(node);  // notices the orphaned master
  servers_.set_wall_clock(node, plan_[activation].now);
  servers_.advance(node);
  hold_replica_migration(node, true);
}

// Valkey sends MEET to a peer from which it has had no inbound link for the handshake timeout.
void TimerDriver::repeat_meet(const Activation& activation) {
  const ActorId node = activation.node;
  const protocol::NodeId peer = node::step_node(activation.step);
  bus_.send_keepalives(node, activation.before);
  servers_.set_wall_clock(node, plan_[activation].now - kLongAgo);
  bus_.close_inbound(node, peer);  // The server dates the loss of the link long ago.
  servers_.set_wall_clock(node, plan_[activation].now);
  bus_.close_inbound(node, peer);  // This only restarts the node timeout, to avoid PFAIL.
  tick_with_timeout(node, activation.before, kShortTimeout, peer);
  bus_.expect_meet(node, model_.actor_of(peer));
  bus_.send_keepalives(node, activation.before);
}

void TimerDriver::fire_membership_timer(const Activation& activation) {
  const std::uint8_t timer = node::step_b(activation.step);
  if (timer == node::kUnknownNode) return repeat_meet(activation);
  if (timer == node::kBlacklist) {
    servers_.advance(activation.node);
    // Since Redis 7.2, forgetting an unknown ID removes the expired blacklist entries. They would
    // otherwise be valid again when the clock is set back.
    servers_.intervene(activation.node, {"CLUSTER", "FORGET", std::string(40, 'f')});
    return;
  }
  tick_with_timeout(activation.node, activation.before, kShortTimeout);  // a handshake times out
}

void TimerDriver::fail_migrate(const Activation& activation) {
  const node::Migration& migration = *activation.before.memory.migration;
  const bool is_refused = activation.is_step(StepKind::migrate_refused);
  if (!is_refused && !activation.is_step(StepKind::migrate_reset)) {
    servers_.set_wall_clock(activation.node, plan_[activation].now);
    servers_.advance(activation.node, sim::milliseconds(migration.timeout_ms));
  }
  data_.reset_migrate(activation.node, migration.target);
  // The server retries a refused connection once.
  if (is_refused) data_.reset_migrate(activation.node, migration.target);
}

void TimerDriver::run_freely(ActorId node, WallTime time) {
  SIM_ASSERT(model_.is_alive(node) && !is_blocked(model_.state(node)));
  hold_election(node, model_.state(node), false);
  hold_replica_migration(node, false);
  servers_.advance(node);  // starts the timers
  servers_.set_wall_clock(node, servers_.wall_clock(node) + time);
  servers_.advance(node);
}

void TimerDriver::fire(const Activation& activation) {
  switch (node::step_kind(activation.step)) {
    // These need no tick here: the proxies reproduce their messages, and prepare() their timeouts.
    case StepKind::heartbeat:
    case StepKind::ping:
    case StepKind::full_sync:
    case StepKind::load_snapshot:
    case StepKind::detached:
    case StepKind::migrate_connect:
    case StepKind::fail_undo_timeout:
    case StepKind::vote_cooldown:
    case StepKind::election_timeout:
      return;
    // These need only a tick at the planned time.
    case StepKind::update_cluster_state:
    case StepKind::job_resume:
    case StepKind::manual_failover_timeout:
    case StepKind::setslot_timeout:
    case StepKind::wait_timeout:
    case StepKind::unpause:
    case StepKind::job_pause_timeout:
      return servers_.advance(activation.node);
    case StepKind::job_start:  // retried on every tenth tick
      for (int i = 0; i < 10; ++i) servers_.advance(activation.node);
      return;
    case StepKind::suspect:
      return suspect(activation);
    case StepKind::report_timeout:
      return expire_report(activation);
    case StepKind::election_scheduled: {
      // A server that may skip the election delay stays held until the model requests votes.
      const bool stays_held =
          activation.settings->dialect.has(protocol::Rule::best_replica_skips_delay) &&
          !activation.after.memory.election.sent;
      if (schedules_election(activation) && !stays_held) schedule_election(activation);
      return await_view(activation);
    }
    case StepKind::election_due:
      return end_election_delay(activation);
    case StepKind::migrate_replica:
      return migrate_replica(activation);
    case StepKind::membership_timeout:
      return fire_membership_timer(activation);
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
    case StepKind::job_disconnect:
    case StepKind::job_timeout:
      return data_.disconnect_job(
          activation.node, {node::step_node(activation.step), node::step_b(activation.step)});
  }
}

}  // namespace slotlab::replay
