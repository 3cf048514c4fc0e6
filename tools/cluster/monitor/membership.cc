#include "tools/cluster/monitor/membership.h"

#include <algorithm>

namespace slotlab::cluster {
namespace {

// Returns the owner of slots that knows the most nodes, or nullopt if there is no owner.
std::optional<std::string> find_best_connected_owner(std::vector<NodeSnapshot> nodes) {
  std::erase_if(nodes, [](auto& node) { return !node.view || node.view->myself().slots.empty(); });
  if (nodes.empty()) return std::nullopt;
  const auto count_known = [](const NodeSnapshot& node) { return node.view->nodes.size(); };
  return std::ranges::max_element(nodes, {}, count_known)->name;
}

}  // namespace

bool is_member(const std::string& name, const ClusterSnapshot& members) {
  return std::ranges::count(members.nodes, name, &NodeSnapshot::name) > 0;
}

Membership::Membership(const scenario::Scenario& scenario) {
  // If no node has joined yet, all of them count as the cluster that the run is about to form.
  if (std::ranges::none_of(scenario.nodes, &scenario::NodeSpec::joined)) return;
  for (const scenario::NodeSpec& node : scenario.nodes) {
    if (!node.joined) unjoined_.insert(node.name.value);
  }
}

bool Membership::is_expected_outside(const NodeSnapshot& node) const {
  return unjoined_.contains(node.name) || removed_.contains(node.name);
}

bool Membership::is_in_other_cluster(const NodeSnapshot& node,
                                     const ClusterSnapshot& snapshot) const {
  if (!node.view || !is_expected_outside(node)) return false;
  const bool is_new = !removed_.contains(node.name);
  std::set<std::string> outside_ids;
  for (const NodeSnapshot& peer : snapshot.nodes) {
    if (!peer.view) continue;
    if (is_expected_outside(peer)) {
      outside_ids.insert(peer.view->myself().id);
    } else if (is_new && peer.view->find_node(node.view->myself().id)) {
      return false;  // A member knows the new node, so it has begun to join.
    }
  }
  return std::ranges::all_of(node.view->nodes, [&](const protocol::NodeLine& line) {
    return line.handshake || outside_ids.contains(line.id);
  });
}

ClusterSnapshot Membership::select_members(ClusterSnapshot snapshot) const {
  // Removes the nodes for which `is_outside` holds, unless that would leave nothing to check.
  const auto remove_if = [&](const auto& is_outside) {
    std::set<std::string> names;
    for (const NodeSnapshot& node : snapshot.nodes) {
      if (is_outside(node)) names.insert(node.name);
    }
    if (names.size() == snapshot.nodes.size()) return;
    std::erase_if(snapshot.nodes, [&](const auto& node) { return names.contains(node.name); });
  };
  remove_if([&](const auto& node) { return is_in_other_cluster(node, snapshot); });
  // Rule 2: the node has no slots, and there is no owner such that the two know each other.
  remove_if([&](const auto& node) { return properties::is_outside_cluster(node, snapshot); });
  return snapshot;
}

void Membership::mark_promised_nodes_joined() {
  const auto is_unjoined = [&](const std::string& node) { return unjoined_.contains(node); };
  // If E has met D, and D has met a member, both must join. So repeat until nothing changes.
  for (std::size_t before = 0; before != unjoined_.size();) {
    before = unjoined_.size();
    for (const std::vector<std::string>& nodes : joins_) {
      if (std::ranges::all_of(nodes, is_unjoined)) continue;
      for (const std::string& node : nodes) unjoined_.erase(node);
    }
  }
}

void Membership::adopt_new_cluster(Cluster& cluster, const scenario::Scenario& scenario) {
  const auto is_remaining_member = [&](const scenario::NodeSpec& node) {
    return node.joined && !removed_.contains(node.name.value) &&
           cluster.status(node.name.value) < sim::Status::down;  // up or paused
  };
  if (std::ranges::any_of(scenario.nodes, is_remaining_member)) return;
  const bool had_initial_cluster = std::ranges::any_of(scenario.nodes, &scenario::NodeSpec::joined);
  if (had_initial_cluster) return adopt_cluster_of_removed_nodes(cluster.snapshot().nodes);
  exclude_all_but_largest_cluster(cluster.snapshot().nodes);
}

// The run has dissolved the initial cluster, and may have built another from the removed nodes. It
// suffices to take back one of them. The others know that one, and so they are members too.
void Membership::adopt_cluster_of_removed_nodes(std::vector<NodeSnapshot> nodes) {
  std::erase_if(nodes, [&](const NodeSnapshot& node) {
    return !removed_.contains(node.name) || node.status != sim::Status::up;
  });
  if (const auto owner = find_best_connected_owner(nodes)) removed_.erase(*owner);
}

// The run began with lone nodes, and may have formed several clusters. All nodes but one owner in
// the largest cluster are now expected outside. Those that know this owner remain members.
void Membership::exclude_all_but_largest_cluster(const std::vector<NodeSnapshot>& nodes) {
  const auto owner = find_best_connected_owner(nodes);
  for (const NodeSnapshot& node : nodes) {
    if (owner && node.name != *owner) unjoined_.insert(node.name);
  }
}

std::set<std::string> Membership::find_foreign_nodes(Cluster& cluster,
                                                     const ClusterSnapshot& members) const {
  std::set<std::string> nodes;
  for (const std::string& name : unjoined_) {
    const auto view = is_member(name, members) ? std::nullopt : cluster.snapshot_node(name).view;
    if (view && !view->myself().slots.empty()) nodes.insert(name);
  }
  return nodes;
}

}  // namespace slotlab::cluster
