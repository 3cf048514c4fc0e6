// Sets a server's clock and options before each input, and restores them afterwards. Keepalives are
// empty packets that the replay sends in the name of the peers, so that these do not time out.
#include "tools/analysis/replay/timer_driver.h"

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "sim/base/assert.h"

namespace slotlab::replay {
namespace {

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

}  // namespace

void TimerDriver::warm_up(const node::NodeState& state, WallTime end) {
  apply_coverage(state);
  set_elections(state, choose_elections(state));
  servers_.configure(node_, kMigrationBarrier, kNoReplicaMigration);
  tick();  // begins the start-up delay
  set_clock(end);
  tick();  // ends it
  bus_.open_links(node_, state);
  bus_.send_keepalives(node_, state);
}

void TimerDriver::prepare(const Activation& activation) {
  SIM_ASSERT(!is_blocked(activation.before));
  const Timing& timing = plan_[activation];
  if (timing.retries_election) awaits_retry_ = true;
  prepare_manual_failover(activation);                      // also sets the clock for the input
  if (timing.now - last_keepalives_ > kUsualTimeout / 4) {  // well before a peer times out
    last_keepalives_ = timing.now;
    bus_.send_keepalives(node_, activation.before);
  }
  // The master must unpause before it replies, or its packet would still have the PAUSED flag.
  if (ends_manual_failover(activation) && sends_packet(activation)) tick();
  // Before Redis 7.2, the FORGET blacklist expires by a cached time, which this PING refreshes.
  if (activation.after.config.nodes.size() > activation.before.config.nodes.size()) {
    servers_.query(node_, {"PING"});
  }
  close_link_to_suspected_master(activation);
  prepare_cooldown(activation);
  prepare_vote_request(activation);
  apply_coverage(activation.after);
}

// A server clears a FAIL flag, or votes again, only after twice the node timeout. This sets the
// node timeout for one packet so that this cooldown has elapsed if and only if it has in the model.
void TimerDriver::prepare_cooldown(const Activation& activation) {
  WallTime arrival = plan_[activation].timer_start;
  if (const std::optional<bool> has_elapsed = has_cooldown_elapsed(activation)) {
    set_timeout_until_finish(*has_elapsed ? kShortTimeout : kLongTimeout);
    // The clock can move back, so the FAIL flag may be dated later than this packet.
    const WallTime cooldown_end = last_failure_ + 2 * kShortTimeout + kMargin;
    const bool can_postpone = arrival >= plan_[activation].now;  // no timer needs it backdated
    if (*has_elapsed && can_postpone && arrival < cooldown_end) {
      arrival = cooldown_end;
      set_clock(arrival);
    }
  }
  if (flags_node_as_failed(activation)) last_failure_ = std::max(last_failure_, arrival);
}

void TimerDriver::prepare_commands(const Activation& activation) {
  SIM_ASSERT(!is_blocked(activation.after));
  set_clock(plan_[activation].timer_start);
  apply_coverage(activation.after);
}

void TimerDriver::finish(const Activation& activation) {
  const Timing& timing = plan_[activation];
  // Work that a server defers to its next event loop iterations belongs to this event.
  for (int i = 0; i < 2; ++i) servers_.query(node_, {"PING"});
  if (std::exchange(must_restore_node_timeout_, false)) {
    set_node_timeout(kUsualTimeout);
  }
  if (must_restore_failover_timeout_) {
    set_manual_failover_timeout(kManualFailoverTime);
  }
  set_clock(timing.now);
  set_elections(activation.after, choose_elections(activation.after));
  run_deferred_ticks(activation);
  // A master that regains the majority stays in cluster state FAIL for a delay, which the model
  // lacks. If the server is still in that state, run a tick after that delay.
  set_clock(timing.end);
  if (timing.end > timing.now && !comparator_.is_cluster_ok(node_)) {
    tick_with_timeout(activation.after, kShortTimeout);
  }
  bus_.open_links(node_, activation.after);
  // The proxies may run further ticks. The timers that these start must be backdated too.
  if (timing.timer_start < timing.now) set_clock(timing.timer_start);
}

// The model does three things at once that a server does only at its next tick.
void TimerDriver::run_deferred_ticks(const Activation& activation) {
  const node::NodeState &before = activation.before, &after = activation.after;
  // A master ends a manual failover. If it also sends a packet, prepare() has run this tick.
  if (ends_manual_failover(activation) && !sends_packet(activation)) tick();
  // A blocked client is redirected.
  for (const auto& [number, wait] : before.memory.waits) {
    if (wait.slot && !after.memory.waits.contains(number)) tick();
  }
  // The source of a Valkey atomic migration resumes writes.
  const bool is_valkey = model_.settings(node_).migrations == node::AtomicMigration::by_source;
  if (is_valkey && node::pauses_writes(before.jobs) && !node::pauses_writes(after.jobs)) tick();
}

void TimerDriver::run_freely(WallTime time) {
  SIM_ASSERT(model_.is_alive(node_) && !is_blocked(model_.state(node_)));
  set_elections(model_.state(node_), Elections::allowed);
  servers_.configure(node_, kMigrationBarrier, "1");  // the default
  tick();                                             // starts the timers
  set_clock(servers_.wall_clock(node_) + time);
  tick();
}

void TimerDriver::tick_with_timeout(const node::NodeState& state, WallTime timeout,
                                    protocol::NodeId silent) {
  // The short timeout must not restart an automatic election. Elections are disabled only during
  // one, because setting the option makes the server save nodes.conf.
  if (state.memory.election.sent && has_failed_master(state))
    set_elections(state, Elections::disabled);
  bus_.send_keepalives(node_, state, silent);
  set_node_timeout(timeout);
  tick();
  set_node_timeout(kUsualTimeout);
}

void TimerDriver::set_node_timeout(WallTime timeout) {
  servers_.configure(node_, "cluster-node-timeout", std::to_string(timeout));
}

// No tick may run between this and finish(), or peers would time out.
void TimerDriver::set_timeout_until_finish(WallTime timeout) {
  set_node_timeout(timeout);
  must_restore_node_timeout_ = true;
}

// Only the slots that a scenario names exist in the model. A server would find all others
// uncovered, so it may require full coverage only while one of the named slots is uncovered too.
void TimerDriver::apply_coverage(const node::NodeState& state) {
  const node::NodeSettings& settings = model_.settings(node_);
  std::uint32_t slots = 0;
  for (protocol::SlotClass c = 0; c < settings.slots.count(); ++c) slots += settings.slots.size(c);
  const bool required = slots == protocol::kSlots
                            ? settings.full_coverage
                            : !node::evaluate_cluster(state, settings).covered;
  if (std::exchange(requires_coverage_, required) == required) return;
  servers_.configure(node_, "cluster-require-full-coverage", required ? "yes" : "no");
}

}  // namespace slotlab::replay
