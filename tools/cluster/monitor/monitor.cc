// Follows a run, to know which nodes are members of the checked cluster at its end. For example, a
// node with `joined: false` becomes a member once CLUSTER MEET links it to one, and a node may
// leave with --cluster del-node. final_checks.cc and verdicts.cc then check the members.
#include "tools/cluster/monitor/monitor.h"

#include <algorithm>

#include "models/protocol/key_slot.h"
#include "sim/base/text.h"

namespace slotlab::cluster {
namespace {

using properties::ClusterSnapshot, properties::NodeSnapshot;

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
    // finish() itself checks the properties of a whole run, and cluster_state if all owners are up.
    if (!row.has_predicate() || row.needs_all_owners) continue;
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
  if (is_call_of(args, "CLUSTER FORGET")) has_forgotten_node_ = true;
  // If an operator reassigns only some slots of a dead master, its crash does not excuse the rest.
  if (is_call_of(args, "CLUSTER ADDSLOTS") || is_call_of(args, "CLUSTER ADDSLOTSRANGE")) {
    for (const Endpoint& each : cluster_.endpoints()) {
      if (cluster_.status(each.name) >= sim::Status::down) down_at_addslots_.insert(each.name);
    }
  }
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
  if (scenario_.script) select_formed_cluster();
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

ClusterSnapshot Monitor::select_members(ClusterSnapshot snapshot) const {
  return cluster::select_members(std::move(snapshot), unjoined_, removed_);
}

// Where a node lists no keys in a slot, it may be hiding them, so this looks up the known keys.
// SOURCE: Redis 8.8.0, clusterCommand, which counts no keys in a slot that the node does not serve.
ClusterSnapshot Monitor::take_snapshot(const std::vector<protocol::Slot>& key_slots) {
  ClusterSnapshot snapshot = cluster_.snapshot(key_slots);
  for (NodeSnapshot& node : snapshot.nodes) {
    // A replica in sync is judged by its master's keys. `node.keys` has an entry per queried slot.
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

bool is_member(const std::string& name, const ClusterSnapshot& members) {
  return std::ranges::count(members.nodes, name, &NodeSnapshot::name) > 0;
}

}  // namespace slotlab::cluster
