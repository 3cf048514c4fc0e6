// Detects that two clusters merge by accident, as when a foreign node takes over a member's old
// address. An accepted CLUSTER MEET gives both sides the same Node::cluster, so a merge is
// accidental if a node learns of a peer with a different one. A meeting is a request to merge that
// is still in progress: an unanswered MEET, or a running `redis-cli --cluster`, which may send one.
#include <algorithm>

#include "tools/analysis/fuzz/server/timeline.h"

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
      if (own.slots.empty() || own.id == other.id) continue;
      std::ranges::copy(intersect_ranges(own.slots, other.slots), std::back_inserter(slots));
    }
  }
  return slots;
}

}  // namespace

// Records a merge for each node of another cluster that is new in the view of `node`: always if it
// was not requested, and otherwise only if the two clusters assign the same slots.
void Timeline::add_merges(Node& node, const cause::SharedView& before) {
  for (const protocol::NodeLine& line : node.view->nodes) {
    if (before->find_node(line.id) != nullptr) continue;
    const Node* const peer = find_node(find_name(line.id));
    if (peer == nullptr || peer == &node || !peer->view) continue;
    const protocol::SlotRanges contested = list_contested_slots(*before, *peer->view);
    const bool has_conflict = !contested.empty() && !has_common_owner(*before, *peer->view);
    // Valkey meets a node that has a new ID at a known address. That is harmless, and so counts as
    // requested, if the node with the new ID knows no slot owners.
    const bool is_requested = is_merge_requested(node, *peer) ||
                              (get_server(node).has_new_id && !has_owners(*before)) ||
                              (get_server(*peer).has_new_id && !has_owners(*peer->view));
    join_clusters(node, *peer);
    const unsigned from = get_server(node).component, to = get_server(*peer).component;
    for (Server& server : servers_) {  // the two sides have now really met
      if (server.component == from) server.component = to;
    }
    if (is_requested && !has_conflict) continue;
    Change merge{.kind = Change::Kind::merge, .peer = peer->name, .slots = contested};
    merge.reason = is_requested ? Change::Reason::command : Change::Reason::other;
    add(node, std::move(merge), before);
  }
}

// Pending meetings count too, because a handshake can end before MEET's reply reaches the operator.
bool Timeline::is_merge_requested(const Node& a, const Node& b) {
  const auto get_cluster = [&](const std::string& name) { return find_node(name)->cluster; };
  for (const auto& [request, names] : meetings_) {
    const bool has_a = std::ranges::count(names, a.cluster, get_cluster) > 0;
    const bool has_b = std::ranges::count(names, b.cluster, get_cluster) > 0;
    if (has_a && has_b) return true;
  }
  return a.cluster == b.cluster || get_server(a).is_being_edited;
}

void Timeline::end_meeting(const std::string& request, bool is_refused) {
  const auto meeting = meetings_.find(request);
  if (meeting == meetings_.end()) return;
  const std::vector<std::string> names = std::move(meetings_.extract(meeting).mapped());
  if (is_refused) return;
  for (const std::string& name : names) {
    join_clusters(*find_node(name), *find_node(names.front()));
    last_meeting_ = cluster_.now();
  }
}

// If the node's address has changed and all handshakes have timed out, forgets the MEETs that had
// no effect. A merge that the new address causes then does not count as requested.
void Timeline::update_address(Node& node) {
  const cluster::Endpoint& endpoint = cluster_.endpoint(node.name);
  const std::string old = std::exchange(get_server(node).address, endpoint.address());
  if (old == endpoint.address() || cluster_.now() <= last_meeting_ + handshake_timeout_) return;
  for (Node& each : nodes_) each.cluster = get_server(each).component;
}

void Timeline::join_clusters(const Node& a, const Node& b) {
  const unsigned from = a.cluster, to = b.cluster;
  for (Node& node : nodes_) {
    if (node.cluster == from) node.cluster = to;
  }
}

}  // namespace slotlab::fuzz::server
