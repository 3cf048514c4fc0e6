// During a run, the monitor only records what happens. At the end, finish() takes three steps:
//   1. Take a snapshot of the members: the nodes that belong to the checked cluster.
//   2. Run the built-in checks (check_*), such as whether each replica has its master's data.
//   3. judge() each property: evaluate_check() finds a violation, and rate() looks for an excuse.
// An excuse is documented behaviour that lowers the severity. For example, a slot without an owner
// is excused if its master is permanently down and had no replica. The task is the work of the
// run's operators, such as a migration; `participants_` tells whether it was interrupted.
#include "tools/cluster/monitor/monitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

using properties::ClusterSnapshot;
using properties::kNoOpenSlots, properties::kSlotHasOwner, properties::kViewsAgree;
using properties::kStateOk;
using properties::NodeSnapshot;
using properties::SnapshotResult;

constexpr const char* kUnknownKeys = "the keys of a node are unknown";

bool hides_log_notices(std::string_view option, std::string_view value) {
  return equals_ignore_case(option, "loglevel") &&
         (equals_ignore_case(value, "warning") || equals_ignore_case(value, "nothing"));
}

// Recognizes the reply to CLUSTER SHARDS from Redis 6, which lacks that subcommand.
bool is_unknown_subcommand(const protocol::Reply& error) {
  return to_lower(error.text).starts_with("err unknown subcommand");
}

bool is_satisfied(const SnapshotResult& result) { return result.verdict == sim::Verdict::holds; }
bool is_violated(const SnapshotResult& result) { return result.verdict == sim::Verdict::violated; }
bool is_down(const NodeSnapshot& node) { return node.status >= sim::Status::down; }

bool is_member(const std::string& name, const ClusterSnapshot& members) {
  return std::ranges::count(members.nodes, name, &NodeSnapshot::name) > 0;
}

// Returns the slots that are migrating or importing on a live node.
SlotRanges list_open_ranges(const ClusterSnapshot& members) {
  SlotRanges slots;
  for (const NodeSnapshot& node : members.nodes) {
    if (!node.view || is_down(node)) continue;
    for (const auto* list : {&node.view->myself().migrating, &node.view->myself().importing}) {
      for (const protocol::OpenSlot& open : *list) slots.push_back({open.slot, open.slot});
    }
  }
  return slots;
}

// Finds a key that a master stores in a slot that, in its own view, it does not own.
SnapshotResult find_orphaned_key(const ClusterSnapshot& members, const SlotRanges& ignored = {}) {
  SnapshotResult result{sim::Verdict::holds};
  for (const NodeSnapshot& node : members.nodes) {
    if (is_down(node)) continue;
    if (!node.view || !node.error.empty()) result = {.unknown = kUnknownKeys};
    if (!node.view || !node.view->myself().master) continue;
    for (const auto& [slot, keys] : node.keys) {
      if (keys.empty() || node.view->find_owner(slot) == &node.view->myself()) continue;
      if (contains_slot(ignored, slot)) continue;
      return {sim::Verdict::violated,
              {.property = properties::kNoOrphanedKeys,
               .kind = Violation::Kind::listed_orphan,
               .slots = protocol::SlotRange{slot, slot},
               .key = keys.front(),
               .nodes = {node.name}}};
    }
  }
  return result;
}

// Whether `master`, which is down, had a replica that is still running or can restart.
bool has_surviving_replica(const NodeSnapshot& master, const ClusterSnapshot& members) {
  const std::string& id = master.view->myself().id;
  return std::ranges::any_of(members.nodes, [&](const NodeSnapshot& peer) {
    if (peer.status == sim::Status::permanently_down) return false;
    if (!peer.view) return true;
    const protocol::NodeLine* last_seen = master.view->find_node(peer.view->myself().id);
    return peer.view->myself().master_id == id ||
           (last_seen != nullptr && last_seen->master_id == id);
  });
}

// Returns the slots that some live node lists under another node, and none under `former_owner`.
SlotRanges list_reassigned_slots(const NodeSnapshot& former_owner, const ClusterSnapshot& members) {
  SlotRanges own, others;
  for (const NodeSnapshot& node : members.nodes) {
    if (!node.view || is_down(node)) continue;
    for (const protocol::NodeLine& line : node.view->nodes) {
      SlotRanges& ranges = line.id == former_owner.view->myself().id ? own : others;
      ranges.insert(ranges.end(), line.slots.begin(), line.slots.end());
    }
  }
  return subtract_ranges(std::move(others), own);
}

// Erases from `unjoined` the nodes that `links` connect to a member, directly or through others.
void erase_linked_nodes(const std::vector<std::vector<std::string>>& links,
                        std::set<std::string>& unjoined) {
  for (std::size_t before = 0; before != unjoined.size();) {
    before = unjoined.size();
    for (const std::vector<std::string>& nodes : links) {
      const auto is_unjoined = [&](const std::string& node) { return unjoined.contains(node); };
      if (std::ranges::all_of(nodes, is_unjoined)) continue;
      for (const std::string& node : nodes) unjoined.erase(node);
    }
  }
}

}  // namespace

Monitor::Monitor(Cluster& cluster, const scenario::Scenario& scenario, properties::Backends backend,
                 std::vector<scenario::CheckSpec> named)
    : cluster_(cluster),
      scenario_(scenario),
      backend_(backend),
      checks_(std::move(named)),
      history_(cluster, scenario),
      values_(scenario, history_) {
  for (const properties::PropertyInfo& row : properties::registry()) {
    const std::string name(row.name);
    if (!row.has_predicate() || row.needs_all_owners) continue;  // a built-in check covers it
    const bool is_default = (row.defaults & backend) != 0;
    if (is_default && !is_checked(name))
      checks_.push_back({.property = {name}, .then = {}, .modality = row.modality});
  }
  for (const scenario::NodeSpec& node : scenario.nodes) {
    if (!node.joined) unjoined_.insert(node.name.value);
    for (const auto* options : {&scenario.servers.options, &node.options}) {
      for (const scenario::ServerOption& option : *options) {
        if (hides_log_notices(option.name.value, option.value))
          incomplete_logs_.insert(node.name.value);
      }
    }
  }
  // If no node has joined yet, all of them count as the cluster that the run is about to form.
  if (unjoined_.size() == scenario.nodes.size()) unjoined_.clear();
}

bool Monitor::is_checked(const std::string& name) const {
  return std::ranges::count(checks_, name, &scenario::CheckSpec::name) > 0;
}

std::optional<Violation> Monitor::record_reply(const Exchange& exchange) {
  history_.record_reply(exchange);
  return check_redirection(cluster_, exchange);
}

void Monitor::record_command(const std::string& node, const protocol::Args& args) {
  const std::string command = args.size() > 1 ? to_upper(args[0] + " " + args[1]) : "";
  if (command == "CLUSTER FORGET") has_forgotten_node_ = true;
  if (command.starts_with("CLUSTER ADDSLOTS")) {
    for (const Endpoint& each : cluster_.endpoints()) {
      if (cluster_.status(each.name) >= sim::Status::down) down_at_addslots_.insert(each.name);
    }
  }
  if (command == "CONFIG SET") {
    for (std::size_t i = 3; i < args.size(); i += 2) {
      if (hides_log_notices(args[i - 1], args[i])) incomplete_logs_.insert(node);
    }
  }
  history_.record_command(node, args);
}

bool Monitor::has_incomplete_log(const std::string& node) {
  return incomplete_logs_.contains(node) ||
         hides_log_notices("loglevel", query_setting(cluster_, node, "loglevel").value_or(""));
}

void Monitor::record_removal(const std::string& node) {
  has_forgotten_node_ = true;
  removed_.insert(node);
}

void Monitor::record_new_identity(const std::string& node) {
  NodeSnapshot old = cluster_.snapshot_node(node);
  removed_.insert(node);
  if (!old.view) return;
  old.name = name_old_identity(node);
  old.status = sim::Status::permanently_down;
  old_identities_.push_back(std::move(old));
}

// Where a node lists no keys in a slot, it may be hiding them, so this looks up the known keys.
// SOURCE: Redis 8.8.0, clusterCommand, which counts no keys in a slot that the node does not serve.
ClusterSnapshot Monitor::take_snapshot(const std::vector<protocol::Slot>& key_slots) {
  ClusterSnapshot snapshot = cluster_.snapshot(key_slots);
  for (NodeSnapshot& node : snapshot.nodes) {
    if (!node.view || node.in_sync == true || node.keys.empty()) continue;
    std::vector<std::string> candidates;
    for (const std::string& key : history_.keys()) {
      const auto listed = node.keys.find(protocol::key_slot(key));
      if (listed != node.keys.end() && listed->second.empty()) candidates.push_back(key);
    }
    const std::optional<StoredKeys> hidden = cluster_.read_stored_keys(node.name, candidates);
    if (!hidden) node.error = kUnknownKeys;
    for (const auto& entry : hidden.value_or(StoredKeys{})) {
      node.keys[protocol::key_slot(entry.first)].push_back(entry.first);
    }
  }
  snapshot.nodes.insert(snapshot.nodes.end(), old_identities_.begin(), old_identities_.end());
  return snapshot;
}

ClusterSnapshot Monitor::select_members(ClusterSnapshot snapshot) const {
  return cluster::select_members(std::move(snapshot), unjoined_, removed_);
}

ClusterSnapshot Monitor::take_members() {
  return select_members(take_snapshot(values_.list_slots()));
}

ClusterSnapshot Monitor::take_final_members() {
  ClusterSnapshot snapshot = take_snapshot(values_.list_slots());
  for (NodeSnapshot& node : snapshot.nodes) {
    if (is_final() && node.status == sim::Status::down) node.status = sim::Status::permanently_down;
  }
  return select_members(std::move(snapshot));
}

// A script may build clusters from empty nodes, or remove all members and build one from them. The
// cluster to check is then that of the slot owner that knows the most nodes.
void Monitor::select_formed_cluster() {
  const auto is_original_member = [&](const scenario::NodeSpec& node) {
    return node.joined && !removed_.contains(node.name.value) &&
           cluster_.status(node.name.value) < sim::Status::down;
  };
  if (std::ranges::any_of(scenario_.nodes, is_original_member)) return;
  const bool had_members = std::ranges::any_of(scenario_.nodes, &scenario::NodeSpec::joined);
  // Returns the number of nodes that a candidate with slots knows, and 0 for any other node.
  const auto rank = [&](const NodeSnapshot& node) -> std::size_t {
    const bool is_reused = removed_.contains(node.name) && node.status == sim::Status::up;
    const bool is_candidate = is_reused || !had_members;
    const bool owns_slots = node.view && !node.view->myself().slots.empty();
    return is_candidate && owns_slots ? node.view->nodes.size() : 0;
  };
  const ClusterSnapshot all = cluster_.snapshot();
  const NodeSnapshot& owner = *std::ranges::max_element(all.nodes, {}, rank);
  if (rank(owner) == 0) return;  // no candidate owns slots
  if (had_members) {
    removed_.erase(owner.name);  // the script has formed the new cluster from removed nodes
    return;
  }
  // The owner is now the only member. await_quiescence() adds the nodes that are linked to it.
  for (const NodeSnapshot& node : all.nodes) {
    if (node.name != owner.name) unjoined_.insert(node.name);
  }
}

Quiescence Monitor::await_quiescence(QuiescenceOptions options) {
  if (scenario_.script) select_formed_cluster();
  erase_linked_nodes(links_, unjoined_);
  options.node_timeout = sim::milliseconds(scenario_.servers.node_timeout_ms);
  options.was_disrupted = history_.was_disrupted();
  options.has_forgotten_node = has_forgotten_node_;
  options.unjoined = unjoined_;
  options.removed = removed_;
  const Quiescence result = cluster::await_quiescence(cluster_, options);
  if (history_.was_disrupted()) history_.observe_all();
  return result;
}

// Finds an initial key of which no member has a copy. Prefers a loss without an excuse.
SnapshotResult Monitor::find_lost_key(const ClusterSnapshot& members) const {
  SnapshotResult worst{sim::Verdict::holds};
  bool is_known = true;
  for (const scenario::NodeSpec& node : scenario_.nodes) {
    if (!node.joined && !is_member(node.name.value, members)) continue;
    for (const scenario::KeysInSlot& slot : node.keys) {
      for (const auto& key : slot.names) {
        const std::optional<bool> exists = has_copy(key.value, members);
        if (!exists.has_value()) is_known = false;
        if (exists.value_or(true)) continue;
        Violation lost{.property = properties::kNoKeyLoss,
                       .kind = Violation::Kind::unlisted_key,
                       .key = key.value};
        lost.rate(history_.rate_loss(key.value, kKeyExists, is_final()));
        if (lost.excuse.empty()) return {sim::Verdict::violated, lost};
        if (is_satisfied(worst)) worst = {sim::Verdict::violated, lost};
      }
    }
  }
  return is_known ? worst : SnapshotResult{.unknown = kUnknownKeys};
}

// Evaluates a node property for `slots`. kNoKeyLoss and kNoOrphanedKeys ignore that argument.
SnapshotResult Monitor::evaluate_slots(const std::string& property, const ClusterSnapshot& members,
                                       const SlotRanges& slots) const {
  if (property == properties::kNoKeyLoss) return find_lost_key(members);
  if (property == properties::kNoOrphanedKeys) return find_orphaned_key(members);
  if (!is_snapshot_property(*properties::find_property(property))) {
    return {.unknown = "it cannot be evaluated on server binaries"};
  }
  // The slots of nodes that have never joined belong to another cluster, and are not checked.
  SlotRanges foreign;
  for (const scenario::NodeSpec& node : scenario_.nodes) {
    if (node.joined || is_member(node.name.value, members)) continue;
    for (const auto& range : node.slots) foreign.push_back(range.value);
  }
  const SlotRanges checked = subtract_ranges(slots, foreign);
  const bool is_per_slot =
      property == kNoOpenSlots || property == kSlotHasOwner || property == kViewsAgree;
  if (is_per_slot && checked.empty()) return {sim::Verdict::holds};
  return properties::evaluate_property(property, members, checked);
}

SnapshotResult Monitor::evaluate(const std::string& property,
                                 const ClusterSnapshot& members) const {
  const properties::PropertyInfo& row = *properties::find_property(property);
  const bool is_goal = row.modality == sim::Modality::sometimes && (row.backends & backend_) != 0;
  if (is_goal || row.input == properties::Input::actors)
    return participants_->evaluate(row, members);
  const SlotRanges slots = participants_->list_slots(members);
  SnapshotResult result = evaluate_slots(property, members, slots);
  if (property != kNoOpenSlots || !is_violated(result)) return result;
  // An interrupted migration may leave its slot open, so look for another open slot first.
  const SlotRanges finished = subtract_ranges(slots, participants_->list_interrupted_slots());
  const SnapshotResult unexcused = evaluate_slots(property, members, finished);
  if (is_violated(unexcused)) return unexcused;
  result.violation.rate(properties::classify({.is_unfinished = true, .was_interrupted = true}));
  return result;
}

// `P leads to Q` is violated if Q is false in the end, and P has held since Q last did.
SnapshotResult Monitor::evaluate_check(const scenario::CheckSpec& check,
                                       const ClusterSnapshot& members) const {
  if (check.modality == sim::Modality::sometimes)
    return {sim::Verdict::holds};  // no run violates it
  if (check.modality != sim::Modality::leads_to) return evaluate(check.property.value, members);
  const SnapshotResult consequent = evaluate(check.then, members);
  const bool has_premise_held = awaited_.contains(check.name());
  if (!is_violated(consequent) || has_premise_held) return consequent;
  if (is_satisfied(evaluate(check.property.value, members))) return consequent;
  // P was never seen to hold. That is conclusive only for a P about operators or clients, as they
  // change only in steps and faults, and sample_premises() runs after each of those.
  if (properties::find_property(check.property.value)->input == properties::Input::actors) {
    return {sim::Verdict::holds};
  }
  return {.unknown = "the premise may have held between two steps"};
}

void Monitor::sample_premises() {
  for (const scenario::CheckSpec& check : checks_) {
    if (check.modality != sim::Modality::leads_to) continue;
    // A finished procedure stays finished, so the final state suffices.
    if (check.property.value == properties::kProcedureDone) continue;
    const ClusterSnapshot members = take_members();
    if (is_satisfied(evaluate(check.property.value, members))) awaited_.insert(check.name());
    if (is_satisfied(evaluate(check.then, members))) awaited_.erase(check.name());
  }
}

// Returns the slots that may lack an owner because `owner` is permanently down: those that no other
// node has taken. If an operator has reassigned some by hand (after FORGET, or with ADDSLOTS),
// leaving out the rest is the operator's mistake, and the result is empty.
SlotRanges Monitor::list_lost_slots(const NodeSnapshot& owner,
                                    const ClusterSnapshot& members) const {
  const protocol::NodeLine& line = owner.view->myself();
  const SlotRanges reassigned = intersect_ranges(line.slots, list_reassigned_slots(owner, members));
  const bool is_forgotten = std::ranges::any_of(members.nodes, [&](const NodeSnapshot& node) {
    return node.view && !is_down(node) && node.view->find_node(line.id) == nullptr;
  });
  if (!reassigned.empty() && (is_forgotten || down_at_addslots_.contains(owner.name))) return {};
  return subtract_ranges(line.slots, reassigned);
}

// Looks for an excuse for the violation. Permanently down masters excuse it if the property holds
// without their slots. Otherwise an unfinished task or a partition may excuse it.
properties::Rating Monitor::rate(const Violation& violation, const ClusterSnapshot& members) {
  const std::string& property = violation.row();
  // find_lost_key() has already rated a lost key, and evaluate() a slot that may stay open.
  const bool is_rated = property == properties::kNoKeyLoss || !violation.excuse.empty();
  if (is_rated) return {violation.severity, violation.excuse};
  if (const auto rating = participants_->rate(property)) return *rating;
  const bool needs_owners =
      property == kSlotHasOwner || property == kViewsAgree || property == kStateOk;
  SlotRanges unexcused = participants_->list_slots(members);
  if (!needs_owners) return rate_by_task(property, members, unexcused);
  std::map<protocol::Slot, properties::Rating> excuses;  // by the first slot of each lost master
  for (const NodeSnapshot& node : members.nodes) {
    if (node.status != sim::Status::permanently_down || !node.view) continue;
    if (history_.is_shut_down(node.name)) continue;  // by an operator, which is no excuse
    const SlotRanges owned = list_lost_slots(node, members);
    const properties::Rating rating =
        properties::classify({.holder = node.name,
                              .holder_was_master = node.view->myself().master,
                              .holder_is_gone = true,
                              .is_only_copy = !has_surviving_replica(node, members)});
    if (rating.excuse.empty() || owned.empty()) continue;
    excuses.emplace(owned.front().first, rating);
    unexcused = subtract_ranges(std::move(unexcused), owned);
    if (property == kStateOk) {
      // One slot without an owner can take the whole cluster down.
      if (is_violated(evaluate_slots(kSlotHasOwner, members, owned))) return rating;
    } else if (is_satisfied(evaluate_slots(property, members, unexcused))) {
      return excuses.begin()->second;  // that of the lowest slot
    }
  }
  return rate_by_task(property, members, unexcused);
}

// Rates a violation in `slots` that only an unfinished task or a partition can excuse.
properties::Rating Monitor::rate_by_task(const std::string& property,
                                         const ClusterSnapshot& members, const SlotRanges& slots) {
  properties::LossFacts task = participants_->describe_task(property);
  const auto is_cut_off = [&](const NodeSnapshot& node) {
    return node.status == sim::Status::up && cluster_.is_partitioned(node.name);
  };
  // A partition explains differing views, but not a slot that no node claims.
  task.is_partitioned = property != kSlotHasOwner && std::ranges::any_of(members.nodes, is_cut_off);
  // Open slots mean that the task is unfinished. They also explain differing views, because a node
  // ignores gossip about a slot that it is importing.
  const SlotRanges open = list_open_ranges(members);
  bool is_only_in_open_slots = property == kNoOpenSlots;
  if (property == kViewsAgree) {
    const SnapshotResult rest = evaluate_slots(property, members, subtract_ranges(slots, open));
    is_only_in_open_slots = is_satisfied(rest);
  } else if (property == properties::kNoOrphanedKeys) {
    is_only_in_open_slots = is_satisfied(find_orphaned_key(members, open));
  }
  if (is_only_in_open_slots) task.is_unfinished = true;
  return properties::classify(task);
}

Judgement Monitor::judge(const scenario::CheckSpec& check, const ClusterSnapshot& members) {
  if (check.name() == properties::kNoLostWrites && check.modality != sim::Modality::sometimes) {
    return values_.read_all(participants_->prepare_reads(), members, is_final());
  }
  Judgement result;
  SnapshotResult found = evaluate_check(check, members);
  if (is_violated(found)) {
    found.violation.rate(rate(found.violation, members));
    result.violations.push_back(std::move(found.violation));
  } else if (found.verdict == sim::Verdict::inconclusive) {
    result.unchecked.emplace(check.name(), found.unknown);
  }
  return result;
}

// An excused violation, such as an open slot, must not hide a worse one that `checks_` omits, such
// as a lost write. Scripts and initial views may do such damage on purpose, and are exempt.
void Monitor::prefer_unchecked_damage(Violation& violation, const ClusterSnapshot& members) {
  if (violation.excuse.empty() || scenario_.script || !scenario_.views.empty()) return;
  for (const char* name : {properties::kNoLostWrites, kSlotHasOwner, kViewsAgree}) {
    if (is_checked(name)) continue;
    for (const Violation& damage : judge({.property = {name}, .then = {}}, members).violations) {
      if (damage.severity > violation.severity) violation = damage;
    }
    if (violation.excuse.empty()) return;
  }
}

bool Monitor::is_skipped(const std::string& check) const {
  return std::ranges::count(scenario_.skipped_checks, check) > 0;
}

void Monitor::add(Judgement& result, const std::optional<Violation>& violation) const {
  if (violation && !is_skipped(violation->property)) result.violations.push_back(*violation);
}

void Monitor::add_unchecked(Judgement& result, const char* check, const std::string& reason) const {
  if (!is_skipped(check)) result.unchecked.emplace(check, reason);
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
  return is_satisfied(evaluate_slots(kViewsAgree, running, required));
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

void Monitor::check_service(const ClusterSnapshot& members, Judgement& result) {
  SnapshotResult state = evaluate_slots(kStateOk, members, protocol::kEverySlot);
  if (!is_violated(state) || !should_serve(members)) return;
  state.violation.kind = Violation::Kind::needless_outage;
  add(result, state.violation);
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

// A key that has gained a TTL counts as lost, since it will expire.
void Monitor::check_expiries(const ClusterSnapshot& members, Judgement& result) {
  for (const std::string& key : values_.ttl_suspects) {
    const auto ttl = participants_->prepare_reads().read_even_if_down({"PTTL", key});
    if (!ttl)
      add_unchecked(result, properties::kNoKeyLoss, explain_failed_read(key, members, is_final()));
    add(result, Values::check_ttl(key, ttl));
  }
}

void Monitor::check_failovers(Judgement& result) {
  add(result, history_.undone_failover());
  for (const Endpoint& node : cluster_.endpoints()) {
    if (!has_incomplete_log(node.name)) continue;
    for (const char* check : {properties::kValidElections, properties::kNoUndoneFailover}) {
      add_unchecked(result, check, "the log level is too high");
    }
    return;
  }
  add(result, history_.elections().violation());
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
    const bool has_shards = shards && (!shards->is_error() || is_unknown_subcommand(*shards));
    if (!slots || slots->is_error() || !has_shards) {
      add_unchecked(result, properties::kTopologyRepliesAgree, "CLUSTER SLOTS or SHARDS failed");
      continue;
    }
    add(result, check_slots_reply(node, *slots));
    if (!shards->is_error()) add(result, check_shards_reply(node, *shards));
  }
  if (has_binaries && is_connected) add(result, check_failure_flags(members));
  return result;
}

bool Monitor::is_healthy() {
  const ClusterSnapshot members = take_final_members();
  for (const scenario::CheckSpec& check : checks_) {
    const SnapshotResult found = evaluate_check(check, members);
    // Waiting does not end an excused violation, such as a lost key or an interrupted migration.
    if (is_violated(found) && found.violation.excuse.empty()) return false;
  }
  Judgement result = check_topology(members);
  check_service(members, result);
  check_replicas(members, result);
  return std::ranges::count(result.violations, sim::Severity::permanent, &Violation::severity) == 0;
}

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
      prefer_unchecked_damage(violation, members);
      violation.report_as(check.name());
      add(result, violation);
    }
    result.unchecked.merge(found.unchecked);
  }
  if (is_checked(properties::kNoKeyLoss)) check_expiries(members, result);
  participants_->add_own_checks(members, result);
  for (const Violation& violation : built_in.violations) add(result, violation);
  result.unchecked.merge(built_in.unchecked);
  result.unchecked.merge(topology.unchecked);
  result.defects = std::move(topology.violations);
  for (const std::string& name : unjoined_) {
    const auto view = is_member(name, members) ? std::nullopt : cluster_.snapshot_node(name).view;
    if (view && !view->myself().slots.empty()) result.foreign_nodes.insert(name);
  }
  return result;
}

}  // namespace slotlab::cluster
