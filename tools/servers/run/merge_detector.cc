#include "tools/servers/run/merge_detector.h"

#include "sim/base/ranges.h"

namespace slotlab::run {
namespace {

bool has_owners(const properties::LocalView& view) {
  return std::ranges::any_of(view.nodes, [](const auto& line) { return !line.slots.empty(); });
}

// Whether both views know the same slot owner, which shows that they stem from one cluster. The
// node of `view` does not count, because the peer may have learned of it in this very handshake.
bool has_common_owner(const properties::LocalView& view, const properties::LocalView& peer) {
  return std::ranges::any_of(view.nodes, [&](const protocol::NodeLine& line) {
    return !line.slots.empty() && !line.myself && peer.find_node(line.id) != nullptr;
  });
}

// Returns the slots for which the two views name different owners.
protocol::SlotRanges list_contested_slots(const properties::LocalView& view,
                                          const properties::LocalView& peer) {
  protocol::SlotRanges slots;
  for (const protocol::NodeLine& own : view.nodes) {
    for (const protocol::NodeLine& other : peer.nodes) {
      if (own.id != other.id) append_range(slots, intersect_ranges(own.slots, other.slots));
    }
  }
  return slots;
}

void join_clusters(ClusterNumbers& numbers, const std::string& node, const std::string& peer) {
  const unsigned old_number = numbers.at(node), new_number = numbers.at(peer);
  std::ranges::replace(std::views::values(numbers), old_number, new_number);
}

}  // namespace

void MergeDetector::place_node(const std::string& node, bool is_in_initial_cluster) {
  intended_[node] = actual_[node] = is_in_initial_cluster ? 0 : ++last_number_;
}

void MergeDetector::record_reset(const Node& node) {
  reset_nodes_.insert(node.name);
  const bool knows_only_itself = node.view->nodes.size() == 1;
  if (knows_only_itself) place_node(node.name, /*is_in_initial_cluster=*/false);
}

void MergeDetector::begin_request(const std::string& name, const std::vector<std::string>& nodes) {
  if (!nodes.empty()) open_requests_.emplace(name, nodes);
}

void MergeDetector::end_request(const std::string& name, bool is_refused, sim::Instant now) {
  const auto request = open_requests_.extract(name);
  if (!request || is_refused) return;
  const std::vector<std::string>& nodes = request.mapped();
  for (const std::string& node : nodes) join_clusters(intended_, node, nodes[0]);
  last_accepted_request_ = now;
}

void MergeDetector::expire_requests(sim::Instant now) {
  if (now <= last_accepted_request_ + handshake_timeout_) return;
  intended_ = actual_;
}

// Open requests count too, because a handshake can end before MEET's reply reaches the operator.
bool MergeDetector::were_asked_to_meet(const Node& a, const Node& b) const {
  const unsigned cluster_a = intended_.at(a.name), cluster_b = intended_.at(b.name);
  for (const auto& [name, nodes] : open_requests_) {
    std::set<unsigned> clusters;
    for (const std::string& node : nodes) clusters.insert(intended_.at(node));
    if (clusters.contains(cluster_a) && clusters.contains(cluster_b)) return true;
  }
  return cluster_a == cluster_b;
}

std::optional<protocol::Reason> MergeDetector::record_new_peer(const Node& node,
                                                               const properties::LocalView& before,
                                                               const Node& peer, bool is_edit) {
  // Without being asked, Valkey meets a node that has been reset at a known address. That is
  // harmless if the reset node knows no slot owners.
  const bool is_harmless = (reset_nodes_.contains(node.name) && !has_owners(before)) ||
                           (reset_nodes_.contains(peer.name) && !has_owners(*peer.view));
  const bool is_accidental = !is_edit && !is_harmless && !were_asked_to_meet(node, peer);

  join_clusters(actual_, node.name, peer.name);
  join_clusters(intended_, node.name, peer.name);

  // Within one cluster, different owners only mean that one of the views is out of date.
  const protocol::SlotRanges contested = list_contested_slots(before, *peer.view);
  const bool has_conflict = !contested.empty() && !has_common_owner(before, *peer.view);
  if (!is_accidental && !has_conflict) return std::nullopt;
  protocol::Reason merge{.effect = Effect::meet, .peer = peer.name, .slots = contested};
  if (!is_accidental) merge.trigger = Trigger::command;  // An edit counts as one too.
  return merge;
}

}  // namespace slotlab::run
