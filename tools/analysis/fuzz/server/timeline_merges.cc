#include "tools/analysis/fuzz/server/timeline_merges.h"

#include <algorithm>

namespace slotlab::fuzz::server {
namespace {

bool has_owners(const properties::LocalView& view) {
  return std::ranges::any_of(view.nodes, [](const auto& line) { return !line.slots.empty(); });
}

// Whether `peer` knows a slot owner of `view` other than that view's own node. Nodes that have
// never known each other's owners belong to different clusters.
bool has_common_owner(const properties::LocalView& view, const properties::LocalView& peer) {
  return std::ranges::any_of(view.nodes, [&](const protocol::NodeLine& line) {
    return !line.slots.empty() && !line.myself && peer.find_node(line.id) != nullptr;
  });
}

protocol::SlotRanges list_contested_slots(const properties::LocalView& view,
                                          const properties::LocalView& peer) {
  protocol::SlotRanges slots;
  for (const protocol::NodeLine& own : view.nodes) {
    for (const protocol::NodeLine& other : peer.nodes) {
      if (own.id == other.id) continue;
      std::ranges::copy(intersect_ranges(own.slots, other.slots), std::back_inserter(slots));
    }
  }
  return slots;
}

}  // namespace

unsigned MergeDetector::get_cluster(const std::string& node) const {
  return std::ranges::find(nodes_, node, &Node::name)->cluster;
}

void MergeDetector::join_clusters(unsigned from, unsigned to) {
  for (Node& node : nodes_) {
    if (node.cluster == from) node.cluster = to;
  }
}

void MergeDetector::separate(Node& node) {
  node.cluster = met_groups_[node.name] = ++last_cluster_;
}

void MergeDetector::record_new_id(Node& node) {
  nodes_with_new_id_.insert(node.name);
  if (node.view->nodes.size() == 1) separate(node);  // it has forgotten all peers
}

void MergeDetector::begin_request(const std::string& id, const std::vector<std::string>& nodes) {
  if (!nodes.empty()) open_requests_.emplace(id, nodes);
}

void MergeDetector::end_request(const std::string& id, bool is_refused, sim::Instant now) {
  const auto request = open_requests_.extract(id);
  if (!request || is_refused) return;
  const std::vector<std::string>& nodes = request.mapped();
  for (const std::string& node : nodes) join_clusters(get_cluster(node), get_cluster(nodes[0]));
  last_accepted_request_ = now;
}

void MergeDetector::expire_requests(sim::Instant now) {
  if (now <= last_accepted_request_ + handshake_timeout_) return;
  for (Node& node : nodes_) node.cluster = met_groups_[node.name];
}

// Open requests count too, because a handshake can end before MEET's reply reaches the operator.
bool MergeDetector::were_asked_to_meet(const Node& a, const Node& b) const {
  for (const auto& [id, nodes] : open_requests_) {
    std::set<unsigned> clusters;
    for (const std::string& node : nodes) clusters.insert(get_cluster(node));
    if (clusters.contains(a.cluster) && clusters.contains(b.cluster)) return true;
  }
  return a.cluster == b.cluster;
}

std::optional<cause::Change> MergeDetector::record_new_peer(const Node& node,
                                                            const properties::LocalView& before,
                                                            const Node& peer, bool is_edit) {
  // Valkey meets a node that has a new ID at a known address. That is harmless if the node with the
  // new ID knows no slot owners.
  const bool is_harmless = (nodes_with_new_id_.contains(node.name) && !has_owners(before)) ||
                           (nodes_with_new_id_.contains(peer.name) && !has_owners(*peer.view));
  const bool is_accidental = !is_edit && !is_harmless && !were_asked_to_meet(node, peer);

  join_clusters(node.cluster, peer.cluster);
  const unsigned old_group = met_groups_[node.name], new_group = met_groups_[peer.name];
  for (const Node& each : nodes_) {
    if (met_groups_[each.name] == old_group) met_groups_[each.name] = new_group;
  }

  const protocol::SlotRanges contested = list_contested_slots(before, *peer.view);
  const bool has_conflict = !contested.empty() && !has_common_owner(before, *peer.view);
  if (!is_accidental && !has_conflict) return std::nullopt;
  cause::Change merge{.kind = cause::Change::Kind::merge, .peer = peer.name, .slots = contested};
  if (!is_accidental) merge.reason = cause::Change::Reason::command;
  return merge;
}

}  // namespace slotlab::fuzz::server
