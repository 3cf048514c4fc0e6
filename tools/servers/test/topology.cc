#include "tools/servers/test/topology.h"

#include <fmt/format.h>

#include "models/properties/violation_kinds.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/server_text.h"
#include "sim/base/ranges.h"

namespace slotlab::test {
namespace {

// Returns the slots of `owner` that certainly no running node claims.
protocol::SlotRanges list_exclusive_slots(const NodeSnapshot& owner, const ClusterSnapshot& all) {
  protocol::SlotRanges served;
  for (const NodeSnapshot& node : all.nodes) {
    if (node.status == sim::Status::down) continue;
    if (!node.view) return {};  // this node may claim any slot
    append_range(served, node.view->myself().slots);
  }
  return protocol::subtract_ranges(owner.view->myself().slots, served);
}

}  // namespace

std::string encode_topology(const ClusterSnapshot& snapshot) {
  std::string out;
  for (const NodeSnapshot& node : snapshot.nodes) {
    out += '\n';
    if (!node.view) continue;
    for (const protocol::NodeLine& line : node.view->nodes) {
      if (line.handshake) continue;
      out += ';' + line.id + line.master_id;
      for (const auto& range : line.slots) out += fmt::format(" {}-{}", range.first, range.last);
      for (const auto& open : line.migrating) out += fmt::format(" {}>{}", open.slot, open.id);
      for (const auto& open : line.importing) out += fmt::format(" {}<{}", open.slot, open.id);
    }
  }
  return out;
}

protocol::SlotRanges list_assigned_slots(const ClusterSnapshot& snapshot,
                                         protocol::SlotRanges slots) {
  for (const NodeSnapshot& node : snapshot.nodes) {
    if (!node.view) continue;
    for (const protocol::NodeLine& line : node.view->nodes) append_range(slots, line.slots);
  }
  return intersect_ranges(protocol::kEverySlot, slots);  // sorts and merges the ranges
}

std::vector<std::string> list_masters(const ClusterSnapshot& snapshot) {
  std::vector<std::string> masters;
  for (const NodeSnapshot& node : snapshot.nodes) {
    const auto* master = find_first_if(snapshot.nodes, [&](const NodeSnapshot& peer) {
      return node.view && peer.view && node.view->myself().master_id == peer.view->myself().id;
    });
    masters.push_back(master ? master->name : "");
  }
  return masters;
}

std::string describe_roles(const ClusterSnapshot& snapshot) {
  constexpr std::size_t kMaxRangesShown = 4;
  const std::vector<std::string> masters = list_masters(snapshot);
  std::string text;
  for (std::size_t i = 0; i < snapshot.nodes.size(); ++i) {
    const NodeSnapshot& node = snapshot.nodes[i];
    text += (i == 0 ? "" : "; ") + node.name;
    if (!node.view || node.status == sim::Status::down) {
      text += " unavailable";
    } else if (!masters[i].empty()) {
      text += " replica of " + masters[i];
    } else if (node.view->myself().slots.empty()) {
      text += node.view->nodes.size() == 1 ? " alone" : " without slots";
    } else {
      // The intersection with all slots merges adjacent ranges.
      const auto ranges = intersect_ranges(protocol::kEverySlot, node.view->myself().slots);
      for (std::size_t shown = 0; shown < std::min(ranges.size(), kMaxRangesShown); ++shown) {
        text += " " + protocol::format_slot_range(ranges[shown]);
      }
      if (ranges.size() > kMaxRangesShown) text += " ...";
    }
  }
  return text;
}

bool are_all_running(const ClusterSnapshot& snapshot) {
  return std::ranges::all_of(snapshot.nodes, [](const NodeSnapshot& node) {
    return node.status == sim::Status::up && node.view;
  });
}

std::vector<properties::Violation> find_unserved_slots(const ClusterSnapshot& snapshot) {
  std::vector<properties::Violation> out;
  for (const NodeSnapshot& owner : snapshot.nodes) {
    if (owner.status != sim::Status::down || !owner.view) continue;
    const protocol::SlotRanges slots = list_exclusive_slots(owner, snapshot);
    if (slots.empty()) continue;
    // A promoted replica owns slots, but the last view of `owner` still lists it as its replica.
    const auto* successor = find_first_if(snapshot.nodes, [&](const NodeSnapshot& peer) {
      if (peer.status != sim::Status::up || peer.view->myself().slots.empty()) return false;
      const protocol::NodeLine* seen_by_owner = owner.view->find_node(peer.view->myself().id);
      return seen_by_owner != nullptr && seen_by_owner->master_id == owner.view->myself().id;
    });
    out.push_back({.property = properties::kSlotHasOwner,
                   .kind = properties::Violation::Kind::unserved_slot,
                   .slots = protocol::SlotRange{slots.front().first, slots.front().first},
                   .nodes = {owner.name}});
    if (successor == nullptr) continue;
    out.back().kind = properties::Violation::Kind::promoted_without_slot;
    out.back().nodes.push_back(successor->name);
  }
  return out;
}

}  // namespace slotlab::test
