// Checks the final state. There are the properties that a scenario can name, and built-in checks
// that apply to every run. Each returns the violations that it has found, and what it was unable to
// check.
#include "models/properties/violation_kinds.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/cluster/monitor/checks.h"
#include "tools/cluster/monitor/server_checks.h"

namespace slotlab::cluster {
namespace {

bool is_failed_query(const std::optional<protocol::Reply>& reply) {
  return !reply || reply->is_error();
}

Judgement check_topology_replies(const NodeSnapshot& node, const ServerReplies& replies) {
  Judgement result;
  result.add(check_own_address(node, replies.ip, replies.announced_ip));
  const bool predates_shards =  // as Redis 6 does
      replies.shards && to_lower(replies.shards->text).starts_with("err unknown subcommand");
  if (is_failed_query(replies.slots) || (is_failed_query(replies.shards) && !predates_shards)) {
    result.unchecked.emplace(properties::kTopologyRepliesAgree, "CLUSTER SLOTS or SHARDS failed");
    return result;
  }
  result.add(check_slots_reply(node, *replies.slots));
  if (!predates_shards) result.add(check_shards_reply(node, *replies.shards));
  return result;
}

// Checks what binaries tell their clients about addresses, slots and failed nodes.
Judgement check_topology(const Evidence& evidence) {
  Judgement result;
  bool is_any_cut_off = false;
  for (const NodeSnapshot& node : evidence.members.nodes) {
    if (const ServerReplies* replies = find_or_null(evidence.servers, node.name))
      result.merge(check_topology_replies(node, *replies));
    const bool is_partitioned = node.status == sim::Status::up && node.view &&
                                evidence.partitioned_nodes.contains(node.name);
    if (is_partitioned || node.status == sim::Status::paused) is_any_cut_off = true;
  }
  // A pause, a partition or a delay can justify a FAIL or PFAIL flag on a running node.
  if (!evidence.servers.empty() && !is_any_cut_off && !evidence.task.delays_messages)
    result.add(check_failure_flags(evidence.members));
  return result;
}

Judgement check_replica(const Evidence& evidence, const NodeSnapshot& replica,
                        const NodeSnapshot& master) {
  if (!replica.in_sync.value_or(false)) {
    // A replica that is cut off cannot reach its master's offset, so the check does not apply.
    if (evidence.partitioned_nodes.contains(replica.name)) return {};
    std::string reason = replica.name + " is not in sync with " + master.name;
    if (master.view->myself().replica) reason += ", itself a replica";
    return {.unchecked = {Unchecked{properties::kReplicasAgree, reason}}};
  }
  const ServerReplies& copy = evidence.servers.at(replica.name);
  const ServerReplies* const original = find_or_null(evidence.servers, master.name);
  if (!original || is_failed_query(copy.digest) || is_failed_query(original->digest))
    return {.unchecked = {Unchecked{properties::kReplicasAgree, "DEBUG DIGEST failed"}}};
  if (copy.digest->text == original->digest->text) return {};
  return {.violations = {{.property = properties::kReplicasAgree,
                          .nodes = {replica.name, master.name},
                          .values = {format_count(copy.key_count, "key"),
                                     format_count(original->key_count, "key")}}}};
}

Judgement check_replicas(const Evidence& evidence) {
  Judgement result;
  for (const NodeSnapshot& replica : evidence.members.nodes) {
    if (!evidence.servers.contains(replica.name)) continue;
    for (const NodeSnapshot& master : evidence.members.nodes) {
      if (master.status != sim::Status::up || !master.view) continue;
      if (master.view->myself().id == replica.view->myself().master_id)
        result.merge(check_replica(evidence, replica, master));
    }
  }
  return result;
}

// Checks that no old master has undone a failover, and that each election had a single winner.
Judgement check_failovers(const Evidence& evidence) {
  Judgement result;
  result.add(evidence.history.undone_failover());
  if (evidence.hides_votes) {
    for (const char* check : {properties::kValidElections, properties::kNoUndoneFailover})
      result.unchecked.emplace(check, "the log level is too high");
  } else {
    result.add(evidence.history.elections().violation());
  }
  return result;
}

// Whether all slots that the servers require have running owners that can reach each other.
bool has_reachable_owners(const Evidence& evidence) {
  Evidence running{evidence.history, evidence.members};
  std::vector<NodeSnapshot>& nodes = running.members.nodes;
  std::erase_if(nodes, [](const NodeSnapshot& node) { return node.status != sim::Status::up; });
  if (evidence.task.slots.empty() || nodes.empty()) return false;
  std::set<std::string> running_ids;
  for (const NodeSnapshot& node : nodes) {
    if (!node.view || evidence.partitioned_nodes.contains(node.name)) return false;
    running_ids.insert(node.view->myself().id);
  }
  for (const NodeSnapshot& node : nodes) {
    for (const protocol::NodeLine& line : node.view->nodes) {
      if (!line.slots.empty() && !running_ids.contains(line.id)) return false;
    }
  }
  const SlotRanges required =
      evidence.requires_full_coverage ? protocol::kEverySlot : evidence.task.slots;
  return is_satisfied(check_views(running, properties::kViewsAgree, required));
}

// Finds a node that is in cluster_state:fail without a reason.
std::optional<Violation> find_needless_outage(const Evidence& evidence) {
  SnapshotResult state = check_views(evidence, properties::kStateOk, protocol::kEverySlot);
  if (!is_violated(state) || !has_reachable_owners(evidence)) return std::nullopt;
  state.violation.kind = Violation::Kind::needless_outage;
  return state.violation;
}

// Finds a slot that was open when a tool reported success, and still is.
std::optional<Violation> find_slot_left_open(const Evidence& evidence) {
  for (const LeftOpenSlot& open : evidence.task.left_open) {
    const NodeSnapshot* node = find_by(evidence.members.nodes, &NodeSnapshot::name, open.node);
    if (node == nullptr) continue;
    SnapshotResult found = properties::evaluate_property(
        properties::kNoOpenSlots, ClusterSnapshot{{*node}}, {{open.slot, open.slot}});
    if (!is_violated(found)) continue;
    found.violation.kind = Violation::Kind::left_open_by_tool;
    found.violation.values = {open.tool, open.last_output};
    return found.violation;
  }
  return std::nullopt;
}

bool is_check_of_values(const scenario::CheckSpec& check) {
  return check.name() == properties::kNoLostWrites && check.modality != sim::Modality::sometimes;
}

Judgement check_property(const Evidence& evidence, const scenario::CheckSpec& check) {
  if (is_check_of_values(check)) return check_final_values(evidence);
  if (check.name() == properties::kSlotsServed && check.modality != sim::Modality::sometimes) {
    Judgement result{evidence.unserved_slots};
    for (Violation& each : result.violations) each.set_rating(rate_unserved_slot(evidence, each));
    return result;
  }
  auto [verdict, violation, reason] = evaluate_check(evidence, check);
  if (verdict == sim::Verdict::inconclusive)
    return {.unchecked = {Unchecked{check.name(), reason}}};
  if (verdict != sim::Verdict::violated) return {};
  // Only its own history can excuse a lost key. For anything else, the cluster's state may do so.
  if (violation.excuse.empty() && violation.detected_by() != properties::kNoKeyLoss)
    violation.set_rating(rate_violation(evidence, violation.detected_by()));
  return {.violations = {violation}};
}

// Suppose that a scenario checks only for open slots, and an open slot has an excuse. The run would
// look harmless even if it had also lost a write. So the basic properties are then checked too,
// unless a script may remove keys or slots on purpose, or `views` disagree from the start.
bool needs_escalation(const Evidence& evidence, const Violation& violation) {
  const scenario::Scenario& scenario = evidence.history.scenario;
  return !violation.excuse.empty() && !scenario.script && scenario.views.empty();
}

// Returns a more severe violation of a basic property if there is one, and otherwise `excused`.
Violation escalate(const Evidence& evidence, const Violation& excused) {
  using properties::kNoLostWrites, properties::kSlotHasOwner, properties::kViewsAgree;
  for (const char* name : {kNoLostWrites, kSlotHasOwner, kViewsAgree}) {
    if (evidence.history.is_checked(name)) continue;  // so it is reported anyway
    const Judgement basic = check_property(evidence, {.property = {name}, .then = {}});
    for (const Violation& other : basic.violations) {
      if (other.severity > excused.severity) return other;
    }
  }
  return excused;
}

// The property no-key-loss has two parts: each initial key still exists, and none is about to
// expire. `slotlab test` checks only the second, because its clients may delete keys.
Judgement check_properties(const Evidence& evidence) {
  Judgement result;
  for (const scenario::CheckSpec& check : evidence.history.checks) {
    if (evidence.history.is_tool_test() && check.name() == properties::kNoKeyLoss) continue;
    Judgement found = check_property(evidence, check);
    for (Violation& violation : found.violations) {
      if (needs_escalation(evidence, violation)) violation = escalate(evidence, violation);
      violation.report_as(check.name());
    }
    result.merge(found);
  }
  result.merge(check_final_ttls(evidence));
  return result;
}

// Removes the results of the checks in the scenario's `skip-checks`.
Judgement remove_skipped(Judgement result, const scenario::Scenario& scenario) {
  for (const std::string& name : scenario.skipped_checks) {
    std::erase_if(result.violations, [&](const Violation& each) { return each.property == name; });
    std::erase_if(result.unchecked, [&](const Unchecked& each) { return each.check == name; });
  }
  return result;
}

}  // namespace

// Waiting may help if a property is violated without an evident excuse, or if a built-in check
// finds a severe violation. Past failovers cannot improve.
bool is_healthy(const Evidence& evidence) {
  for (const scenario::CheckSpec& check : evidence.history.checks) {
    const SnapshotResult found = evaluate_check(evidence, check);
    if (is_violated(found) && found.violation.excuse.empty()) return false;
  }
  Judgement built_in = check_topology(evidence);
  built_in.add(find_needless_outage(evidence));
  built_in.merge(check_replicas(evidence));
  return !contains(remove_skipped(built_in, evidence.history.scenario).violations,
                   sim::Severity::permanent, &Violation::severity);
}

bool needs_final_values(const Evidence& evidence) {
  const auto is_escalated = [&](const scenario::CheckSpec& check) {
    return std::ranges::any_of(check_property(evidence, check).violations,
                               [&](const auto& each) { return needs_escalation(evidence, each); });
  };
  return std::ranges::any_of(evidence.history.checks, is_check_of_values) ||
         std::ranges::any_of(evidence.history.checks, is_escalated);
}

// The properties come first, because they say most about the cause.
FinalJudgement judge_end_state(const Evidence& evidence) {
  const History& history = evidence.history;
  Judgement result = check_properties(evidence);
  for (const ValueCheck& workload : evidence.task.workloads)
    result.merge(check_workload(evidence, workload));
  result.add(find_slot_left_open(evidence));
  result.merge(check_failovers(evidence));
  result.add(find_needless_outage(evidence));
  result.merge(check_replicas(evidence));
  if (history.is_checked(properties::kNoLostWrites)) result.merge(history.values.before_writes);
  for (Violation& each : result.violations) each.key_outcome = find_key_outcome(evidence, each);
  if (history.is_checked(properties::kSlotsServed)) result.merge({evidence.lost_shards});
  const Judgement topology = remove_skipped(check_topology(evidence), history.scenario);
  result.merge({.unchecked = topology.unchecked});
  result.merge({.unchecked = evidence.task.unchecked});
  return {remove_skipped(result, history.scenario), topology.violations};
}

}  // namespace slotlab::cluster
