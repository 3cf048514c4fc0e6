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

bool Membership::is_detached(const NodeSnapshot& node) const {
  return unjoined_.contains(node.name) || removed_.contains(node.name);
}

bool Membership::is_in_other_cluster(const NodeSnapshot& node,
                                     const ClusterSnapshot& snapshot) const {
  if (!node.view || !is_detached(node)) return false;
  const bool is_new = !removed_.contains(node.name);
  std::set<std::string> detached_ids;
  for (const NodeSnapshot& peer : snapshot.nodes) {
    if (!peer.view) continue;
    if (is_detached(peer)) {
      detached_ids.insert(peer.view->myself().id);
    } else if (is_new && peer.view->find_node(node.view->myself().id)) {
      return false;  // A member knows the new node, so it has begun to join.
    }
  }
  return std::ranges::all_of(node.view->nodes, [&](const protocol::NodeLine& line) {
    return line.handshake || detached_ids.contains(line.id);
  });
}

ClusterSnapshot Membership::select_members(ClusterSnapshot snapshot) const {
  // Removes the nodes for which `is_outside` holds, unless no node would remain.
  const auto remove_if = [&](const auto& is_outside) {
    std::set<std::string> names;
    for (const NodeSnapshot& node : snapshot.nodes) {
      if (is_outside(node)) names.insert(node.name);
    }
    if (names.size() == snapshot.nodes.size()) return;
    std::erase_if(snapshot.nodes, [&](const auto& node) { return names.contains(node.name); });
  };
  remove_if([&](const auto& node) { return is_in_other_cluster(node, snapshot); });
  remove_if([&](const auto& node) { return properties::is_outside_cluster(node, snapshot); });
  return snapshot;
}

void Membership::require_promised_joins() {
  const auto is_unjoined = [&](const std::string& node) { return unjoined_.contains(node); };
  for (std::size_t before = 0; before != unjoined_.size();) {  // until a pass attaches nothing
    before = unjoined_.size();
    for (const std::vector<std::string>& nodes : joins_) {
      if (std::ranges::all_of(nodes, is_unjoined)) continue;
      for (const std::string& node : nodes) unjoined_.erase(node);
    }
  }
}

// To select a cluster, it suffices that one of its nodes is attached. The other nodes of that
// cluster know this one, and so they are members too.
void Membership::adopt_new_cluster(Cluster& cluster, const scenario::Scenario& scenario) {
  const auto is_remaining_member = [&](const scenario::NodeSpec& node) {
    return node.joined && !removed_.contains(node.name.value) &&
           cluster.status(node.name.value) < sim::Status::down;  // up or paused
  };
  if (std::ranges::any_of(scenario.nodes, is_remaining_member)) return;
  std::vector<NodeSnapshot> nodes = cluster.snapshot().nodes;
  if (std::ranges::any_of(scenario.nodes, &scenario::NodeSpec::joined)) {
    // The run has dissolved the initial cluster. If it has reused the removed nodes, attach one.
    std::erase_if(nodes, [&](const NodeSnapshot& node) {
      return !removed_.contains(node.name) || node.status != sim::Status::up;
    });
    if (const auto owner = find_best_connected_owner(nodes)) removed_.erase(*owner);
  } else if (const auto owner = find_best_connected_owner(nodes)) {
    // There was no initial cluster, so the constructor left all nodes attached. Detach all but one.
    for (const NodeSnapshot& node : nodes) {
      if (node.name != *owner) unjoined_.insert(node.name);
    }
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
