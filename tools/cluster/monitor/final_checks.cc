// Checks the final state. There are the properties that a scenario can name, and built-in checks
// that apply to every run. Each returns the violations that it has found, and what it was unable to
// check. The judge then finds the damage, and rates the violations of the properties.
#include "models/properties/violation_kinds.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/node_versions.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/cluster/monitor/checks.h"
#include "tools/cluster/monitor/server_checks.h"

namespace slotlab::cluster {
namespace {

constexpr const char* kUnservedKey = "no node serves a key";

bool is_failed_query(const std::optional<protocol::Reply>& reply) {
  return !reply || reply->is_error();
}

CheckResults check_topology_replies(const NodeSnapshot& node, const ServerReplies& replies) {
  CheckResults result;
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
CheckResults check_topology(const Evidence& evidence) {
  CheckResults result;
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

CheckResults check_replica(const Evidence& evidence, const NodeSnapshot& replica,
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

CheckResults check_replicas(const Evidence& evidence) {
  CheckResults result;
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

// Checks that each election had a single winner.
CheckResults check_elections(const Evidence& evidence) {
  CheckResults result;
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
  return is_satisfied(PropertyChecker(running).check_views(properties::kViewsAgree, required));
}

// Finds a node that is in cluster_state:fail without a reason.
std::optional<Violation> find_needless_outage(const Evidence& evidence) {
  SnapshotResult state =
      PropertyChecker(evidence).check_views(properties::kStateOk, protocol::kEverySlot);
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

// The judge finds the violations of these two itself, from the probes.
bool is_probed(const scenario::CheckSpec& check) {
  return check.modality != sim::Modality::sometimes &&
         (check.name() == properties::kNoLostWrites || check.name() == properties::kSlotsServed);
}

// The property no-key-loss has two parts: each initial key still exists, and none is about to
// expire. `slotlab test` checks only the second, because its clients may delete keys.
CheckResults check_properties(const Evidence& evidence) {
  PropertyChecker checker(evidence);
  CheckResults result;
  for (const scenario::CheckSpec& check : evidence.history.checks) {
    if (is_probed(check)) continue;
    if (evidence.history.is_tool_test() && check.name() == properties::kNoKeyLoss) continue;
    auto [verdict, violation, reason] = checker.evaluate(check);
    if (verdict == sim::Verdict::inconclusive) result.unchecked.emplace(check.name(), reason);
    if (verdict != sim::Verdict::violated) continue;
    violation.report_as(check.name());
    result.add(violation);
  }
  return result;
}

CheckResults check_final_ttls(const Evidence& evidence) {
  CheckResults result;
  for (const auto& [key, ttl] : evidence.ttls) {
    result.add(check_ttl(evidence.history, key, ttl));
    if (ttl) continue;
    const bool is_denied = evidence.history.values.has_denied_access();
    result.unchecked.emplace(properties::kNoKeyLoss, is_denied ? kDeniedAccess : kUnservedKey,
                             /*is_due_to_outage=*/!is_denied);
  }
  return result;
}

// Each write of a workload adds an element to a key. Adds those that are missing to `reads`.
CheckResults check_workload(const Evidence& evidence, const ValueCheck& workload,
                            std::vector<FailedRead>& reads) {
  const Values& values = evidence.history.values;
  CheckResults result;
  const auto add = [&](const Violation& violation, const std::optional<std::string>& element) {
    const std::optional<KnownKey> key = values.keys.find(violation.key);
    if (values.is_unchecked(violation.key)) {
      result.unchecked.emplace(violation.property, "the script may have changed a key");
    } else if (!key || !element) {
      result.add(violation);
    } else if (violation.kind == Violation::Kind::unreadable_key && values.has_denied_access()) {
      result.unchecked.emplace(violation.property, kDeniedAccess);
    } else {
      reads.push_back({.keys = {*key},
                       .origin = FailedRead::Origin::client,
                       .valid = {element},
                       .has_reply = violation.kind == Violation::Kind::lost_element,
                       .violation = violation});
    }
  };
  for (const auto& [key, acknowledged] : workload.unreadable_keys) {
    for (const std::string& element : acknowledged)
      add({properties::kWorkloadValues, Violation::Kind::unreadable_key, {}, key}, element);
  }
  for (const Violation& each : workload.anomalies) {
    const bool is_loss = each.kind == Violation::Kind::lost_element;
    add(each, is_loss ? std::optional(each.values[0]) : std::nullopt);
  }
  return result;
}

// Suppose that a scenario checks only for open slots, and an open slot has an excuse. The run would
// look harmless even if it had also lost a write. So worse damage then counts too, unless a script
// may remove keys or slots on purpose, or `views` disagree from the start.
bool may_escalate(const Evidence& evidence) {
  return !evidence.history.scenario.script && evidence.history.scenario.views.empty();
}

// Whether the violation of a property is the name under which `damage` is reported.
bool stands_for(const Violation& violation, const Damage& damage) {
  const std::string& name = violation.detected_by();
  if (violation.severity != damage.violation.severity) return false;
  if (damage.kind == Damage::Kind::unowned_slot) return name == properties::kSlotHasOwner;
  return damage.kind == Damage::Kind::data && name == properties::kNoKeyLoss;
}

// Moves each violated property in front of the damage for which it stands.
std::vector<Damage> put_properties_first(std::vector<Damage> all) {
  for (auto next = all.begin(); next != all.end(); ++next) {
    if (next->kind != Damage::Kind::property) continue;
    const auto is_named = [&](const Damage& each) { return stands_for(next->violation, each); };
    std::rotate(std::find_if(all.begin(), next, is_named), next, next + 1);
  }
  return all;
}

// Returns the damage that the checks ask about.
std::vector<Damage> select_checked(const Evidence& evidence, const std::vector<Damage>& all) {
  using enum Damage::Kind;
  const History& history = evidence.history;
  const bool asks_all = scenario::has_default_checks(history.scenario) && !history.scenario.script;
  std::vector<Damage> checked = filter_to_vector(all, [&](const Damage& each) {
    const std::string& name = each.violation.property;
    if (each.kind == undone_failover || each.kind == property) return true;
    if (name == properties::kWorkloadValues) return true;
    if (each.kind == unowned_slot || each.kind == views) return false;
    return history.is_checked(name) &&
           (asks_all || !each.is_lost_with_node || (each.kind == data && history.scenario.script));
  });
  const Damage* const excused =
      find_first_if(checked, [](const Damage& each) { return !each.violation.excuse.empty(); });
  const Damage* const worse = find_first_if(all, [&](const Damage& each) {
    return each.violation.excuse.empty() && !history.is_checked(each.violation.property) &&
           (each.kind == data || each.kind == unowned_slot || each.kind == views);
  });
  if (!excused || !worse || !may_escalate(evidence)) return checked;
  Damage escalated = *worse;
  escalated.violation.report_as(excused->violation.property);
  checked.insert(checked.begin(), escalated);
  return checked;
}

// Passes the evidence to the judge, and adds what cannot be checked to `results`.
Judgement judge_evidence(const Evidence& evidence, CheckResults& results) {
  std::vector<FailedRead> reads = evidence.failed_reads;
  for (const ValueCheck& workload : evidence.task.workloads)
    results.merge(check_workload(evidence, workload, reads));
  const CheckResults checked = check_properties(evidence);
  results.merge({.unchecked = checked.unchecked});
  const SlotRanges required = remove_foreign_slots(evidence, evidence.task.slots);
  const auto is_cut_off = [&](const NodeSnapshot& node) {
    return node.status == sim::Status::up && evidence.partitioned_nodes.contains(node.name);
  };
  Judgement judgement;
  const auto visit = [&](properties::ActorRoles roles, const sim::SystemView& view) {
    roles.has_atomic_migration = scenario::starts_atomic_migration(evidence.history.scenario);
    judgement =
        judge({roles, view, required, std::ranges::any_of(evidence.members.nodes, is_cut_off),
               evidence.task.procedure, evidence.unserved_slots, evidence.keys, std::move(reads),
               checked.violations},
              evidence.history.recorder());
  };
  const std::string error = visit_snapshot(evidence.members, required, visit);
  if (!error.empty()) results.unchecked.emplace("the final state", error);
  if (judgement.has_unknown_key)
    results.unchecked.emplace(properties::kNoLostWrites, kUnservedKey, /*is_due_to_outage=*/true);
  return judgement;
}

// Removes the results of the checks in the scenario's `skip-checks`.
CheckResults remove_skipped(CheckResults result, const scenario::Scenario& scenario) {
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
  PropertyChecker checker(evidence);
  for (const scenario::CheckSpec& check : evidence.history.checks) {
    const SnapshotResult found = checker.evaluate(check);
    if (is_violated(found) && found.violation.excuse.empty()) return false;
  }
  CheckResults built_in = check_topology(evidence);
  built_in.add(find_needless_outage(evidence));
  built_in.merge(check_replicas(evidence));
  return !contains(remove_skipped(built_in, evidence.history.scenario).violations,
                   sim::Severity::permanent, &Violation::severity);
}

bool needs_final_values(const Evidence& evidence) {
  return evidence.history.is_checked(properties::kNoLostWrites) ||
         (may_escalate(evidence) &&
          !(check_properties(evidence).violations.empty() && evidence.unserved_slots.empty()));
}

FinalJudgement judge_end_state(const Evidence& evidence) {
  const History& history = evidence.history;
  CheckResults others{.unchecked = evidence.unchecked};  // They have their severities.
  FinalJudgement result{judge_evidence(evidence, others)};
  result.damage = select_checked(evidence, put_properties_first(result.damage));
  others.merge(check_final_ttls(evidence));
  others.merge(check_elections(evidence));
  others.add(find_needless_outage(evidence));
  others.merge(check_replicas(evidence));
  if (history.is_checked(properties::kNoLostWrites)) others.merge(history.values.before_writes);
  const CheckResults topology = remove_skipped(check_topology(evidence), history.scenario);
  others.merge({.unchecked = topology.unchecked});
  others.merge({.unchecked = evidence.task.unchecked});
  others = remove_skipped(others, history.scenario);
  for (const Violation& each : others.violations)
    result.damage.push_back({Damage::Kind::property, each});
  if (const auto open = find_slot_left_open(evidence))  // It is a likely cause of the rest.
    result.damage.insert(result.damage.begin(), {Damage::Kind::property, *open});
  std::erase_if(result.damage, [&](const Damage& each) {
    return contains(history.scenario.skipped_checks, each.violation.property);
  });
  const bool has_damage = std::ranges::any_of(
      result.damage, [](auto& each) { return each.violation.severity > sim::Severity::transient; });
  result.outcome.is_unfinished |= has_damage;
  result.defects = topology.violations;
  result.unchecked = others.unchecked;
  if (has_damage) std::erase_if(result.unchecked, [](auto& each) { return each.is_due_to_outage; });
  return result;
}

}  // namespace slotlab::cluster
