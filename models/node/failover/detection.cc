#include "models/node/failover/detection.h"

#include <algorithm>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/election.h"
#include "models/node/failover/membership.h"
#include "models/node/failover/peer_state.h"
#include "models/node/heartbeat.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/step_codes.h"
#include "models/protocol/rules.h"
#include "sim/base/ranges.h"

namespace slotlab::node {

namespace {

// True if failure reports from `node` count towards the quorum.
bool may_report(const Context& context, NodeId node) {
  const auto at = context.state.config.nodes.find(node);
  if (at == context.state.config.nodes.end() || at->second.replica) return false;
  return !context.rule(Rule::reports_need_slots) || is_voter(context.state, node);
}

void set_failed(Context& context, NodeId node) {
  NodeRecord& record = context.config().nodes.at(node);
  record.pfail = false;
  record.fail = true;
  if (context.rule(Rule::best_replica_skips_delay) && context.my_record().master == node) {
    context.memory().has_flagged_master = true;
  }
  context.todo.update_state = true;
  context.todo.save = true;
}

// A replica says why it will not replace its master, when it learns that this has failed.
void record_missing_election(Context& context, NodeId failed) {
  if (context.my_record().master != failed) return;
  const std::string_view reason = check_election_preconditions(context.state, context.settings);
  if (!reason.empty()) context.record(Effect::skip_election, {}, {.message = reason});
}

void clear_failed(Context& context, NodeId node) {
  context.config().nodes.at(node).fail = false;
  update_peer_state(context, node, [](PeerState& memory) { memory.fail_undo_elapsed = false; });
  context.todo.update_state = true;
  context.todo.save = true;
}

// Promotes PFAIL to FAIL if a quorum of masters has reported the node.
void mark_node_as_failing_if_needed(Context& context, NodeId node) {
  const NodeRecord& record = context.config().nodes.at(node);
  if (record.fail) return context.record(Effect::keep_state);
  if (!record.pfail) return context.record(Effect::wait, Trigger::timeout, {.peer = node});
  std::size_t reports = peer_state(context.state, node).fail_reports.size();
  if (may_report(context, context.me())) ++reports;
  if (reports < quorum(context.state)) return context.record(Effect::wait, Trigger::quorum);
  set_failed(context, node);
  context.record(Effect::mark_failed, Trigger::quorum, {.peer = node});
  record_missing_election(context, node);
  if (!context.my_record().replica || context.rule(Rule::replicas_broadcast_fail)) {
    broadcast_fail(context, node);
  }
}

void drop_fail_report(Context& context, NodeId node, NodeId reporter) {
  update_peer_state(context, node, [&](PeerState& memory) { memory.fail_reports.erase(reporter); });
  context.record(Effect::drop_report, {}, {.peer = node, .former = reporter});
}

void process_known_node_gossip(Context& context, NodeId sender,
                               const protocol::GossipEntry& entry) {
  if (!entry.pfail && !entry.fail) {
    const bool reported = peer_state(context.state, entry.node).fail_reports.contains(sender);
    const bool may_withdraw =
        may_report(context, sender) || context.rule(Rule::any_report_checks_quorum);
    if (reported && may_withdraw) drop_fail_report(context, entry.node, sender);
  } else if (entry.node == context.me()) {
    context.record(Effect::ignore_gossip, Trigger::myself);
  } else if (!may_report(context, sender)) {
    context.record(Effect::ignore_gossip, Trigger::sender_role, {.peer = entry.node});
    if (context.rule(Rule::any_report_checks_quorum))
      mark_node_as_failing_if_needed(context, entry.node);
  } else {
    on_fail_report(context, entry.node, sender);
  }
}

// A merged heartbeat lists every failing node, so an omitted node is healthy in the sender's view,
// unless the sender has forgotten it.
void drop_omitted_reports(Context& context, NodeId sender, const protocol::Packet& packet) {
  if (packet.header.type != PacketType::heartbeat) return;
  NodeSet mentioned;
  for (const protocol::GossipEntry& entry : packet.gossip) mentioned.insert(entry.node);
  for (const NodeId node : packet.forgotten) mentioned.insert(node);
  std::vector<NodeId> omitted;
  for (const auto& [node, memory] : context.memory().peers) {
    if (!mentioned.contains(node) && memory.fail_reports.contains(sender)) omitted.push_back(node);
  }
  for (const NodeId node : omitted) drop_fail_report(context, node, sender);
}

}  // namespace

void broadcast_fail(Context& context, NodeId failed) {
  protocol::Packet packet = build_packet(context, PacketType::fail);
  packet.subject = failed;
  broadcast_packet(context, packet);
}

void suspect(Context& context, NodeId node) {
  NodeRecord& record = context.config().nodes.at(node);
  record.pfail = true;
  context.record(Effect::suspect, {}, {.peer = node});
  // The server updates the cluster state at the end of the same cron pass but does not save.
  context.todo.update_state = true;
  const bool only_voter = context.memory().size == 1 && may_report(context, context.me());
  if ((context.rule(Rule::single_master_marks_fail) && only_voter) ||
      (context.rule(Rule::suspicion_counts_reports) && is_voter(context.state, context.me()))) {
    mark_node_as_failing_if_needed(context, node);
  }
}

void on_fail_report(Context& context, NodeId failing, NodeId reporter) {
  if (context.rule(Rule::failed_node_ignores_reports) && context.find(failing)->fail) {
    return context.record(Effect::keep_state);
  }
  update_peer_state(context, failing,
                    [&](PeerState& memory) { memory.fail_reports.insert(reporter); });
  context.effects.rearm(
      make_step(StepKind::report_timeout, failing, static_cast<std::uint32_t>(reporter)));
  mark_node_as_failing_if_needed(context, failing);
}

void on_fail_packet(Context& context, NodeId sender, NodeId failed) {
  if (failed == context.me()) return context.record(Effect::ignore, Trigger::myself);
  if (!is_known_node(context.state, failed))
    return context.record(Effect::ignore, Trigger::unknown_node);
  if (context.find(failed)->fail) return context.record(Effect::keep_state);
  set_failed(context, failed);
  context.record(Effect::mark_failed, Trigger::gossip, {.peer = failed, .former = sender});
  record_missing_election(context, failed);
}

void clear_failure_if_needed(Context& context, NodeId node) {
  NodeRecord& record = context.config().nodes.at(node);
  if (record.pfail) {
    record.pfail = false;
    context.todo.update_state = true;
    context.todo.save = true;
    context.record(Effect::clear_failure, {}, {.peer = node});
    return;
  }
  if (!record.fail) return;
  if (record.replica || !owns_slots(context.state, node) ||
      peer_state(context.state, node).fail_undo_elapsed) {
    clear_failed(context, node);
    context.record(Effect::clear_failure, {}, {.peer = node});
    return;
  }
  context.record(Effect::wait, Trigger::failover, {.peer = node});
}

void process_gossip(Context& context, NodeId sender, const protocol::Packet& packet) {
  for (const protocol::GossipEntry& entry : packet.gossip) {
    const NodeRecord* subject = context.find(entry.node);
    if (subject != nullptr && !subject->handshake) {
      process_known_node_gossip(context, sender, entry);
    } else if (subject != nullptr && std::ranges::count(packet.forgotten, entry.node) > 0) {
      // The server adds the node and forgets it again. Its handshake has another ID, and remains.
      context.memory().blacklist.insert(entry.node);
      if (const sim::Instant* const end = find_or_null(packet.ban_ends, entry.node))
        context.memory().ban_ends[entry.node] = *end;
    } else {
      process_unknown_node_gossip(context, entry);
    }
  }
  drop_omitted_reports(context, sender, packet);
}

sim::Duration compute_ping_period(const NodeState& state, const NodeSettings& settings) {
  return std::min(sim::seconds(state.config.nodes.size() - 1),
                  sim::Duration{settings.node_timeout.us / 2});
}

}  // namespace slotlab::node
