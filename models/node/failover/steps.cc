#include "models/node/failover/steps.h"

#include <fmt/format.h>

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/detection.h"
#include "models/node/failover/election.h"
#include "models/node/failover/manual.h"
#include "models/node/failover/membership.h"
#include "models/node/failover/peer_state.h"
#include "models/node/failover/replica_migration.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication.h"
#include "models/protocol/rules.h"

namespace slotlab::node {

namespace {

using sim::Duration;
using sim::EnabledStep;
using sim::Guard;
using sim::milliseconds;

constexpr Duration kCron = milliseconds(100);  // clusterCron period
constexpr Duration kMaxElectionDelayUnit = milliseconds(500);

Duration times(Duration duration, std::uint64_t n) { return Duration{duration.us * n}; }

// Returns the time for which votes are accepted once an election is due.
Duration auth_timeout(const NodeSettings& settings) {
  return std::max(times(settings.node_timeout, 2), milliseconds(2000));
}

Duration handshake_timeout(const NodeSettings& settings) {
  return std::max(settings.node_timeout, milliseconds(1000));
}

// Returns the time for which a master stays in FAIL after being in a minority.
Duration rejoin_delay(const NodeSettings& settings) {
  return std::clamp(settings.node_timeout, milliseconds(500), milliseconds(5000));
}

EnabledStep timer(sim::StepCode code, Duration min_delay, Duration max_delay) {
  return {.code = code, .delay_min = min_delay, .delay_max = max_delay};
}
EnabledStep timer(sim::StepCode code, Duration delay) { return timer(code, delay, delay + kCron); }

// Valkey 9 tries to reconnect only ten times per node timeout, and has no link in between. It thus
// pings a crashed peer only at the first attempt after half a node timeout of silence.
// SOURCE: valkey#2154, clusterNodeCronHandleReconnect.
EnabledStep make_crash_suspicion(EnabledStep step, const NodeState& state,
                                 const NodeSettings& settings) {
  step.guard = Guard::dead;
  if (!settings.dialect.descends_from(Release::valkey_9)) return step;
  const std::uint64_t later_us =
      settings.node_timeout.us / 2 - compute_ping_period(state, settings).us;
  step.delay_min.us += later_us;
  step.delay_max.us += later_us + settings.node_timeout.us / 10;
  return step;
}

void enable_suspicions(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (!settings.failure_detection) return;
  // The next PING expires after one node timeout.
  const Duration min_delay = settings.node_timeout;
  EnabledStep silent =
      timer(/*code=*/0, min_delay, min_delay + compute_ping_period(state, settings) + kCron);
  // A node that is blocked in MIGRATE answers no PING.
  silent.guard = settings.timed_guards ? Guard::silent : Guard::unreachable;
  const EnabledStep crashed = make_crash_suspicion(silent, state, settings);
  EnabledStep slow = timer(/*code=*/0, min_delay, times(settings.node_timeout, 10));
  slow.guard = Guard::reachable;
  slow.fair = false;
  slow.budget = kSuspicionBudget;
  const sim::ActorId own = settings.directory[state.config.me].actor;
  const auto enable = [&](const EnabledStep& kind, NodeId node, std::uint32_t cause) {
    EnabledStep& step = out.emplace_back(kind);
    step.code = make_step(StepKind::suspect, node, cause);
    step.peer = settings.directory[node].actor;
  };
  for (const auto& [node, record] : state.config.nodes) {
    const bool is_own = settings.directory[node].actor == own;
    if (is_own || record.handshake || record.no_addr || is_failing(record)) continue;
    // SOURCE: Redis 7.0.15, clusterCron, which pings mf_slave instead of checking its timeout.
    if (node == state.memory.manual.replica) continue;
    enable(silent, node, kUnreachable);
    if (settings.timed_guards) enable(crashed, node, kCrashed);
    enable(slow, node, kReachable);
  }
}

void enable_fail_undo_timeouts(const NodeState& state, const NodeSettings& settings,
                               EnabledSteps& out) {
  for (const auto& [node, record] : state.config.nodes) {
    if (!record.fail || peer_state(state, node).fail_undo_elapsed) continue;
    EnabledStep enabled =
        timer(make_step(StepKind::fail_undo_timeout, node), times(settings.node_timeout, 2));
    if (!settings.timed_guards) {
      // The flag is read only when a master with slots replies, so without clocks the step can wait
      // until that master is reachable.
      if (record.replica || !owns_slots(state, node)) continue;
      enabled.guard = Guard::reachable;
      enabled.peer = settings.directory[node].actor;
    }
    out.push_back(enabled);
  }
}

// A merged heartbeat lists all failures, so a reachable reporter renews or withdraws its report
// with the next one. Without clocks, only reports from unreachable nodes therefore expire.
void enable_report_timeouts(const NodeState& state, const NodeSettings& settings,
                            EnabledSteps& out) {
  if (!settings.failure_detection) return;
  for (const auto& [node, memory] : state.memory.peers) {
    for (const NodeId reporter : memory.fail_reports) {
      const auto b = static_cast<std::uint32_t>(reporter);
      EnabledStep enabled =
          timer(make_step(StepKind::report_timeout, node, b), times(settings.node_timeout, 2));
      if (!settings.timed_guards && settings.heartbeats == Heartbeats::merged) {
        enabled.guard = Guard::unreachable;
        enabled.peer = settings.directory[reporter].actor;
      }
      out.push_back(enabled);
    }
  }
}

// True if the 100 ms cron timer would advance an election or a manual failover.
bool cron_has_work(const NodeState& state, const NodeSettings& settings) {
  const ManualFailover& manual = state.memory.manual;
  const Election& election = state.memory.election;
  const bool replica = state.config.nodes.at(state.config.me).replica;
  if (replica && manual.running && !manual.can_start && manual.offset_known &&
      has_reached_paused_offset(state)) {
    return true;
  }
  if (!can_run_election(state, settings)) return false;
  if (!election.scheduled) return !election.due;
  return election.due && (!election.sent || election.votes >= quorum(state));
}

void enable_election(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (!cron_has_work(state, settings)) return;
  EnabledStep enabled = timer(make_step(StepKind::election_scheduled), Duration{}, kCron);
  if (!state.memory.election.scheduled && !settings.timed_guards) enabled.budget = kElectionBudget;
  out.push_back(enabled);
}

void enable_election_due(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  const Election& election = state.memory.election;
  if (!election.scheduled || election.due) return;
  const bool by_timeout = settings.dialect.has(Rule::short_election_delay);
  const Duration unit =
      by_timeout ? std::min(Duration{settings.node_timeout.us / 30}, kMaxElectionDelayUnit)
                 : kMaxElectionDelayUnit;
  const bool half_steps = settings.dialect.has(Rule::failed_masters_ranked);
  const Duration wait = unit + times(unit, (half_steps ? 1u : 2u) * election.rank);
  const bool immediate = is_best_replica(state, settings);
  const Duration max_wait = Duration{wait.us + unit.us - milliseconds(1).us};
  out.push_back(timer(make_step(StepKind::election_due), immediate ? Duration{} : wait,
                      (immediate ? Duration{} : max_wait) + kCron));
}

void enable_election_timeout(const NodeState& state, const NodeSettings& settings,
                             EnabledSteps& out) {
  if (!state.memory.election.due) return;
  const std::uint32_t b = state.memory.election.scheduled ? kElectionTimeout : kElectionRetry;
  out.push_back(timer(make_step(StepKind::election_timeout, 0u, b), auth_timeout(settings)));
}

void enable_manual_failover_timeout(const NodeState& state, const NodeSettings& settings,
                                    EnabledSteps& out) {
  const ManualFailover& manual = state.memory.manual;
  if (!manual.running) return;
  EnabledStep enabled = timer(make_step(StepKind::manual_failover_timeout), sim::seconds(5));
  const auto replica = state.config.nodes.find(manual.replica);
  const bool was_reset = replica != state.config.nodes.end() && replica->second.no_addr;
  if (settings.replica_signals_failover_end() && manual.replica != kNoNode && !was_reset) {
    // The replica started first, so it times out first and signals that while it is reachable.
    enabled.guard = Guard::unreachable;
    enabled.peer = settings.directory[manual.replica].actor;
  }
  out.push_back(enabled);
}

void enable_vote_cooldowns(const NodeState& state, const NodeSettings& settings,
                           EnabledSteps& out) {
  for (const auto& [node, memory] : state.memory.peers) {
    if (!memory.voted_recently) continue;
    out.push_back(timer(make_step(StepKind::vote_cooldown, node), times(settings.node_timeout, 2)));
  }
}

void enable_state_update(const NodeState& state, const NodeSettings& settings, EnabledSteps& out) {
  if (state.memory.state_ok) return;
  const ClusterHealth status = evaluate_cluster(state, settings);
  const bool must_wait = state.memory.rejoin_delay != RejoinDelay::none &&
                         !state.config.nodes.at(state.config.me).replica;
  if (must_wait && status.majority) {
    const bool started = state.memory.rejoin_delay == RejoinDelay::after_start;
    const Duration delay = started ? sim::seconds(2) : rejoin_delay(settings);
    out.push_back(timer(make_step(StepKind::update_cluster_state, 0u, kRejoinDelayElapsed), delay));
  }
  // In FAIL the server re-evaluates on every tick. Enable the step only if the result would change.
  if ((status.ok() && !must_wait) || status.size != state.memory.size) {
    out.push_back(
        timer(make_step(StepKind::update_cluster_state, 0u, kReevaluate), Duration{}, kCron));
  }
}

// SOURCE: Valkey 9.1.0, clusterNodeCronHandleReconnect in src/cluster_legacy.c.
void enable_repeated_meets(const NodeState& state, const NodeSettings& settings,
                           EnabledSteps& out) {
  for (const auto& [node, memory] : state.memory.peers) {
    if (!memory.no_inbound_link || memory.no_link) continue;
    const NodeRecord& record = state.config.nodes.at(node);
    if (is_failing(record) || record.no_addr) continue;
    EnabledStep enabled = timer(make_step(StepKind::membership_timeout, node, kUnknownNode),
                                handshake_timeout(settings));
    enabled.guard = Guard::reachable;
    enabled.peer = settings.directory[node].actor;
    out.push_back(enabled);
  }
}

void enable_membership_timeouts(const NodeState& state, const NodeSettings& settings,
                                EnabledSteps& out) {
  for (const NodeId node : state.memory.blacklist) {
    if (!settings.blacklist_ttl) break;
    EnabledStep& expiry = out.emplace_back(
        timer(make_step(StepKind::membership_timeout, node, kBlacklist), *settings.blacklist_ttl));
    if (!state.memory.ban_ends.contains(node)) continue;
    const sim::Instant now = settings.clock();
    expiry.delay_min = expiry.delay_max = std::max(state.memory.ban_ends.at(node), now) - now;
  }
  for (const auto& [node, record] : state.config.nodes) {
    if (!record.handshake) continue;
    EnabledStep enabled = timer(make_step(StepKind::membership_timeout, node, kHandshake),
                                handshake_timeout(settings));
    if (!settings.timed_guards) {
      // A reachable peer replies before the timeout.
      enabled.guard = Guard::unreachable;
      enabled.peer = settings.directory[node].actor;
    }
    out.push_back(enabled);
  }
  enable_repeated_meets(state, settings, out);
}

void enable_replica_migration(const NodeState& state, const NodeSettings& settings,
                              EnabledSteps& out) {
  if (state.config.handover) return;  // see handover::describe_omission()
  for (const NodeId orphan : replica_migration_targets(state, settings)) {
    out.push_back(timer(make_step(StepKind::migrate_replica, orphan), sim::seconds(5)));
  }
}

// Abbreviations for the handler table.
using StateRef = const NodeState&;
using SettingsRef = const NodeSettings&;
using Code = sim::StepCode;

const std::string& name(SettingsRef settings, Code code) {
  return settings.directory[step_node(code)].name;
}

std::string format_suspicion_step(StateRef, SettingsRef settings, Code code) {
  return fmt::format("suspects {}{}", name(settings, code),
                     step_b(code) == kReachable ? ", although it is reachable" : "");
}

std::string format_report_timeout_step(StateRef, SettingsRef settings, Code code) {
  return fmt::format("expires the failure report from {} about {}",
                     settings.directory[NodeId{step_b(code)}].name, name(settings, code));
}

std::string format_fail_undo_step(StateRef, SettingsRef settings, Code code) {
  return fmt::format("reaches the FAIL undo time for {}", name(settings, code));
}

std::string format_vote_cooldown_step(StateRef, SettingsRef settings, Code code) {
  return fmt::format("ends its vote cooldown for replicas of {}", name(settings, code));
}

std::string format_election_step(StateRef state, SettingsRef, Code) {
  return state.memory.election.scheduled ? "continues its election" : "schedules an election";
}

std::string format_election_timeout_step(StateRef, SettingsRef, Code code) {
  return step_b(code) == kElectionTimeout ? "times out waiting for votes"
                                          : "reaches the end of its election retry delay";
}

std::string format_state_update_step(StateRef, SettingsRef, Code code) {
  return step_b(code) == kRejoinDelayElapsed ? "reaches the end of its rejoin delay"
                                             : "evaluates the cluster state";
}

std::string format_election_due_step(StateRef, SettingsRef, Code) {
  return "reaches the end of its election delay";
}

std::string format_manual_timeout_step(StateRef, SettingsRef, Code) {
  return "times out during a manual failover";
}

std::string format_replica_migration_step(StateRef, SettingsRef settings, Code code) {
  return fmt::format("migrates to orphaned master {}", name(settings, code));
}

}  // namespace

std::vector<TimerHandler> failover_steps() {
  return {{StepKind::suspect, enable_suspicions,
           [](Context& context, Code code) { suspect(context, step_node(code)); },
           format_suspicion_step},
          {StepKind::report_timeout, enable_report_timeouts,
           [](Context& context, Code code) {
             update_peer_state(context, step_node(code), [&](PeerState& memory) {
               memory.fail_reports.erase(NodeId{step_b(code)});
             });
           },
           format_report_timeout_step},
          {StepKind::fail_undo_timeout, enable_fail_undo_timeouts,
           [](Context& context, Code code) {
             update_peer_state(context, step_node(code),
                               [](PeerState& memory) { memory.fail_undo_elapsed = true; });
           },
           format_fail_undo_step},
          {StepKind::vote_cooldown, enable_vote_cooldowns,
           [](Context& context, Code code) {
             update_peer_state(context, step_node(code),
                               [](PeerState& memory) { memory.voted_recently = false; });
           },
           format_vote_cooldown_step},
          {StepKind::election_scheduled, enable_election,
           [](Context& context, Code) {
             manual_failover_step(context);
             election_step(context);
           },
           format_election_step},
          {StepKind::election_due, enable_election_due,
           [](Context& context, Code) { on_election_due(context); }, format_election_due_step},
          {StepKind::election_timeout, enable_election_timeout,
           [](Context& context, Code code) {
             step_b(code) == kElectionTimeout ? on_election_timeout(context)
                                              : on_election_retry(context);
           },
           format_election_timeout_step},
          {StepKind::manual_failover_timeout, enable_manual_failover_timeout,
           [](Context& context, Code) { on_manual_failover_timeout(context); },
           format_manual_timeout_step},
          {StepKind::update_cluster_state, enable_state_update,
           [](Context& context, Code code) {
             if (step_b(code) == kRejoinDelayElapsed)
               context.memory().rejoin_delay = RejoinDelay::none;
             context.todo.update_state = true;
           },
           format_state_update_step},
          {StepKind::membership_timeout, enable_membership_timeouts,
           [](Context& context, Code code) {
             if (step_b(code) == kHandshake) return expire_handshake(context, step_node(code));
             if (step_b(code) == kUnknownNode) return repeat_meet(context, step_node(code));
             context.memory().blacklist.erase(step_node(code));
             context.memory().ban_ends.erase(step_node(code));
           },
           [](StateRef, SettingsRef settings, Code code) {
             const char* const text =
                 step_b(code) == kHandshake     ? "times out in the handshake with {}"
                 : step_b(code) == kUnknownNode ? "sends MEET to {}"
                                                : "expires the blacklist entry for {}";
             return fmt::format(fmt::runtime(text), name(settings, code));
           }},
          {StepKind::migrate_replica, enable_replica_migration,
           [](Context& context, Code code) { migrate_replica(context, step_node(code)); },
           format_replica_migration_step}};
}

}  // namespace slotlab::node
