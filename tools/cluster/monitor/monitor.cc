// Follows a run, to know which nodes are members of the checked cluster at its end. For example, a
// node with `joined: false` becomes a member once CLUSTER MEET links it to one, and a node may
// leave with --cluster del-node. final_checks.cc then checks the members.
#include "tools/cluster/monitor/monitor.h"

#include <algorithm>

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

bool hides_log_notices(std::string_view option, std::string_view value) {
  return equals_ignore_case(option, "loglevel") &&
         (equals_ignore_case(value, "warning") || equals_ignore_case(value, "nothing"));
}

// Erases from `unjoined` the nodes that `links` connect to a member, directly or through others.
void erase_linked_nodes(const std::vector<std::vector<std::string>>& links,
                        std::set<std::string>& unjoined) {
  for (std::size_t before = 0; before != unjoined.size();) {  // until a pass erases nothing
    before = unjoined.size();
    for (const std::vector<std::string>& nodes : links) {
      const auto is_unjoined = [&](const std::string& node) { return unjoined.contains(node); };
      if (std::ranges::all_of(nodes, is_unjoined)) continue;
      for (const std::string& node : nodes) unjoined.erase(node);
    }
  }
}

// Returns the owner of slots that knows the most nodes, or nullopt if there is no owner.
std::optional<std::string> find_best_connected_owner(std::vector<NodeSnapshot> nodes) {
  std::erase_if(nodes, [](auto& node) { return !node.view || node.view->myself().slots.empty(); });
  if (nodes.empty()) return std::nullopt;
  const auto count_known = [](const NodeSnapshot& node) { return node.view->nodes.size(); };
  return std::ranges::max_element(nodes, {}, count_known)->name;
}

}  // namespace

Monitor::Monitor(Cluster& cluster, const scenario::Scenario& scenario,
                 properties::Backends analysis, std::vector<scenario::CheckSpec> named)
    : cluster_(cluster),
      scenario_(scenario),
      analysis_(analysis),
      checks_(std::move(named)),
      history_(cluster, scenario),
      values_(scenario, history_),
      verdicts_(cluster, scenario, history_, analysis) {
  for (const properties::PropertyInfo& row : properties::registry()) {
    const std::string name(row.name);
    if (!row.has_predicate()) continue;  // it is about a whole run, as is check_failovers()
    if (row.needs_all_owners) continue;  // this is cluster_state:ok; see find_needless_outage()
    const bool is_default = (row.defaults & analysis) != 0;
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
  if (is_call_of(args, "CLUSTER FORGET")) has_forgotten_node_ = true;
  if (is_call_of(args, "CLUSTER ADDSLOTS") || is_call_of(args, "CLUSTER ADDSLOTSRANGE"))
    verdicts_.record_addslots();
  if (is_call_of(args, "CONFIG SET")) {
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
  removed_.insert(node);  // with its new ID, it starts outside the cluster
  if (!old.view) return;
  old.name = name_old_identity(node);
  old.status = sim::Status::permanently_down;
  old_identities_.push_back(std::move(old));
}

Quiescence Monitor::await_quiescence(QuiescenceOptions options) {
  if (scenario_.script) adopt_cluster_built_by_script();
  erase_linked_nodes(links_, unjoined_);
  options.node_timeout = sim::milliseconds(scenario_.servers.node_timeout_ms);
  options.was_disrupted = history_.was_disrupted();
  options.has_forgotten_node = has_forgotten_node_;
  options.unjoined = unjoined_;
  options.removed = removed_;
  const Quiescence result = cluster::await_quiescence(cluster_, options);
  if (history_.was_disrupted()) history_.observe_all();  // to learn which keys have survived
  return result;
}

// A script may build several clusters, of which the largest is checked. It suffices to make one of
// its nodes a member, because every node that knows a member is one too.
void Monitor::adopt_cluster_built_by_script() {
  const auto is_remaining_member = [&](const scenario::NodeSpec& node) {
    return node.joined && !removed_.contains(node.name.value) &&
           cluster_.status(node.name.value) < sim::Status::down;
  };
  if (std::ranges::any_of(scenario_.nodes, is_remaining_member)) return;
  std::vector<NodeSnapshot> nodes = cluster_.snapshot().nodes;
  if (std::ranges::any_of(scenario_.nodes, &scenario::NodeSpec::joined)) {
    // The script has dissolved the initial cluster, and may have reused the removed nodes.
    std::erase_if(nodes, [&](const NodeSnapshot& node) {
      return !removed_.contains(node.name) || node.status != sim::Status::up;
    });
    if (const auto owner = find_best_connected_owner(nodes)) removed_.erase(*owner);
  } else if (const auto owner = find_best_connected_owner(nodes)) {
    // There was no initial cluster, so all nodes have counted as members until now.
    for (const NodeSnapshot& node : nodes) {
      if (node.name != *owner) unjoined_.insert(node.name);
    }
  }
}

void Monitor::sample_premises() {
  for (const scenario::CheckSpec& check : checks_) {
    // A finished procedure stays finished, so for this premise the final state suffices.
    if (check.property.value == properties::kProcedureDone) continue;
    if (check.modality == sim::Modality::leads_to) verdicts_.sample_leads_to(check, take_members());
  }
}

ClusterSnapshot Monitor::take_members() {
  return select_members(take_snapshot(values_.list_slots()));
}

ClusterSnapshot Monitor::take_final_members() {
  ClusterSnapshot snapshot = take_snapshot(values_.list_slots());
  for (NodeSnapshot& node : snapshot.nodes) {
    if (verdicts_.is_down_permanent() && node.status == sim::Status::down)
      node.status = sim::Status::permanently_down;
  }
  return select_members(std::move(snapshot));
}

ClusterSnapshot Monitor::select_members(ClusterSnapshot snapshot) const {
  return cluster::select_members(std::move(snapshot), unjoined_, removed_);
}

// Where a node lists no keys in a slot, it may be hiding them, so this looks up the known keys.
// SOURCE: Redis 8.8.0, clusterCommand, which counts no keys in a slot that the node does not serve.
ClusterSnapshot Monitor::take_snapshot(const std::vector<protocol::Slot>& key_slots) {
  ClusterSnapshot snapshot = cluster_.snapshot(key_slots);
  for (NodeSnapshot& node : snapshot.nodes) {
    if (!node.view || node.keys.empty()) continue;  // it has not answered for any slot
    if (node.in_sync.value_or(false)) continue;     // such a replica is judged by its master's keys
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

}  // namespace slotlab::cluster
