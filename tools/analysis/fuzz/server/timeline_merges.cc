// The part of a Timeline that tells a requested merge of two clusters from an accidental one.
#include <algorithm>
#include <iterator>
#include <utility>

#include "tools/analysis/fuzz/server/timeline.h"

namespace slotlab::fuzz::server {
namespace {

bool has_owners(const properties::LocalView& view) {
  return std::ranges::any_of(view.nodes, [](const auto& line) { return !line.slots.empty(); });
}

}  // namespace

void Timeline::join(unsigned Node::* group, const Node& a, const Node& b) {
  const unsigned from = a.*group, to = b.*group;
  for (Node& node : nodes_) {
    if (node.*group == from) node.*group = to;
  }
}

// A MEET whose handshake has timed out does not excuse what follows a change of address.
void Timeline::update_address(Node& node) {
  const auto endpoint =
      std::ranges::find(cluster_.endpoints(), node.name, &cluster::Endpoint::name);
  const std::string old = std::exchange(node.address, endpoint->address());
  if (old == node.address || cluster_.now() <= last_meeting_ + handshake_timeout_) return;
  for (Node& each : nodes_) each.cluster = each.component;
}

void Timeline::end_meeting(const std::string& request, bool is_refused) {
  const auto meeting = meetings_.find(request);
  if (meeting == meetings_.end()) return;
  for (const std::string& name : meeting->second) {
    if (is_refused) break;
    join(&Node::cluster, *find_node(name), *find_node(meeting->second.front()));
    last_meeting_ = cluster_.now();
  }
  meetings_.erase(meeting);
}

// A handshake can end before the operator has the reply to MEET.
bool Timeline::is_merge_requested(const Node& a, const Node& b) {
  const auto get_cluster = [&](const std::string& name) { return find_node(name)->cluster; };
  return a.cluster == b.cluster || a.is_being_edited ||
         std::ranges::any_of(meetings_, [&](const auto& meeting) {
           return std::ranges::count(meeting.second, a.cluster, get_cluster) > 0 &&
                  std::ranges::count(meeting.second, b.cluster, get_cluster) > 0;
         });
}

void Timeline::add_merges(Node& node, const SharedView& before) {
  for (const protocol::NodeLine& line : node.view->nodes) {
    if (before->find_node(line.id) != nullptr) continue;
    const Node* const peer = find_node(find_name(line.id));
    if (peer == nullptr || peer == &node || !peer->view) continue;
    // Nodes that have never known each other's owners belong to different clusters.
    bool shares_owner = false;
    SlotRanges contested;
    for (const protocol::NodeLine& own : before->nodes) {
      if (own.slots.empty()) continue;
      shares_owner = shares_owner || (!own.myself && peer->view->find_node(own.id) != nullptr);
      for (const protocol::NodeLine& other : peer->view->nodes) {
        if (own.id == other.id) continue;
        std::ranges::copy(intersect_ranges(own.slots, other.slots), std::back_inserter(contested));
      }
    }
    // Valkey invites the new node at a known address, which does no harm while it is empty.
    const bool is_requested = is_merge_requested(node, *peer) ||
                              (node.has_new_id && !has_owners(*before)) ||
                              (peer->has_new_id && !has_owners(*peer->view));
    join(&Node::cluster, node, *peer);
    join(&Node::component, node, *peer);
    if (is_requested && (contested.empty() || shares_owner)) continue;
    add(node,
        {.kind = Change::Kind::merge,
         .peer = peer->name,
         .slots = contested,
         .reason = is_requested ? Change::Reason::command : Change::Reason::other,
         .text = "adds " + peer->name + " of another cluster"},
        before);
  }
}

}  // namespace slotlab::fuzz::server
