// Makes a server take a step that its model node takes on a timer, such as "A suspects B". A step's
// code holds its kind, the peer that it is about (step_node), and a variant (step_b).
#include "tools/analysis/replay/timer_driver.h"

namespace slotlab::replay {

using node::StepKind;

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
      return suspect(activation);
    case StepKind::report_timeout:
      return expire_report(activation);
    case StepKind::election_scheduled:
      return start_election_delay(activation);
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
      return data_.disconnect_job(node_, {.initiator = node::step_node(activation.step),
                                          .number = node::step_b(activation.step)});
  }
}

// Makes the server flag a peer PFAIL: it sends a PING that gets no reply, the clock moves, and one
// tick runs with the short node timeout.
void TimerDriver::suspect(const Activation& activation) {
  const protocol::NodeId peer = node::step_node(activation.step);
  set_clock(plan_[activation].before);
  bus_.send_keepalives(node_, activation.before);  // Valkey reconnects slowly without inbound links
  bus_.reconnect(node_, model_.actor_of(peer));    // the new link's PING gets no reply
  bus_.send_keepalives(node_, activation.before);
  set_clock(plan_[activation].now);
  bus_.reconnect(node_, model_.actor_of(peer));  // or the tick would drop the link as stale
  tick_with_timeout(activation.before, kShortTimeout, peer);
  tick();  // gossip includes a suspect from the next tick on
}

// A server removes the expired reports about a node when it counts them.
void TimerDriver::expire_report(const Activation& activation) {
  const protocol::NodeId subject = node::step_node(activation.step);
  set_timeout_until_finish(kShortTimeout);
  servers_.intervene(node_, {"CLUSTER", "COUNT-FAILURE-REPORTS", servers_.id_of(subject)});
}

void TimerDriver::migrate_replica(const Activation& activation) {
  servers_.configure(node_, kMigrationBarrier, "1");  // allows the migration
  set_clock(plan_[activation].now - kLongAgo);
  tick();  // notices the orphaned master
  set_clock(plan_[activation].now);
  tick();  // migrates, as the delay has passed
  servers_.configure(node_, kMigrationBarrier, kNoReplicaMigration);
}

void TimerDriver::fire_membership_timer(const Activation& activation) {
  const std::uint8_t timer = node::step_b(activation.step);
  if (timer == node::kUnknownNode) return repeat_meet(activation);
  if (timer == node::kBlacklist) {
    tick();
    // Since Redis 7.2, forgetting an unknown ID removes the expired blacklist entries. They would
    // otherwise be valid again when the clock is set back.
    servers_.intervene(node_, {"CLUSTER", "FORGET", std::string(40, 'f')});
    return;
  }
  tick_with_timeout(activation.before, kShortTimeout);  // a handshake times out
}

// Valkey sends MEET to a peer from which it has had no inbound link for the handshake timeout.
void TimerDriver::repeat_meet(const Activation& activation) {
  const protocol::NodeId peer = node::step_node(activation.step);
  bus_.send_keepalives(node_, activation.before);
  set_clock(plan_[activation].now - kLongAgo);
  bus_.close_inbound(node_, peer);  // The server dates the loss of the link long ago.
  set_clock(plan_[activation].now);
  bus_.close_inbound(node_, peer);  // This only restarts the node timeout, to avoid PFAIL.
  tick_with_timeout(activation.before, kShortTimeout, peer);
  bus_.expect_meet(node_, model_.actor_of(peer));
  bus_.send_keepalives(node_, activation.before);
}

// The model has two steps: the TTL elapses (kKeyExpires), and active expiry deletes the key.
void TimerDriver::expire_key(const Activation& activation) {
  if (node::step_b(activation.step) == node::kKeyExpires) return tick();
  servers_.execute(node_, {"DEBUG", "SET-ACTIVE-EXPIRE", "1"});
  const auto has_model_keys = [&] { return !comparator_.compare_keys(node_, activation.after); };
  servers_.tick_until(node_, has_model_keys);
  servers_.execute(node_, {"DEBUG", "SET-ACTIVE-EXPIRE", "0"});
}

void TimerDriver::fail_migrate(const Activation& activation) {
  const node::Migration& migration = *activation.before.memory.migration;
  const bool is_refused = activation.is_step(StepKind::migrate_refused);
  if (!is_refused && !activation.is_step(StepKind::migrate_reset)) {  // the others are timeouts
    set_clock(plan_[activation].now);
    servers_.advance(node_, sim::milliseconds(migration.timeout_ms));
  }
  data_.reset_migrate(node_, migration.target);  // resets its connection
  // The server retries a refused connection once.
  if (is_refused) data_.reset_migrate(node_, migration.target);
}

}  // namespace slotlab::replay
