#include "models/node/failover/election.h"

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/manual.h"
#include "models/node/failover/peer_state.h"
#include "models/node/heartbeat.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/persistence/persistence.h"
#include "models/node/replication.h"
#include "models/node/step_codes.h"
#include "models/protocol/rules.h"

namespace slotlab::node {

namespace {

// Counts the other failed masters whose replicas hold their elections first.
std::uint8_t failed_master_rank(const NodeState& state, const NodeSettings& settings) {
  if (!settings.dialect.has(Rule::shard_ids)) return 0;  // ranked by shard ID
  const auto find_creator = [&](NodeId member) {         // see protocol::ShardId
    return static_cast<NodeId>(index(find_shard(state, member)) % settings.directory.count());
  };
  std::uint8_t rank = 0;
  for (const auto& [node, record] : state.config.nodes) {
    if (record.fail && count_known_replicas(state, node) > 0 && is_voter(state, node) &&
        settings.directory.has_smaller_id(find_creator(node), find_creator(state.config.me))) {
      ++rank;
    }
  }
  return rank;
}

// Returns the rank that enable_election_due() converts to a delay.
std::uint8_t compute_delay_rank(const NodeState& state, const NodeSettings& settings) {
  const std::uint8_t rank = election_rank(state, settings);
  if (!settings.dialect.has(Rule::failed_masters_ranked)) return rank;
  return static_cast<std::uint8_t>(2 * rank + failed_master_rank(state, settings));
}

bool manual_has_started(const NodeState& state) {
  return state.memory.manual.running && state.memory.manual.can_start;
}

void schedule_election(Context& context) {
  Election& election = context.memory().election;
  election = {.scheduled = true, .epoch = election.epoch};
  if (context.memory().manual.running) {
    election.due = true;
    context.todo.handle_failover = true;
  } else if (context.settings.timed_guards) {
    election.rank = compute_delay_rank(context.state, context.settings);
  }
  context.record(Effect::schedule_election);
  broadcast_pong_to_local_replicas(context);
}

// Restarts the election delay if new offsets have changed this replica's rank.
void recompute_rank(Context& context) {
  if (!context.settings.timed_guards || context.memory().manual.running) return;
  Election& election = context.memory().election;
  const std::uint8_t rank = compute_delay_rank(context.state, context.settings);
  const bool may_shrink = context.rule(Rule::equal_offsets_ranked_by_id);
  if (rank > election.rank || (may_shrink && rank < election.rank)) {
    election.rank = rank;
    context.effects.rearm(make_step(StepKind::election_due));
    context.record(Effect::schedule_election);
  }
}

void request_votes(Context& context) {
  DurableState& config = context.config();
  Election& election = context.memory().election;
  election.epoch = ++config.current_epoch;
  election.sent = true;
  context.record(Effect::request_votes, {},
                 {.peer = context.my_record().master, .epoch = election.epoch});
  protocol::Packet request = build_packet(context, PacketType::auth_request);
  request.header.force_ack =
      context.memory().manual.running || is_best_replica(context.state, context.settings);
  broadcast_packet(context, request);
  context.todo.save = true;
  context.todo.update_state = true;
  context.todo.fsync = true;
}

// Without clocks, the cooldown is tracked only among competing replicas. That of a single replica
// ends before its next automatic election.
bool tracks_vote_cooldown(Context& context, NodeId master) {
  return context.rule(Rule::votes_rate_limited) &&
         (context.settings.timed_guards || count_known_replicas(context.state, master) > 1);
}

}  // namespace

std::string_view check_election_preconditions(const NodeState& state,
                                              const NodeSettings& settings) {
  const NodeRecord& me = state.config.nodes.at(state.config.me);
  if (!me.replica) return "this node is a master";
  const auto master = state.config.nodes.find(me.master);
  if (master == state.config.nodes.end()) return "the master is unknown";
  const bool manual = manual_has_started(state);
  if (!master->second.fail && !manual) return "the master has not failed";
  if (me.no_failover && !manual) return "failover is disabled on this replica";
  if (!settings.dialect.has(Rule::slotless_master_failover) && !owns_slots(state, me.master)) {
    return "the master owns no slots";
  }
  if (state.memory.data_too_old && !manual) return "this replica's data is too old";
  return {};
}

std::string_view check_vote_request(Context& context, const protocol::Header& header) {
  const DurableState& config = context.config();
  if (!is_voter(context.state, context.me())) return "this node is not a master with slots";
  if (context.rule(Rule::no_vote_after_restart) && !context.memory().state_ok &&
      context.memory().rejoin_delay == RejoinDelay::after_start) {
    return "this node restarted recently";
  }
  if (header.current_epoch < config.current_epoch) return "stale epoch";
  if (config.last_vote_epoch == config.current_epoch) return "already voted in this epoch";
  const NodeRecord* candidate = context.find(header.sender);
  if (candidate == nullptr || candidate->handshake) return "unknown candidate";
  if (!candidate->replica) return "the candidate is a master";
  const NodeRecord* master = context.find(candidate->master);
  if (master == nullptr) return "the candidate's master is unknown";
  if (!master->fail && !header.force_ack) return "its master has not failed";
  if (peer_state(context.state, candidate->master).voted_recently) {
    return "recently voted for a replica of this master";
  }
  // SOURCE: Redis 7.0.15, the last check of clusterSendFailoverAuthIfNeeded.
  NodeId newer = find_newer_owner(context, header.slots, header.config_epoch);
  if (context.uses_handover()) {  // epochs are comparable only within a shard
    newer =
        context.is_older(header.config_epoch, master->config_epoch) ? candidate->master : kNoNode;
  }
  if (newer == kNoNode) return {};
  if (context.rule(Rule::denied_vote_updates)) send_update(context, header.sender, newer);
  return "a slot is claimed at a greater epoch";
}

std::uint8_t election_rank(const NodeState& state, const NodeSettings& settings) {
  const NodeId me = state.config.me;
  const NodeId master = state.config.nodes.at(me).master;
  const std::uint64_t my_offset = state.memory.offset;
  std::uint8_t rank = 0;
  for (const auto& [node, record] : state.config.nodes) {
    if (node == me || !record.replica || record.master != master || record.no_failover) continue;
    const std::uint64_t offset = peer_state(state, node).offset;
    const bool wins_tie = settings.dialect.has(Rule::equal_offsets_ranked_by_id) &&
                          offset == my_offset && settings.directory.has_smaller_id(node, me);
    if (offset > my_offset || wins_tie) ++rank;
  }
  return rank;
}

bool is_best_replica(const NodeState& state, const NodeSettings& settings) {
  const NodeId master = state.config.nodes.at(state.config.me).master;
  return state.memory.has_flagged_master && count_known_replicas(state, master) == 1 &&
         failed_master_rank(state, settings) == 0;
}

bool can_run_election(const NodeState& state, const NodeSettings& settings) {
  return check_election_preconditions(state, settings).empty();
}

void election_step(Context& context) {
  const std::string_view reason = check_election_preconditions(context.state, context.settings);
  if (!reason.empty()) return context.record(Effect::skip_election, {}, {.message = reason});
  Election& election = context.memory().election;
  if (!election.scheduled) {
    if (election.due)
      return context.record(Effect::skip_election, {},
                            {.message = "the last attempt is too recent"});
    schedule_election(context);
    if (!election.due || !context.rule(Rule::forced_failover_immediate)) return;
  }
  if (!election.sent && !context.memory().manual.running) recompute_rank(context);
  if (!election.due) return context.record(Effect::wait, Trigger::election);
  if (!election.sent) return request_votes(context);
  if (election.votes < quorum(context.state)) {
    return context.record(Effect::wait, Trigger::quorum);
  }
  NodeRecord& me = context.my_record();
  const ManualFailover& manual = context.memory().manual;
  const Trigger manual_trigger = manual.offset_known ? Trigger::manual : Trigger::forced;
  // The node has the epoch of its election only if it has already won that once.
  const bool is_new = me.config_epoch < election.epoch;
  if (is_new) me.config_epoch = election.epoch;
  const Epoch epoch = me.config_epoch;
  take_over(context, !is_new          ? Trigger::old_votes
                     : manual.running ? manual_trigger
                                      : Trigger::election);
  context.record(is_new ? Effect::new_epoch : Effect::keep_epoch, Trigger::election,
                 {.epoch = epoch});
}

void on_election_due(Context& context) {
  context.memory().election.due = true;
  election_step(context);
}

void on_election_timeout(Context& context) {
  Election& election = context.memory().election;
  election = {.epoch = election.epoch};
  // Due but not scheduled represents the retry delay.
  election.due = context.settings.timed_guards;
  context.record(Effect::end_election, Trigger::timeout);
}

void on_election_retry(Context& context) {
  context.memory().election = {.epoch = context.memory().election.epoch};
  context.record(Effect::end_election);
}

void on_config_epoch_raised(Context& context, Epoch epoch) {
  Election& election = context.memory().election;
  if (!context.rule(Rule::stale_election_restarts) || !election.sent || epoch < election.epoch) {
    return;
  }
  context.record(Effect::end_election, Trigger::greater_epoch, {.epoch = epoch});
  election = {.epoch = election.epoch};
  // An automatic election is scheduled by its timer, which the election budget limits.
  context.todo.handle_failover |= manual_has_started(context.state);
}

void on_auth_request(Context& context, const protocol::Packet& packet) {
  const std::string_view reason = check_vote_request(context, packet.header);
  if (!reason.empty())
    return context.record(Effect::deny_vote, {}, {.peer = packet.header.sender, .message = reason});
  DurableState& config = context.config();
  const NodeId candidate = packet.header.sender;
  config.last_vote_epoch = config.current_epoch;
  if (tracks_vote_cooldown(context, config.nodes.at(candidate).master)) {
    update_peer_state(context, config.nodes.at(candidate).master,
                      [](PeerState& memory) { memory.voted_recently = true; });
    context.effects.rearm(make_step(StepKind::vote_cooldown, config.nodes.at(candidate).master));
  }
  if (context.rule(Rule::vote_persisted)) {
    context.todo.save = true;
    context.todo.fsync = true;
  }
  send_packet(context, candidate, build_packet(context, PacketType::auth_ack));
  context.record(Effect::vote, {}, {.peer = candidate, .epoch = config.current_epoch});
}

void on_auth_ack(Context& context, const protocol::Packet& packet) {
  const protocol::Header& header = packet.header;
  Election& election = context.memory().election;
  if (!is_voter(context.state, header.sender)) {
    return context.record(Effect::ignore, Trigger::sender_role);
  }
  if (header.current_epoch < election.epoch) {
    return context.record(Effect::ignore, Trigger::late);
  }
  // Scheduling an election resets the count, so an earlier vote has no effect.
  // A replica that skips the delay schedules its election and requests votes at the same time.
  if (!election.scheduled || (!election.sent && is_best_replica(context.state, context.settings))) {
    return context.record(Effect::ignore);
  }
  ++election.votes;
  context.record(Effect::count_vote, {}, {.peer = header.sender, .count = election.votes});
  context.todo.handle_failover = true;
}

void take_over(Context& context, Trigger trigger) {
  const NodeId old_master = context.my_record().master;
  if (!context.my_record().replica || old_master == kNoNode) {
    return context.record(Effect::ignore, Trigger::own_role);
  }
  context.record(Effect::promote, trigger, {.peer = old_master});
  set_node_as_master(context, context.me());
  stop_replicating(context);
  for (const SlotClass slot : to_list(context.config().owner.slots_of(old_master)))
    set_owner(context, slot, context.me(), Trigger::failover);
  context.schedule_job_reconciliation();
  update_state(context);
  context.todo.save = true;
  context.todo.fsync = true;
  // Most releases save right here, which only a timed run can tell from a save after the handler.
  // SOURCE: clusterFailoverReplaceYourMaster; traces of Redis 8.8.0 and Valkey 9.1.0.
  if (context.loop != nullptr && !context.settings.dialect.descends_from(Release::valkey_9))
    save_config(context, /*fsync=*/true);
  announce(context);
  reset_manual_failover(context);
  if (context.rule(Rule::promotion_checks_keys)) verify_config_with_data(context);
}

}  // namespace slotlab::node
