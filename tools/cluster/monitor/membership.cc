#include "tools/cluster/monitor/membership.h"

#include "sim/base/ranges.h"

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
  return contains(members.nodes, name, &NodeSnapshot::name);
}

bool Membership::is_core(const NodeSnapshot& node) const {
  return !unjoined_.contains(node.name) && !removed_.contains(node.name);
}

// What is unknown counts as a link, so that the node is checked.
bool Membership::is_linked_to_core(const NodeSnapshot& node,
                                   const ClusterSnapshot& snapshot) const {
  if (!node.view) return true;
  std::set<std::string> non_core_ids;
  for (const NodeSnapshot& peer : snapshot.nodes) {
    if (peer.view && !is_core(peer)) non_core_ids.insert(peer.view->myself().id);
  }
  const bool knows_core = std::ranges::any_of(node.view->nodes, [&](const auto& line) {
    return !line.handshake && !non_core_ids.contains(line.id);
  });
  const bool is_known_to_core = std::ranges::any_of(snapshot.nodes, [&](const auto& peer) {
    return is_core(peer) && peer.view && peer.view->find_node(node.view->myself().id);
  });
  // A new node that the core knows has begun to join. A removed one is just not forgotten yet.
  return knows_core || (is_known_to_core && !removed_.contains(node.name));
}

ClusterSnapshot Membership::select_members(ClusterSnapshot snapshot,
                                           std::vector<NodeSnapshot>* others) const {
  const auto keep_if = [&](const auto& condition) {
    if (std::ranges::all_of(snapshot.nodes, condition)) return;  // the usual case needs no copy
    std::vector<NodeSnapshot> kept = filter_to_vector(snapshot.nodes, condition);
    if (kept.empty()) return;
    if (others) append_range(*others, filter_to_vector(snapshot.nodes, std::not_fn(condition)));
    snapshot.nodes = std::move(kept);
  };
  keep_if([&](const auto& node) { return is_core(node) || is_linked_to_core(node, snapshot); });
  keep_if([&](const auto& node) { return !is_outside_cluster(node, snapshot); });  // condition 2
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

// One owner in the new cluster becomes a core node. The rest of that cluster is linked to it.
void Membership::adopt_new_cluster(Cluster& cluster, const scenario::Scenario& scenario) {
  const auto is_remaining_member = [&](const scenario::NodeSpec& node) {
    return node.joined && !removed_.contains(node.name.value) &&
           cluster.status(node.name.value) < sim::Status::down;  // up or paused
  };
  if (std::ranges::any_of(scenario.nodes, is_remaining_member)) return;
  const std::vector<NodeSnapshot> nodes = cluster.snapshot().nodes;
  if (std::ranges::any_of(scenario.nodes, &scenario::NodeSpec::joined)) {
    // The run has dissolved the initial cluster, and may have built another from the removed nodes.
    const auto candidates = filter_to_vector(nodes, [&](const NodeSnapshot& node) {
      return removed_.contains(node.name) && node.status == sim::Status::up;
    });
    if (const auto core = find_best_connected_owner(candidates)) removed_.erase(*core);
  } else if (const auto only_core = find_best_connected_owner(nodes)) {
    // The run began with lone nodes, all of them core nodes, and may have formed several clusters.
    for (const NodeSnapshot& node : nodes) {
      if (node.name != *only_core) unjoined_.insert(node.name);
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
