// Checks the final state of a cluster: the scenario's properties, and the built-in
// checks that apply to every run. For example, check_replicas() finds a replica whose DEBUG DIGEST
// differs from its master's. A check that cannot be completed is listed as unchecked.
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
                                 bool has_delays) {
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
  if (has_binaries && !is_any_cut_off && !has_delays) result.add(check_failure_flags(members));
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
    const auto reply = cluster.query(node.name, {"DBSIZE"});
    return format_count(reply ? static_cast<std::uint64_t>(reply->number) : 0, "key");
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
      if (is_running_binary(cluster, replica))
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

}  // namespace

FinalJudgement Monitor::finish() {
  const ClusterSnapshot members = take_final_members();
  // The built-in checks run first, because check_properties() advances time to read the keys.
  Judgement replies = check_topology_replies(cluster_, members, participants().delays_messages());
  replies = remove_skipped(replies, scenario_);
  Judgement built_in = check_failovers();
  built_in.add(find_needless_outage(members));
  built_in.merge(check_replicas(cluster_, members));

  Judgement all = check_properties(members);
  all.merge(built_in);  // reported last, because they say less about the cause
  all.unchecked.insert(replies.unchecked.begin(), replies.unchecked.end());
  // A caller may report only the worst of `all`, but a wrong reply is a separate bug.
  return {remove_skipped(all, scenario_), /*defects=*/replies.violations, members,
          find_foreign_nodes(members)};
}

bool Monitor::is_healthy() {
  const ClusterSnapshot members = take_final_members();
  for (const scenario::CheckSpec& check : checks_) {
    const auto found = verdicts_.evaluate_check(check, members);
    // Waiting does not end an excused violation, such as a lost key or an interrupted migration.
    if (found.verdict == sim::Verdict::violated && found.violation.excuse.empty()) return false;
  }
  Judgement built_in = check_topology_replies(cluster_, members, participants().delays_messages());
  built_in.add(find_needless_outage(members));
  built_in.merge(check_replicas(cluster_, members));
  const std::vector<Violation> violations = remove_skipped(built_in, scenario_).violations;
  return std::ranges::count(violations, sim::Severity::permanent, &Violation::severity) == 0;
}

Judgement Monitor::check_properties(const ClusterSnapshot& members) {
  Judgement result;
  for (const scenario::CheckSpec& check : checks_) {
    // The clients of `test` may delete keys, so only their reads can show that one is lost.
    if (analysis_ == properties::kToolTest && check.name() == properties::kNoKeyLoss) continue;
    Judgement found = check_property(check, members);
    for (Violation& violation : found.violations) {
      prefer_worse_violation(violation, members);
      violation.report_as(check.name());  // a violation of Q counts for "P leads to Q"
    }
    result.merge(found);
  }
  if (is_checked(properties::kNoKeyLoss)) result.merge(check_ttls(members));
  participants().add_own_checks(members, result);
  return result;
}

Judgement Monitor::check_property(const scenario::CheckSpec& check,
                                  const ClusterSnapshot& members) {
  if (check.name() == properties::kNoLostWrites && check.modality != sim::Modality::sometimes) {
    RoutingClient& client = participants().prepare_reads();  // a snapshot has no values
    return values_.read_all(client, members, verdicts_.is_down_permanent());
  }
  auto [verdict, violation, reason] = verdicts_.evaluate_check(check, members);
  if (verdict == sim::Verdict::inconclusive)
    return {.unchecked = {Unchecked{check.name(), reason}}};
  if (verdict != sim::Verdict::violated) return {};
  violation.set_rating(verdicts_.find_rating(violation, members));
  return {.violations = {violation}};
}

// An excused violation, such as an open slot, must not hide a worse one that `checks_` omits, such
// as a lost write. Scripts and initial views may do such damage on purpose, and are exempt.
void Monitor::prefer_worse_violation(Violation& violation, const ClusterSnapshot& members) {
  if (violation.excuse.empty() || scenario_.script || !scenario_.views.empty()) return;
  using properties::kNoLostWrites, properties::kSlotHasOwner, properties::kViewsAgree;
  for (const char* name : {kNoLostWrites, kSlotHasOwner, kViewsAgree}) {
    if (is_checked(name)) continue;
    const Judgement found = check_property({.property = {name}, .then = {}}, members);
    for (const Violation& damage : found.violations) {
      if (damage.severity > violation.severity) violation = damage;
    }
    if (violation.excuse.empty()) return;
  }
}

// The `ttl_suspects` should never expire. One that has gained a TTL counts as lost.
Judgement Monitor::check_ttls(const ClusterSnapshot& members) {
  Judgement result;
  for (const std::string& key : values_.ttl_suspects) {
    RoutingClient& client = participants().prepare_reads();
    if (const auto ttl = client.read_even_if_down({"PTTL", key})) {  // in spite of CLUSTERDOWN
      result.add(Values::check_ttl(key, ttl));
    } else {
      result.unchecked.insert(
          explain_failed_read(properties::kNoKeyLoss, key, members, verdicts_.is_down_permanent()));
    }
  }
  return result;
}

Judgement Monitor::check_failovers() {
  Judgement result;
  result.add(history_.undone_failover());
  const auto hides_elections = [&](const Endpoint& node) { return has_incomplete_log(node.name); };
  if (std::ranges::any_of(cluster_.endpoints(), hides_elections)) {
    for (const char* check : {properties::kValidElections, properties::kNoUndoneFailover})
      result.unchecked.emplace(check, "the log level is too high");
  } else {
    result.add(history_.elections().violation());
  }
  return result;
}

// Finds a node in cluster_state:fail, unless a missing owner or a partition explains it.
std::optional<Violation> Monitor::find_needless_outage(const ClusterSnapshot& members) {
  auto ok = verdicts_.evaluate_node_property(properties::kStateOk, members, protocol::kEverySlot);
  if (ok.verdict != sim::Verdict::violated || !has_reachable_owners(members)) return std::nullopt;
  ok.violation.kind = Violation::Kind::needless_outage;
  return ok.violation;
}

// Whether all slots that the servers require have running owners that can reach each other.
bool Monitor::has_reachable_owners(const ClusterSnapshot& members) {
  const SlotRanges slots = participants().list_slots(members);
  ClusterSnapshot running = members;
  std::erase_if(running.nodes, [](const auto& node) { return node.status != sim::Status::up; });
  if (slots.empty() || running.nodes.empty()) return false;
  const bool needs_all_slots =
      query_setting(cluster_, running.nodes.front().name, "cluster-require-full-coverage")
          .value_or(scenario_.servers.require_full_coverage ? "yes" : "no") == "yes";
  const SlotRanges required = needs_all_slots ? protocol::kEverySlot : slots;
  std::set<std::string> running_ids;
  for (const NodeSnapshot& node : running.nodes) {
    if (!node.view || cluster_.is_partitioned(node.name)) return false;
    running_ids.insert(node.view->myself().id);
  }
  for (const NodeSnapshot& node : running.nodes) {
    for (const protocol::NodeLine& line : node.view->nodes) {
      if (!line.slots.empty() && !running_ids.contains(line.id)) return false;
    }
  }
  const auto views = verdicts_.evaluate_node_property(properties::kViewsAgree, running, required);
  return views.verdict == sim::Verdict::holds;
}

// Returns the nodes that own slots in another cluster, so that a report can list them as unchecked.
std::set<std::string> Monitor::find_foreign_nodes(const ClusterSnapshot& members) {
  std::set<std::string> nodes;
  for (const std::string& name : unjoined_) {
    const auto view = is_member(name, members) ? std::nullopt : cluster_.snapshot_node(name).view;
    if (view && !view->myself().slots.empty()) nodes.insert(name);
  }
  return nodes;
}

}  // namespace slotlab::cluster
