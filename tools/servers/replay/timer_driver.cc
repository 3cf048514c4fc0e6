// The replay sets a server's clock freely. The plan gives three readings for each activation:
//   previous_time  The timer that the activation fires is not yet due.
//   event_time     It is due. This is the present.
//   input_time     Shown while the input arrives. It is in the past ("backdated") if a timer that
//                  the input starts must expire early, and in the future if it must expire late.
// A keepalive is an empty packet in the name of a peer, which restarts the node timeout for it.
#include "tools/servers/replay/timer_driver.h"

#include "models/node/failover/cluster_state.h"
#include "sim/base/assert.h"

namespace slotlab::replay {
namespace {

using node::StepKind;

constexpr Milliseconds kLongAgo = 10000;  // A timer that is backdated this far has expired.

bool flags_node_as_failed(const Activation& activation) {
  const auto& after = activation.after.config.nodes;
  for (const auto& [id, before] : activation.before.config.nodes) {
    if (!before.fail && after.contains(id) && after.at(id).fail) return true;
  }
  return false;
}

}  // namespace

void TimerDriver::pass_startup_delay(const node::NodeState& state, WallTime ready_at) {
  configure_full_coverage(state);
  election_.hold_or_release(state);  // While it is held, no tick can start or win an election.
  allow_replica_migration(false);
  tick();  // begins the start-up delay
  set_clock(ready_at);
  tick();  // ends it
  bus_.open_links(node_, state);
  bus_.send_keepalives(node_, state);
}

void TimerDriver::prepare(const Activation& activation) {
  SIM_ASSERT(!is_blocked(activation.before));
  const Timing timing = plan_[activation];
  manual_failover_.steer(activation, timing);  // suspends, resumes or repeats a running one
  // In this retry, `input_time` was for the failover's timer, which steer() has already restarted.
  const bool is_timer_started = timing.retry == ElectionRetry::manual;
  set_clock(is_timer_started ? timing.event_time : timing.input_time);
  manual_failover_.prepare_new_failover(activation, timing);  // may use an option instead of a date

  if (timing.event_time - last_keepalives_ > kUsualNodeTimeout / 4) {  // well before any timeout
    last_keepalives_ = timing.event_time;
    bus_.send_keepalives(node_, activation.before);
  }
  // The master must unpause before it replies, or its packet would still have the PAUSED flag.
  if (fires_failover_timer(activation) && activation.sends<protocol::Packet>()) tick();
  // A forgotten node can be added only once its ban has expired. Before Redis 7.2, the server tests
  // that against a cached time, which any command refreshes.
  const bool adds_node =
      activation.after.config.nodes.size() > activation.before.config.nodes.size();
  if (adds_node) servers_.query(node_, {"PING"});
  close_link_to_suspected_master(activation);
  prepare_cooldown(activation);
  election_.prepare(activation, timing);  // keeps it from running ahead of the model
  configure_full_coverage(activation.after);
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

// A server clears a FAIL flag, or votes again, only after twice the node timeout. This sets the
// node timeout for one packet so that this cooldown has elapsed if and only if it has in the model.
void TimerDriver::prepare_cooldown(const Activation& activation) {
  const Cooldown cooldown = find_cooldown(activation);
  if (cooldown == Cooldown::running) servers_.set_node_timeout(node_, kLongNodeTimeout);
  if (cooldown == Cooldown::elapsed) servers_.set_node_timeout(node_, kShortNodeTimeout);
  const WallTime time = find_time_after_cooldown(activation);
  if (time > plan_[activation].input_time) set_clock(time);
  if (flags_node_as_failed(activation)) last_fail_flag_time_ = std::max(last_fail_flag_time_, time);
}

// Returns `input_time`, or later if the cooldown needs it. If the server has flagged B as FAIL in
// an input that was dated in the future, the PONG that clears the flag must come after that date.
WallTime TimerDriver::find_time_after_cooldown(const Activation& activation) const {
  const Timing timing = plan_[activation];
  if (find_cooldown(activation) != Cooldown::elapsed) return timing.input_time;
  if (timing.is_backdated()) return timing.input_time;  // The timer that it starts depends on that.
  return std::max(timing.input_time, last_fail_flag_time_ + kCooldownTime + kMargin);
}

void TimerDriver::prepare_after_migrate(const Activation& activation) {
  SIM_ASSERT(!is_blocked(activation.after));
  set_clock(plan_[activation].input_time);
  configure_full_coverage(activation.after);
}

void TimerDriver::finish(const Activation& activation) {
  const Timing timing = plan_[activation];
  // Each PING runs the event loop once: for work that the server has deferred, and its follow-up.
  for (int i = 0; i < 2; ++i) servers_.query(node_, {"PING"});
  servers_.set_node_timeout(node_, kUsualNodeTimeout);
  manual_failover_.restore_timeout();
  set_clock(timing.event_time);
  election_.hold_or_release(activation.after);
  run_deferred_ticks(activation);

  // A master that regains the majority stays in cluster state FAIL for a delay, which the run
  // skips. That delay derives from the node timeout, and its minimum has passed at `rejoin_time`.
  if (timing.rejoin_time) {
    set_clock(*timing.rejoin_time);
    if (!comparator_.is_cluster_ok(node_)) tick_with_short_timeout(activation.after);
  }
  bus_.open_links(node_, activation.after);
  // The server may start the input's timer only in the ticks that collect its output, after this.
  // The clock therefore stays backdated until the next activation sets it.
  if (timing.is_backdated()) set_clock(timing.input_time);
}

// The model does three things at once that a server does only at its next tick.
void TimerDriver::run_deferred_ticks(const Activation& activation) {
  const node::NodeState &before = activation.before, &after = activation.after;
  // A master ends a manual failover. If it also sends a packet, prepare() has run this tick.
  if (fires_failover_timer(activation) && !activation.sends<protocol::Packet>()) tick();
  // A blocked client is redirected.
  for (const auto& [number, wait] : before.memory.waits) {
    if (wait.slot && !after.memory.waits.contains(number)) tick();
  }
  // The source of a Valkey atomic migration resumes writes.
  const bool is_valkey = model_.settings(node_).migrations == node::AtomicMigration::by_source;
  if (is_valkey && node::pauses_writes(before.jobs) && !node::pauses_writes(after.jobs)) tick();
}

void TimerDriver::run_freely(Milliseconds time) {
  SIM_ASSERT(model_.is_alive(node_) && !is_blocked(model_.state(node_)));
  election_.release(model_.state(node_));
  allow_replica_migration(true);
  tick();  // starts the timers
  set_clock(servers_.wall_clock(node_) + time);
  tick();
}

// Runs one tick with a node timeout of 2 ms. No peer other than `silent_peer` times out.
void TimerDriver::tick_with_short_timeout(const node::NodeState& state, node::NodeId silent_peer) {
  const bool awaits_votes = state.memory.election.sent && has_failed_master(state);
  if (awaits_votes) election_.hold();  // or it would start again; the next finish() releases it
  bus_.send_keepalives(node_, state, /*except=*/silent_peer);
  servers_.set_node_timeout(node_, kShortNodeTimeout);
  tick();
  servers_.set_node_timeout(node_, kUsualNodeTimeout);
}

// The default barrier is 1, and no master has 1000 replicas.
void TimerDriver::allow_replica_migration(bool is_allowed) {
  servers_.configure(node_, "cluster-migration-barrier", is_allowed ? "1" : "1000");
}

// Only the slots that a scenario names exist in the model. A server would find all others
// uncovered, so it may require full coverage only while one of the named slots is uncovered too.
void TimerDriver::configure_full_coverage(const node::NodeState& state) {
  const node::NodeSettings& settings = model_.settings(node_);
  std::uint32_t slots = 0;
  for (protocol::SlotClass c = 0; c < settings.slots.count(); ++c) slots += settings.slots.size(c);
  const bool has_uncovered_slot = !node::evaluate_cluster(state, settings).covered;
  const bool required = settings.full_coverage && (slots == protocol::kSlots || has_uncovered_slot);
  if (std::exchange(requires_coverage_, required) == required) return;
  servers_.configure(node_, "cluster-require-full-coverage", required ? "yes" : "no");
}

// A step's code holds its kind, the peer that it is about (step_node), and an argument (step_b).
void TimerDriver::fire(const Activation& activation) {
  switch (node::step_kind(activation.step)) {
    // These take effect when the replay collects the messages of this step, or in a later event.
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
    // The server notices these in its next tick.
    case StepKind::update_cluster_state:
    case StepKind::end_of_save:
    case StepKind::job_resume:  // a job is an atomic slot migration
    case StepKind::manual_failover_timeout:
    case StepKind::setslot_timeout:
    case StepKind::wait_timeout:
    case StepKind::unpause:
    case StepKind::job_pause_timeout:
      return tick();
    case StepKind::job_start:  // retried on every tenth tick
      for (int i = 0; i < 10; ++i) tick();
      return;
    case StepKind::suspect:
      return suspect_peer(activation);
    case StepKind::report_timeout:
      return expire_failure_report(activation);
    case StepKind::election_scheduled:
      return election_.run_cron_step(activation);
    case StepKind::election_due:
      return election_.end_delay(activation, plan_[activation]);
    case StepKind::migrate_replica:
      return migrate_replica(activation);
    case StepKind::membership_timeout:
      if (is_repeated_meet(activation.step)) return repeat_meet(activation);
      if (is_blacklist_expiry(activation.step)) return expire_blacklist_entry();
      return tick_with_short_timeout(activation.before);  // a handshake times out
    case StepKind::validity_timeout:
      throw UnsupportedEvent{"a replica's data does not age in a replay"};
    case StepKind::lag:
    case StepKind::late_work:
      throw UnsupportedEvent{"a replay lets each node save, and pass its rejoin delay, at once"};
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
      return data_.disconnect_job(node_, {.initiator = node::step_node(activation.step),
                                          .number = node::step_b(activation.step)});
  }
}

// Makes the server flag a peer PFAIL. That takes a PING without a reply, and no other packet from
// the peer, for one node timeout.
void TimerDriver::suspect_peer(const Activation& activation) {
  const protocol::NodeId peer = node::step_node(activation.step);
  // 3 ms ago: the server sends the PING, and hears from the peer for the last time.
  set_clock(plan_[activation].previous_time);
  bus_.send_keepalives(node_, activation.before);  // Without them, Valkey reconnects slowly.
  bus_.reconnect(node_, model_.actor_of(peer));    // A new link begins with a PING.
  bus_.send_keepalives(node_, activation.before);  // for the reconnection below
  // Now: the tick would drop that link as too old, so it is renewed. The PING keeps its time.
  set_clock(plan_[activation].event_time);
  bus_.reconnect(node_, model_.actor_of(peer));
  tick_with_short_timeout(activation.before, /*silent_peer=*/peer);
  tick();  // gossip includes a suspect from the next tick on
}

// A server removes the expired reports about a node when it counts them.
void TimerDriver::expire_failure_report(const Activation& activation) {
  const protocol::NodeId subject = node::step_node(activation.step);
  servers_.set_node_timeout(node_, kShortNodeTimeout);  // finish() restores it.
  servers_.intervene(node_, {"CLUSTER", "COUNT-FAILURE-REPORTS", servers_.id_of(subject)});
}

void TimerDriver::migrate_replica(const Activation& activation) {
  allow_replica_migration(true);
  set_clock(plan_[activation].event_time - kLongAgo);
  tick();  // notices the orphaned master
  set_clock(plan_[activation].event_time);
  tick();  // migrates, as the delay has passed
  allow_replica_migration(false);
}

// Since Redis 7.2, forgetting an unknown ID removes the expired blacklist entries. They would
// otherwise be valid again when the clock is set back.
void TimerDriver::expire_blacklist_entry() {
  tick();
  servers_.intervene(node_, {"CLUSTER", "FORGET", std::string(40, 'f')});
}

// Valkey sends MEET to a peer from which it has had no inbound link for the handshake timeout.
void TimerDriver::repeat_meet(const Activation& activation) {
  const protocol::NodeId peer = node::step_node(activation.step);
  bus_.send_keepalives(node_, activation.before);
  set_clock(plan_[activation].event_time - kLongAgo);
  servers_.close(bus_.at(node_, model_.actor_of(peer)).inbound[peer]);  // lost long ago
  set_clock(plan_[activation].event_time);
  bus_.send_keepalive_on_outbound(node_, peer);  // avoids PFAIL without a new inbound link
  tick_with_short_timeout(activation.before, /*silent_peer=*/peer);
  bus_.expect_meet(node_, model_.actor_of(peer));
  bus_.send_keepalives(node_, activation.before);
}

// The model has two steps: the TTL elapses (kKeyExpires), and active expiry deletes the key.
void TimerDriver::expire_key(const Activation& activation) {
  if (node::step_b(activation.step) == node::kKeyExpires) return tick();
  servers_.execute(node_, {"DEBUG", "SET-ACTIVE-EXPIRE", "1"});
  const auto keys_agree = [&] { return !comparator_.compare_keys(node_, activation.after); };
  servers_.tick_until(node_, keys_agree);
  servers_.execute(node_, {"DEBUG", "SET-ACTIVE-EXPIRE", "0"});
}

void TimerDriver::fail_migrate(const Activation& activation) {
  const node::Migration& migration = *activation.before.memory.migration;
  const bool is_refused = activation.is_step(StepKind::migrate_refused);
  if (!is_refused && !activation.is_step(StepKind::migrate_reset)) {  // the others are timeouts
    set_clock(plan_[activation].event_time);
    servers_.advance(node_, sim::milliseconds(migration.timeout_ms));  // the monotonic clock
  }
  data_.reset_migrate(node_, migration.target);  // resets its connection
  // The server retries a refused connection once.
  if (is_refused) data_.reset_migrate(node_, migration.target);
}

}  // namespace slotlab::replay
