// The mechanism in which a claim wins with the config epoch of another cluster's node.
#include <fmt/format.h>

#include <algorithm>

#include "tools/analysis/fuzz/server/mechanisms.h"

namespace slotlab::fuzz::server {
namespace {

// Returns the greatest config epoch that the peer of `change` has had until then. Valkey can send a
// new epoch shortly before it saves it.
protocol::Epoch find_greatest_peer_epoch(const Timeline& timeline, const Change& change) {
  protocol::Epoch epoch = change.peer_view->myself().epoch;
  for (const Change& each : timeline.changes()) {
    if (each.node != change.peer || each.time > change.time + kMaxReplyLatency) continue;
    for (const SharedView& view : {each.before, each.after}) {
      if (view) epoch = std::max(epoch, view->myself().epoch);
    }
  }
  return epoch;
}

}  // namespace

std::optional<Cause> match_foreign_epoch(const Timeline& timeline, const Change& change,
                                         protocol::Slot slot) {
  if (change.kind != Change::Kind::release || change.reason == Change::Reason::command ||
      !change.peer_view || !contains_slot(change.slots, slot)) {
    return {};
  }
  // The nodes.conf of a replica does not show its own epoch, which `fix` can raise.
  if (change.peer_view->myself().replica) return {};
  const protocol::NodeLine* const listed = change.after->find_owner(slot);
  if (listed == nullptr || listed->epoch <= find_greatest_peer_epoch(timeline, change)) return {};
  const auto node = std::ranges::find(timeline.nodes(), change.node, &Timeline::Node::name);
  for (const Timeline::Node& other : timeline.nodes()) {
    if (other.cluster == node->cluster || !other.view) continue;
    if (other.view->myself().epoch != listed->epoch) continue;
    return Cause{fmt::format("{0} lists {1} with config epoch {2}, which is that of {3}, a "
                             "node of another cluster. An old claim of {1} then won, and {0} gave "
                             "up slot {4}.",
                             change.node, change.peer, listed->epoch, other.name, slot),
                 "A node is listed with the epoch of another cluster", kCampaignEntry};
  }
  return {};
}

}  // namespace slotlab::fuzz::server
