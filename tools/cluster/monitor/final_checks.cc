// Checks the final state of the `members`, the nodes that belong to the checked cluster. There are
// the properties that a scenario can name, and built-in checks that apply to every run. Each check
// returns a Judgement: the violations that it has found, and what it was unable to check.
// A violation has an excuse if it is documented behaviour, like a slot that an interrupted
// migration has left open. It is then less severe than one without an excuse.
#include "models/properties/violation_kinds.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/cluster/monitor/monitor.h"

namespace slotlab::cluster {
namespace {

// Model nodes do not answer query(), so the checks of replies and digests skip them.
bool is_running_binary(Cluster& cluster, const NodeSnapshot& node) {
  return node.status == sim::Status::up && node.view && cluster.query(node.name, {"PING"});
}

void check_slots_and_shards(Cluster& cluster, const NodeSnapshot& node, Judgement& result) {
  const auto slots = cluster.query(node.name, {"CLUSTER", "SLOTS"});
  const auto shards = cluster.query(node.name, {"CLUSTER", "SHARDS"});
  const auto has_failed = [](const auto& reply) { return !reply || reply->is_error(); };
  const bool predates_shards =  // as Redis 6 does
      shards && to_lower(shards->text).starts_with("err unknown subcommand");
  if (has_failed(slots) || (has_failed(shards) && !predates_shards)) {
    result.unchecked.emplace(properties::kTopologyRepliesAgree, "CLUSTER SLOTS or SHARDS failed");
    return;
  }
  result.add(check_slots_reply(node, *slots));
  if (!predates_shards) result.add(check_shards_reply(node, *shards));
}

// Checks what binaries tell their clients about addresses, slots and failed nodes.
Judgement check_topology_replies(Cluster& cluster, const ClusterSnapshot& members,
                                 const Participants& participants) {
  Judgement result;
  bool has_binaries = false;
  for (const NodeSnapshot& node : members.nodes) {
    if (!is_running_binary(cluster, node)) continue;
    has_binaries = true;
    result.add(check_own_address(cluster, node));
    check_slots_and_shards(cluster, node, result);
  }
  // A pause, a partition or a delay can justify a FAIL or PFAIL flag on a running node.
  const bool is_any_cut_off = std::ranges::any_of(members.nodes, [&](const NodeSnapshot& node) {
    if (node.status == sim::Status::paused) return true;
    return node.status == sim::Status::up && node.view && cluster.is_partitioned(node.name);
  });
  if (has_binaries && !is_any_cut_off && !participants.delays_messages())
    result.add(check_failure_flags(members));
  return result;
}

Judgement check_replica(Cluster& cluster, const NodeSnapshot& replica, const NodeSnapshot& master) {
  if (!replica.in_sync.value_or(false)) {
    std::string reason = replica.name + " is not in sync with " + master.name;
    if (master.view->myself().replica) reason += ", itself a replica";
    return {.unchecked = {Unchecked{properties::kReplicasAgree, reason}}};
  }
  const auto copy = cluster.query(replica.name, {"DEBUG", "DIGEST"});
  const auto original = cluster.query(master.name, {"DEBUG", "DIGEST"});
  if (!copy || !original || copy->is_error() || original->is_error())
    return {.unchecked = {Unchecked{properties::kReplicasAgree, "DEBUG DIGEST failed"}}};
  if (copy->text == original->text) return {};
  const auto count_keys = [&](const NodeSnapshot& node) {
    return format_count(query_key_count(cluster, node.name).value_or(0), "key");
  };
  return {.violations = {{.property = properties::kReplicasAgree,
                          .nodes = {replica.name, master.name},
                          .values = {count_keys(replica), count_keys(master)}}}};
}

Judgement check_replicas(Cluster& cluster, const ClusterSnapshot& members) {
  Judgement result;
  for (const NodeSnapshot& replica : members.nodes) {
    for (const NodeSnapshot& master : members.nodes) {
      if (master.status != sim::Status::up || !master.view || !replica.view) continue;
      if (master.view->myself().id != replica.view->myself().master_id) continue;
      if (!is_running_binary(cluster, replica)) continue;
      // A replica that is cut off cannot reach its master's offset, so the check does not apply.
      if (replica.in_sync.value_or(false) || !cluster.is_partitioned(replica.name))
        result.merge(check_replica(cluster, replica, master));
    }
  }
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

// Checks that no old master has undone a failover, and that each election had a single winner.
Judgement check_failovers(const Cluster& cluster, Monitor& monitor) {
  Judgement result;
  result.add(monitor.history().undone_failover());
  const auto hides_votes = [&](const auto& node) { return monitor.has_incomplete_log(node.name); };
  if (std::ranges::any_of(cluster.endpoints(), hides_votes)) {
    for (const char* check : {properties::kValidElections, properties::kNoUndoneFailover})
      result.unchecked.emplace(check, "the log level is too high");
  } else {
    result.add(monitor.history().elections().violation());
  }
  return result;
}

// Evaluates checks in the final state. The participants are the run's operators and clients.
struct FinalChecks {
  Cluster& cluster;
  const scenario::Scenario& scenario;
  Monitor& monitor;
  const Verdicts& verdicts;
  const ClusterSnapshot& members;

  // Whether all slots that the servers require have running owners that can reach each other.
  bool has_reachable_owners() const {
    const SlotRanges slots = verdicts.participants().list_slots(members);  // those in use
    ClusterSnapshot running = members;
    std::erase_if(running.nodes, [](const auto& node) { return node.status != sim::Status::up; });
    if (slots.empty() || running.nodes.empty()) return false;
    const bool needs_all_slots =
        query_setting(cluster, running.nodes.front().name, "cluster-require-full-coverage")
            .value_or(scenario.servers.require_full_coverage ? "yes" : "no") == "yes";
    const SlotRanges required = needs_all_slots ? protocol::kEverySlot : slots;
    std::set<std::string> running_ids;
    for (const NodeSnapshot& node : running.nodes) {
      if (!node.view || cluster.is_partitioned(node.name)) return false;
      running_ids.insert(node.view->myself().id);
    }
    for (const NodeSnapshot& node : running.nodes) {
      for (const protocol::NodeLine& line : node.view->nodes) {
        if (!line.slots.empty() && !running_ids.contains(line.id)) return false;
      }
    }
    return is_satisfied(verdicts.check_views(properties::kViewsAgree, running, required));
  }

  // Checks that no node is in cluster_state:fail without a reason, and that replicas have all keys.
  Judgement check_outage_and_replicas() const {
    Judgement result;
    SnapshotResult state =
        verdicts.check_views(properties::kStateOk, members, protocol::kEverySlot);
    if (is_violated(state) && has_reachable_owners()) {
      state.violation.kind = Violation::Kind::needless_outage;
      result.add(state.violation);
    }
    result.merge(check_replicas(cluster, members));
    return result;
  }

  // A TTL suspect is a key that must never expire, but to which RESTORE may have given a TTL.
  Judgement check_ttls() const {
    Judgement result;
    for (const std::string& key : monitor.values().ttl_suspects) {
      if (monitor.values().is_unchecked(key)) continue;
      RoutingClient& client = verdicts.participants().prepare_reads();
      if (const auto ttl = client.read_even_if_down({"PTTL", key})) {  // in spite of CLUSTERDOWN
        result.add(monitor.values().check_ttl(key, ttl));
      } else {
        result.merge(monitor.values().judge_failed_read(properties::kNoKeyLoss, key, members,
                                                        verdicts.do_down_nodes_stay_down()));
      }
    }
    return result;
  }

  Judgement check_property(const scenario::CheckSpec& check) const {
    if (check.name() == properties::kNoLostWrites && check.modality != sim::Modality::sometimes) {
      RoutingClient& client = verdicts.participants().prepare_reads();  // a snapshot has no values
      return monitor.values().read_all(client, members, verdicts.do_down_nodes_stay_down());
    }
    auto [verdict, violation, reason] = verdicts.evaluate_check(check, members);
    if (verdict == sim::Verdict::inconclusive)
      return {.unchecked = {Unchecked{check.name(), reason}}};
    if (verdict != sim::Verdict::violated) return {};
    // Only its own history can excuse a lost key. For anything else, the cluster's state may do so.
    if (violation.excuse.empty() && violation.detected_by() != properties::kNoKeyLoss)
      violation.set_rating(monitor.rate(violation.detected_by(), members));
    return {.violations = {violation}};
  }

  // Suppose that a scenario checks only for open slots, and an open slot has an excuse. The run
  // would look harmless even if it had also lost a write. So this returns a more severe violation
  // of a basic property if there is one, and otherwise `excused` itself.
  Violation escalate(const Violation& excused) const {
    // A script may remove keys or slots on purpose, and `views` makes nodes disagree from the
    // start.
    if (scenario.script || !scenario.views.empty()) return excused;
    using properties::kNoLostWrites, properties::kSlotHasOwner, properties::kViewsAgree;
    for (const char* name : {kNoLostWrites, kSlotHasOwner, kViewsAgree}) {
      if (monitor.is_checked(name)) continue;  // so it is reported anyway
      for (const Violation& other : check_property({.property = {name}, .then = {}}).violations) {
        if (other.severity > excused.severity) return other;
      }
    }
    return excused;
  }

  // The property no-key-loss has two parts: each initial key still exists, and none is about to
  // expire. `slotlab test` checks only the second, because its clients may delete keys.
  Judgement check_properties() const {
    Judgement result;
    for (const scenario::CheckSpec& check : monitor.checks()) {
      if (verdicts.is_tool_test() && check.name() == properties::kNoKeyLoss) continue;
      Judgement found = check_property(check);
      for (Violation& violation : found.violations) {
        if (!violation.excuse.empty()) violation = escalate(violation);
        violation.report_as(check.name());
      }
      result.merge(found);
    }
    if (monitor.is_checked(properties::kNoKeyLoss)) result.merge(check_ttls());
    verdicts.participants().add_own_checks(members, result);
    return result;
  }
};

}  // namespace

FinalJudgement Monitor::finish() {
  const ClusterSnapshot members = take_final_members();
  const FinalChecks final_checks{cluster_, scenario_, *this, verdicts_, members};
  const Judgement replies = check_topology_replies(cluster_, members, verdicts_.participants());
  const Judgement failovers = check_failovers(cluster_, *this);
  const Judgement outage_and_replicas = final_checks.check_outage_and_replicas();
  // The properties are checked last, because reading the keys advances time. They are listed first,
  // because they say most about the cause.
  Judgement result = final_checks.check_properties();
  result.merge(failovers);
  result.merge(outage_and_replicas);
  // Wrong topology replies are separate bugs of the server, so they are returned in their own list.
  result.merge({.unchecked = replies.unchecked});
  const std::vector<Violation> defects = remove_skipped(replies, scenario_).violations;
  const std::set<std::string> foreign_nodes = membership_.find_foreign_nodes(cluster_, members);
  return {remove_skipped(result, scenario_), defects, members, foreign_nodes};
}

// Returns false if waiting may still improve the result of finish(): a property is violated without
// an evident excuse, or a built-in check finds a severe violation. Past failovers cannot improve.
bool Monitor::is_healthy() {
  const ClusterSnapshot members = take_final_members();
  for (const scenario::CheckSpec& check : checks_) {
    const auto found = verdicts_.evaluate_check(check, members);
    if (is_violated(found) && found.violation.excuse.empty()) return false;
  }
  const FinalChecks final_checks{cluster_, scenario_, *this, verdicts_, members};
  Judgement built_in = check_topology_replies(cluster_, members, verdicts_.participants());
  built_in.merge(final_checks.check_outage_and_replicas());
  const std::vector<Violation> violations = remove_skipped(built_in, scenario_).violations;
  return !contains(violations, sim::Severity::permanent, &Violation::severity);
}

}  // namespace slotlab::cluster
