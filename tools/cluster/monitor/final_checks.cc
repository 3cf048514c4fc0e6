// Checks the final state of a cluster: the scenario's properties (see judge()), and the built-in
// checks that apply to every run. For example, check_replicas() finds a replica whose DEBUG DIGEST
// differs from its master's. A check that cannot be completed is listed as unchecked.
#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/cluster/monitor/monitor.h"

namespace slotlab::cluster {

using properties::ClusterSnapshot, properties::NodeSnapshot;

FinalJudgement Monitor::finish() {
  FinalJudgement result;
  const ClusterSnapshot& members = result.members = take_final_members();
  // The built-in checks run first, because reading the values advances time. Their violations are
  // reported last, because they say less about the cause.
  Judgement topology = check_topology(members);
  Judgement built_in;
  check_failovers(built_in);
  check_service(members, built_in);
  check_replicas(members, built_in);
  for (const scenario::CheckSpec& check : checks_) {
    // The clients of `test` may delete keys, so only their reads can show that one is lost.
    if (backend_ == properties::kToolTest && check.name() == properties::kNoKeyLoss) continue;
    Judgement found = judge(check, members);
    for (Violation& violation : found.violations) {
      prefer_worse_violation(violation, members);  // an excused one must not hide other damage
      violation.report_as(check.name());           // a violation of Q counts for "P leads to Q"
      add(result, violation);
    }
    result.unchecked.merge(found.unchecked);
  }
  if (is_checked(properties::kNoKeyLoss)) check_expiries(members, result);
  participants_->add_own_checks(members, result);
  result.merge(built_in);
  result.unchecked.merge(topology.unchecked);
  result.defects = std::move(topology.violations);
  for (const std::string& name : unjoined_) {
    const auto view = is_member(name, members) ? std::nullopt : cluster_.snapshot_node(name).view;
    if (view && !view->myself().slots.empty()) result.foreign_nodes.insert(name);
  }
  return result;
}

bool Monitor::is_healthy() {
  const ClusterSnapshot members = take_final_members();
  for (const scenario::CheckSpec& check : checks_) {
    const auto found = evaluate_check(check, members);
    // Waiting does not end an excused violation, such as a lost key or an interrupted migration.
    if (found.verdict == sim::Verdict::violated && found.violation.excuse.empty()) return false;
  }
  Judgement result = check_topology(members);
  check_service(members, result);
  check_replicas(members, result);
  return std::ranges::count(result.violations, sim::Severity::permanent, &Violation::severity) == 0;
}

// Checks the topology replies of binaries. Model nodes are skipped: their replies cannot disagree.
Judgement Monitor::check_topology(const ClusterSnapshot& members) {
  Judgement result;
  bool has_binaries = false, is_connected = !participants_->delays_messages();
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status == sim::Status::paused) is_connected = false;
    if (node.status != sim::Status::up || !node.view) continue;
    if (cluster_.is_partitioned(node.name)) is_connected = false;
    const auto slots = cluster_.query(node.name, {"CLUSTER", "SLOTS"});
    if (!slots && !cluster_.query(node.name, {"PING"})) continue;  // only binaries answer query()
    has_binaries = true;
    add(result, check_own_address(cluster_, node));
    const auto shards = cluster_.query(node.name, {"CLUSTER", "SHARDS"});
    const bool lacks_command =  // as in Redis 6
        shards && to_lower(shards->text).starts_with("err unknown subcommand");
    const bool has_shards = shards && (!shards->is_error() || lacks_command);
    if (!slots || slots->is_error() || !has_shards) {
      add_unchecked(result, properties::kTopologyRepliesAgree, "CLUSTER SLOTS or SHARDS failed");
      continue;
    }
    add(result, check_slots_reply(node, *slots));
    if (!shards->is_error()) add(result, check_shards_reply(node, *shards));
  }
  // A pause, a partition or a delay can justify a FAIL or PFAIL flag on a running node.
  if (has_binaries && is_connected) add(result, check_failure_flags(members));
  return result;
}

void Monitor::check_failovers(Judgement& result) {
  add(result, history_.undone_failover());
  for (const Endpoint& node : cluster_.endpoints()) {
    if (!has_incomplete_log(node.name)) continue;  // elections are read from the logs
    for (const char* check : {properties::kValidElections, properties::kNoUndoneFailover}) {
      add_unchecked(result, check, "the log level is too high");
    }
    return;
  }
  add(result, history_.elections().violation());
}

// Reports a node in cluster_state:fail, unless a missing owner or a partition explains it.
void Monitor::check_service(const ClusterSnapshot& members, Judgement& result) {
  auto state = evaluate_slots(properties::kStateOk, members, protocol::kEverySlot);
  if (state.verdict != sim::Verdict::violated || !should_serve(members)) return;
  state.violation.kind = Violation::Kind::needless_outage;
  add(result, state.violation);
}

// Whether all slots that the servers require have running owners that can reach each other.
bool Monitor::should_serve(const ClusterSnapshot& members) {
  const SlotRanges slots = participants_->list_slots(members);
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
  return evaluate_slots(properties::kViewsAgree, running, required).verdict == sim::Verdict::holds;
}

void Monitor::check_replicas(const ClusterSnapshot& members, Judgement& result) {
  for (const NodeSnapshot& replica : members.nodes) {
    if (replica.status != sim::Status::up || !replica.view) continue;
    for (const NodeSnapshot& master : members.nodes) {
      if (master.status != sim::Status::up || !master.view) continue;
      if (master.view->myself().id != replica.view->myself().master_id) continue;
      if (!cluster_.query(replica.name, {"PING"})) continue;  // only binaries answer query()
      if (replica.in_sync == true) {
        check_replica(replica.name, master.name, result);
      } else {
        add_unchecked(result, properties::kReplicasAgree,
                      fmt::format("{} is not in sync with {}{}", replica.name, master.name,
                                  master.view->myself().replica ? ", itself a replica" : ""));
      }
    }
  }
}

void Monitor::check_replica(const std::string& replica, const std::string& master,
                            Judgement& result) {
  const auto copy = cluster_.query(replica, {"DEBUG", "DIGEST"});
  const auto original = cluster_.query(master, {"DEBUG", "DIGEST"});
  if (!copy || !original || copy->is_error() || original->is_error()) {
    return add_unchecked(result, properties::kReplicasAgree, "DEBUG DIGEST failed");
  }
  if (copy->text == original->text) return;
  const auto count_keys = [&](const std::string& node) {
    const auto reply = cluster_.query(node, {"DBSIZE"});
    return format_count(reply ? static_cast<std::uint64_t>(reply->number) : 0, "key");
  };
  add(result, Violation{.property = properties::kReplicasAgree,
                        .nodes = {replica, master},
                        .values = {count_keys(replica), count_keys(master)}});
}

// A key that has gained a TTL counts as lost, since it will expire.
void Monitor::check_expiries(const ClusterSnapshot& members, Judgement& result) {
  for (const std::string& key : values_.ttl_suspects) {
    const auto ttl = participants_->prepare_reads().read_even_if_down({"PTTL", key});
    if (!ttl)
      add_unchecked(result, properties::kNoKeyLoss, explain_failed_read(key, members, is_final()));
    add(result, Values::check_ttl(key, ttl));
  }
}

void Monitor::add(Judgement& result, const std::optional<Violation>& violation) const {
  if (violation && !is_skipped(violation->property)) result.violations.push_back(*violation);
}

void Monitor::add_unchecked(Judgement& result, const char* check, const std::string& reason) const {
  if (!is_skipped(check)) result.unchecked.emplace(check, reason);
}

bool Monitor::is_skipped(const std::string& check) const {
  return std::ranges::count(scenario_.skipped_checks, check) > 0;
}

}  // namespace slotlab::cluster
