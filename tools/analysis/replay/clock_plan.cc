// Makes a server's timers fire in the model's order, by choosing when each one starts; clock_plan.h
// has an example. append() takes three steps for each activation (one event at one node):
//   1. advance_clock() moves the node's clock past the deadline of the timer that fires, if any.
//   2. keep_running() postpones the start of its other timers, so that they do not fire too.
//   3. update_timers() notes the timers that the activation starts or cancels.
// A StepCode names a timer of the model: its kind, the peer that it is about (step_node), and a
// variant (step_b). For example, (membership_timeout, B, kBlacklist) ends the ban on a forgotten B.
// SOURCE: Redis 7.0.15, clusterCron, clusterHandleSlaveFailover and clusterUpdateState.
#include "tools/analysis/replay/clock_plan.h"

#include <algorithm>
#include <utility>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/peer_state.h"
#include "models/node/modules.h"
#include "models/protocol/rules.h"
#include "tools/analysis/replay/comparison.h"

namespace slotlab::replay {
namespace {

using node::StepKind;

// The servers' own durations in ms, when their node timeout is kShortTimeout.
constexpr WallTime kHandshakeTimeout = 1000;
constexpr WallTime kCooldownTime = 2 * kShortTimeout;  // until it clears FAIL, or votes again
constexpr WallTime kRejoinDelay = 500;
constexpr WallTime kElectionRetryTime = 4000;
constexpr WallTime kElectionDelayPerRank = 1000;
constexpr WallTime kPauseAfterGrant = 2000;  // Valkey pauses at least this long for a handoff

constexpr WallTime kMargin = 1;  // by which the clock passes a deadline, or stays before it
// The margin for the blacklist and Valkey's failure reports, which have a resolution of one second.
constexpr WallTime kCoarseMargin = 1000 + 2 * kShortTimeout + kMargin;

// Returns `ms`, or throws if waiting that long would also expire the node timeout kLongTimeout.
WallTime check_duration(std::uint64_t ms) {
  if (ms > kLongTimeout) throw UnsupportedEvent{"the timeout is longer than a day"};
  return static_cast<WallTime>(ms);
}

bool is_replica(const node::NodeState& state) {
  return state.config.nodes.at(state.config.me).replica;
}

// Whether the input is a PING in which the replica of a manual failover signals that the failover
// has ended, by omitting the FORCEACK flag.
bool is_ping_without_force_ack(const Activation& activation) {
  const auto* packet = message_as<protocol::Packet>(activation.message);
  return packet != nullptr && packet->header.type == protocol::PacketType::ping &&
         packet->header.sender == activation.before.memory.manual.replica &&
         !packet->header.force_ack && activation.settings->replica_signals_failover_end();
}

bool sends_setslot(const Activation& activation) {
  const auto* command = message_as<protocol::Command>(activation.message);
  return command != nullptr && format_command_name(command->args) == "CLUSTER SETSLOT";
}

bool is_blacklist_timer(sim::StepCode code) {
  return node::step_kind(code) == StepKind::membership_timeout &&
         node::step_b(code) == node::kBlacklist;
}

// Returns the server's duration for a timer whose start the plan can move, or nullopt for any other
// step. Most durations are the same as in the model.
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
    case StepKind::report_timeout:  // it has no deadline; see Timer
      return 0;
    default:
      return std::nullopt;
  }
}

// Returns how far the clock must advance for a timer whose start the plan cannot move, or 0.
WallTime find_fixed_delay(const Activation& activation) {
  const node::NodeState& state = activation.before;
  if (activation.kind == Activation::Kind::restart) return kWritableDelay;
  if (has_packet_timer_elapsed(activation).value_or(false)) return kCooldownTime + kMargin;
  if (activation.kind != Activation::Kind::step) return 0;
  switch (node::step_kind(activation.step)) {
    case StepKind::suspect:
      return kShortTimeout + kMargin;
    case StepKind::membership_timeout:  // MEET is sent at most once per handshake timeout
      return node::step_b(activation.step) == node::kUnknownNode ? kHandshakeTimeout + kMargin : 0;
    case StepKind::election_due: {
      // The rank is at most the number of replicas of the master plus (Valkey) of failed masters.
      const node::NodeId master = state.config.nodes.at(state.config.me).master;
      return kElectionDelayPerRank * std::ranges::count_if(state.config.nodes, [&](auto& entry) {
               return entry.second.master == master || entry.second.fail;
             });
    }
    case StepKind::election_timeout:
      return kElectionRetryTime + kMargin;
    case StepKind::job_pause_timeout:
      return kPauseAfterGrant;
    case StepKind::key_expiry: {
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

// Whether a master's cluster state becomes ok, which a server delays after it was in a minority.
bool rejoins_cluster(const Activation& activation) {
  return !activation.before.memory.state_ok && activation.after.memory.state_ok &&
         activation.kind != Activation::Kind::restart && !is_replica(activation.after);
}

// Whether the server may count the failure reports about `subject` under a short node timeout.
// Counting discards old reports, so those that the model still has must look recent at that time.
bool counts_reports(const Activation& activation, const Timing& timing, node::NodeId subject) {
  if (activation.before.config.nodes.at(subject).fail) return false;
  if (activation.is_step(StepKind::suspect)) {
    return node::step_node(activation.step) == subject &&
           (activation.settings->dialect.has(protocol::Rule::suspicion_counts_reports) ||
            activation.after.config.nodes.at(subject).fail);
  }
  if (activation.is_step(StepKind::report_timeout)) {
    return node::step_node(activation.step) == subject;
  }
  const auto* packet = message_as<protocol::Packet>(activation.message);
  const bool has_short_timeout =
      timing.retries_election || has_packet_timer_elapsed(activation).value_or(false);
  if (packet == nullptr || !has_short_timeout) return false;
  return std::ranges::any_of(packet->gossip, [&](const auto& entry) {
    return entry.node == subject && (entry.pfail || entry.fail);
  });
}

}  // namespace

bool ends_manual_failover(const Activation& activation) {
  if (activation.kind != Activation::Kind::receive) return false;
  const bool was_handing_over = activation.before.memory.manual.replica != protocol::kNoNode;
  if (!was_handing_over || activation.after.memory.manual.running) return false;
  // If the master has become a replica, the failover has not timed out, unless the PING says so.
  return !is_replica(activation.after) || is_ping_without_force_ack(activation);
}

bool schedules_election(const Activation& activation) {
  return !activation.before.memory.election.scheduled && activation.after.memory.election.scheduled;
}

std::optional<bool> has_packet_timer_elapsed(const Activation& activation) {
  const auto* packet = message_as<protocol::Packet>(activation.message);
  if (packet == nullptr) return std::nullopt;
  const node::DurableState& config = activation.before.config;
  const auto sender = config.nodes.find(packet->header.sender);
  if (sender == config.nodes.end()) return std::nullopt;
  if (packet->header.type == protocol::PacketType::auth_request && config.last_vote_epoch > 0 &&
      activation.settings->dialect.has(protocol::Rule::votes_rate_limited)) {
    return !node::peer_state(activation.before, sender->second.master).voted_recently;
  }
  // Only a heartbeat clears the sender's FAIL flag. A vote (auth_ack) must not be handled under
  // kShortTimeout, which would expire the election that the vote is for.
  if (!sender->second.fail || packet->header.type == protocol::PacketType::auth_ack)
    return std::nullopt;
  return node::peer_state(activation.before, sender->first).fail_undo_elapsed;
}

// Moves the clock past the timer's deadline. Unless the timer's start is final, that start is moved
// back, so that the clock advances as little as possible and other timers do not expire.
void ClockPlan::expire(Clock& clock, sim::StepCode code) {
  if (!clock.timers.contains(code)) return;
  const Timer timer = clock.timers.extract(code).mapped();
  check_duration(static_cast<std::uint64_t>(timer.duration));
  Entry& starter = entries_[timer.started_in];
  if (!starter.is_start_final && timer.has_deadline) {
    const WallTime start_to_fire_now = clock.now + kMargin - timer.duration;
    starter.timing.start = std::max(starter.earliest_start, start_to_fire_now);
  }
  starter.is_start_final = true;
  const WallTime deadline = starter.timing.start + timer.duration;
  const bool is_coarse = !timer.has_deadline || is_blacklist_timer(code);
  clock.now = std::max(clock.now, deadline) + (is_coarse ? kCoarseMargin : kMargin);
  const std::size_t current_activation = entries_.size();  // its entry is added afterwards
  if (starter.setslot) starter.setslot->expires_in = current_activation;
}

// Postpones the timer's start, unless that is final, so that the timer still runs at time `until`.
void ClockPlan::keep_running(const Timer& timer, WallTime until) {
  Entry& starter = entries_[timer.started_in];
  WallTime needed_start = until - timer.duration;
  if (starter.setslot) {
    // A start in the future would expire other timers, so the start stays at or before `now`.
    // resolve_conflicts() gives the SETSLOT a longer TIMEOUT instead.
    const std::size_t current_activation = entries_.size() - 1;  // its entry has just been added
    starter.setslot->pending_in.push_back(current_activation);
    needed_start = std::min(needed_start, starter.timing.now - kMargin);
  }
  if (starter.is_start_final) return;
  if (timer.has_deadline) needed_start += kMargin;
  starter.earliest_start = std::max(starter.earliest_start, needed_start);
  starter.timing.start = std::max(starter.timing.start, needed_start);
}

// Starts the timers that the activation enables or rearms, and drops those that it disables.
void ClockPlan::update_timers(Clock& clock, const Activation& activation) {
  node::EnabledSteps enabled;
  if (activation.kind != Activation::Kind::crash) {
    // The model disables all timers during a MIGRATE, and the unpause timer during a manual
    // failover. On a server they keep running, so list the timers of a state without either.
    node::NodeState unblocked = activation.after;
    unblocked.memory.migration.reset();
    unblocked.memory.manual.replica = protocol::kNoNode;
    node::append_enabled_steps(unblocked, *activation.settings, enabled);
  }
  for (const sim::StepCode code : activation.rearmed) clock.timers.erase(code);
  // Forgetting a node again restarts its blacklist time; see reset_blacklist_ttls().
  for (const auto& [id, record] : activation.before.config.nodes) {
    if (record.handshake || activation.after.config.nodes.contains(id)) continue;
    clock.timers.erase(node::make_step(StepKind::membership_timeout, id, node::kBlacklist));
  }
  // To retry an election, TimerDriver::prepare_election() starts the manual failover again.
  if (entries_.back().timing.retries_election && activation.before.memory.manual.can_start) {
    clock.timers.erase(kManualFailoverTimer);
  }
  std::map<sim::StepCode, Timer> running;
  for (const sim::EnabledStep& step : enabled) {
    const std::optional<WallTime> duration = find_movable_duration(step);
    if (!duration) continue;
    running.insert(clock.timers.extract(step.code));  // one that already runs keeps its start
    if (running.contains(step.code)) continue;
    const StepKind kind = node::step_kind(step.code);
    const bool has_deadline = kind != StepKind::report_timeout;
    running.emplace(step.code, Timer{activation.number, *duration, has_deadline});
    if (kind == StepKind::setslot_timeout && sends_setslot(activation)) {
      entries_.back().setslot = SetslotWait{*duration, /*pending_in=*/{activation.number}};
    }
  }
  clock.timers = std::move(running);
}

WallTime ClockPlan::find_latest_time(const std::vector<std::size_t>& activations) const {
  WallTime latest = 0;
  for (const std::size_t number : activations) {
    latest = std::max({latest, entries_[number].timing.start, entries_[number].timing.end});
  }
  return latest;
}

void ClockPlan::resolve_conflicts() {
  std::vector<Entry*> waits;
  for (Entry& entry : entries_) {
    if (entry.setslot) waits.push_back(&entry);
    if (entry.ended_outage.empty()) continue;
    const WallTime rejoin_time = find_latest_time(entry.ended_outage) + kRejoinDelay + kMargin;
    entry.timing.end = std::max(entry.timing.end, rejoin_time);
  }
  // Take the waits in the order of their expiry, and those that never expire last: a wait that
  // expires can postpone an activation, which the remaining waits must outlast.
  std::ranges::stable_sort(
      waits, {}, [](const Entry* entry) { return entry->setslot->expires_in.value_or(SIZE_MAX); });
  for (Entry* entry : waits) {
    const SetslotWait& wait = *entry->setslot;
    const WallTime deadline = find_latest_time(wait.pending_in) + kMargin;
    const WallTime needed_timeout = deadline - entry->timing.start;
    if (needed_timeout <= wait.duration) continue;
    entry->timing.setslot_timeout = needed_timeout;
    if (!wait.expires_in) continue;
    Timing& expiry = entries_[*wait.expires_in].timing;  // it must come after the new deadline
    expiry.start = std::max(expiry.start, deadline + kMargin);
  }
}

// Moves the node's clock through the activation, and returns the readings.
Timing ClockPlan::advance_clock(Clock& clock, const Activation& activation) {
  Timing timing{.before = clock.now};
  clock.now += find_fixed_delay(activation);
  if (activation.kind == Activation::Kind::step) expire(clock, activation.step);
  if (ends_manual_failover(activation)) expire(clock, kManualFailoverTimer);
  timing.now = timing.start = clock.now;
  if (rejoins_cluster(activation)) clock.now += kRejoinDelay + kMargin;
  timing.end = clock.now;
  return timing;
}

void ClockPlan::append(const Activation& activation) {
  Clock& clock = clocks_.try_emplace(activation.node, Clock{.now = kWritableDelay}).first->second;
  Entry entry{.timing = advance_clock(clock, activation)};
  // An activation that needs the clock to move cannot also run at an earlier time.
  if (entry.timing.now > entry.timing.before) entry.earliest_start = entry.timing.now;
  if (activation.is_step(StepKind::election_timeout)) clock.has_expired_election = true;
  if (activation.kind == Activation::Kind::crash) clock.has_expired_election = false;
  if (schedules_election(activation)) {
    entry.timing.retries_election = std::exchange(clock.has_expired_election, false);
  }
  // One packet can both add a failure report and schedule an election. If keep_running() postponed
  // it to keep the report recent, the election would start in the future and ignore its votes.
  entry.is_start_final = schedules_election(activation) &&
                         activation.kind == Activation::Kind::receive &&
                         message_as<protocol::Packet>(activation.message) != nullptr;
  if (rejoins_cluster(activation)) entry.ended_outage = clock.outage;
  if (activation.after.memory.state_ok) {
    clock.outage.clear();
  } else {
    clock.outage.push_back(activation.number);
  }
  entries_.push_back(entry);

  // The timers that the model has not fired must outlast this activation.
  for (const auto& [code, timer] : clock.timers) {
    if (timer.has_deadline) {
      keep_running(timer, clock.now);
    } else if (counts_reports(activation, entry.timing, node::step_node(code))) {
      keep_running(timer, entry.timing.now);
    }
  }
  update_timers(clock, activation);
}

}  // namespace slotlab::replay
