#include "models/repair/slot_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace slotlab::repair {
namespace {

using Owners = std::vector<const std::string*>;  // by slot; null if unassigned

void assign_range(Owners& owners, const protocol::SlotRange& range, const std::string* owner) {
  std::fill(owners.begin() + range.first, owners.begin() + range.last + 1, owner);
}

// Each master's slot map, and the migrating and importing states by slot and node.
struct NodeViews {
  std::map<std::string, Owners> owners;
  std::map<protocol::Slot, std::map<std::string, std::string>> migrating, importing;
};

NodeViews collect_views(const scenario::Scenario& cluster) {
  NodeViews node_views;
  Owners all(protocol::kSlots, nullptr);
  for (const scenario::NodeSpec& node : cluster.nodes) {
    for (const auto& range : node.slots) assign_range(all, range.value, &node.name.value);
  }
  for (const scenario::NodeSpec& node : cluster.nodes) {
    if (!node.replica_of) node_views.owners.emplace(node.name.value, all);
  }
  for (const scenario::ViewSpec& view : cluster.views) {
    const auto own = node_views.owners.find(view.node.value);
    if (own == node_views.owners.end()) continue;
    for (const auto& each : view.owners) {
      assign_range(own->second, each.slots.value, each.node.empty() ? nullptr : &each.node);
    }
    for (const auto& each : view.migrating) {
      node_views.migrating[each.slots.value.first][view.node.value] = each.node;
    }
    for (const auto& each : view.importing) {
      node_views.importing[each.slots.value.first][view.node.value] = each.node;
    }
  }
  return node_views;
}

// Records which nodes have keys in the slot. A node that was not queried may have keys if it is an
// owner or a migration target. One that released the slot has none, or SETSLOT NODE would have
// failed.
void add_keys(protocol::Slot slot, const KeysByNode& keys, SlotStatus& status, SlotGroup& slots) {
  std::set<std::string> seen;
  bool has_all_names = true;
  for (const auto& [node, node_keys] : keys) {
    const auto it = node_keys.slots.find(slot);
    if (it == node_keys.slots.end() || it->second.count == 0) continue;
    status.holders.insert(node);
    has_all_names = has_all_names && it->second.names.size() == it->second.count;
    slots.keys[node] += it->second.count;
    for (const std::string& key : it->second.names) {
      status.may_have_duplicates = !seen.insert(key).second || status.may_have_duplicates;
    }
  }
  // Counts without names cannot rule out duplicates.
  if (status.holders.size() > 1 && !has_all_names) status.may_have_duplicates = true;
  std::set<std::string> involved = status.claimants;
  for (const auto& [node, from] : status.importing) involved.insert(node);
  for (const auto& [node, to] : status.migrating) involved.insert(to);
  for (const std::string& node : involved) {
    const auto it = keys.find(node);
    if (it == keys.end() || !it->second.is_known(slot)) status.possible_holders.insert(node);
  }
}

}  // namespace

bool SlotStatus::is_healthy() const {
  if (claimants.size() != 1 || is_open()) return false;
  const std::string& owner = *claimants.begin();
  return std::ranges::all_of(views, [&](const auto& each) { return each.second == owner; }) &&
         std::ranges::all_of(holders, [&](const std::string& node) { return node == owner; });
}

bool SlotStatus::released_early() const {
  return std::ranges::any_of(importing, [&](const auto& each) {
    const auto source = views.find(each.second);
    return source != views.end() && source->second == each.first;
  });
}

std::map<SlotStatus, SlotGroup> group_slots_by_status(const scenario::ImportResult& cluster,
                                                      const KeysByNode& keys) {
  const NodeViews node_views = collect_views(cluster.scenario);
  std::map<SlotStatus, SlotGroup> statuses;
  for (const protocol::SlotRange& range : cluster.modelled_slots) {
    for (int i = range.first; i <= range.last; ++i) {
      const auto slot = static_cast<protocol::Slot>(i);
      SlotStatus status;
      for (const auto& [node, owners] : node_views.owners) {
        const std::string* owner = owners[slot];
        if (owner != nullptr && *owner == node) status.claimants.insert(node);
        if (cluster.nodes_with_dump.contains(node)) {
          status.views[node] = owner == nullptr ? "" : *owner;
        }
      }
      if (node_views.migrating.contains(slot)) status.migrating = node_views.migrating.at(slot);
      if (node_views.importing.contains(slot)) status.importing = node_views.importing.at(slot);
      SlotGroup found;
      add_keys(slot, keys, status, found);
      if (status.is_healthy()) continue;
      SlotGroup& slots = statuses[status];
      slots.slots.push_back(slot);
      for (const auto& [node, count] : found.keys) slots.keys[node] += count;
    }
  }
  return statuses;
}

std::string describe(const SlotStatus& status) {
  const std::string owner = fmt::format("{}", fmt::join(status.claimants, " and "));
  if (status.claimants.size() > 1) return "claimed by " + owner;
  const auto target = status.migrating.find(owner);
  const bool half_migrated =
      target != status.migrating.end() && status.importing.contains(target->second);
  std::string text =
      half_migrated             ? fmt::format("half migrated from {} to {}", owner, target->second)
      : !owner.empty()          ? "owned by " + owner
      : status.released_early() ? "no owner: the source released it before the target took it"
                                : "no owner";
  for (const auto& [node, to] : status.migrating) {
    if (!half_migrated || node != owner) text += fmt::format("; {} is MIGRATING to {}", node, to);
  }
  for (const auto& [node, from] : status.importing) {
    if (!half_migrated || node != target->second)
      text += fmt::format("; {} is IMPORTING from {}", node, from);
  }
  if (owner.empty()) return text;
  for (const std::string& node : status.holders) {
    if (node != owner && (!half_migrated || node != target->second))
      text += "; orphaned keys on " + node;
  }
  for (const auto& [node, seen] : status.views) {
    if (seen == owner) continue;
    text += fmt::format("; {} lists {} as owner", node, seen.empty() ? "no node" : seen);
  }
  return text;
}

std::string format_slot_list(const std::vector<protocol::Slot>& slots, std::size_t max_ranges) {
  std::vector<std::string> parts;
  std::size_t more = 0;
  for (std::size_t i = 0; i < slots.size();) {
    std::size_t end = i + 1;
    while (end < slots.size() && slots[end] == slots[end - 1] + 1) ++end;
    if (parts.size() == max_ranges) {
      more += end - i;
    } else {
      parts.push_back(end - i == 1 ? fmt::format("{}", slots[i])
                                   : fmt::format("{}-{}", slots[i], slots[end - 1]));
    }
    i = end;
  }
  if (more > 0) parts.push_back(fmt::format("and {} more", more));
  return fmt::format("{}", fmt::join(parts, ", "));
}

}  // namespace slotlab::repair
