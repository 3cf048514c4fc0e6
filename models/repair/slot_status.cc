#include "models/repair/slot_status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace slotlab::cli {
namespace {

using Owners = std::vector<const std::string*>;  // by slot; null if unassigned

void set(Owners& owners, const protocol::SlotRange& range, const std::string* owner) {
  std::fill(owners.begin() + range.first, owners.begin() + range.last + 1, owner);
}

// Each master's slot map, and the migrating and importing states by slot and node.
struct Eyes {
  std::map<std::string, Owners> owners;
  std::map<protocol::Slot, std::map<std::string, std::string>> migrating, importing;
};

Eyes eyes_of(const scenario::Scenario& cluster) {
  Eyes eyes;
  Owners all(protocol::kSlots, nullptr);
  for (const scenario::NodeSpec& node : cluster.nodes) {
    for (const auto& range : node.slots) set(all, range.value, &node.name.value);
  }
  for (const scenario::NodeSpec& node : cluster.nodes) {
    if (!node.replica_of) eyes.owners.emplace(node.name.value, all);
  }
  for (const scenario::ViewSpec& view : cluster.views) {
    const auto own = eyes.owners.find(view.node.value);
    if (own == eyes.owners.end()) continue;
    for (const auto& each : view.owners) {
      set(own->second, each.slots.value, each.node.empty() ? nullptr : &each.node);
    }
    for (const auto& each : view.migrating) {
      eyes.migrating[each.slots.value.first][view.node.value] = each.node;
    }
    for (const auto& each : view.importing) {
      eyes.importing[each.slots.value.first][view.node.value] = each.node;
    }
  }
  return eyes;
}

// Records which nodes have keys in the slot. A node that was not queried may have keys if it is an
// owner or a migration target. One that released the slot has none, or SETSLOT NODE would have
// failed.
void add_keys(protocol::Slot slot, const KeysByNode& keys, Fate& fate, Slots& slots) {
  std::set<std::string> seen;
  bool all_named = true;
  for (const auto& [node, of_node] : keys) {
    const auto at = of_node.slots.find(slot);
    if (at == of_node.slots.end() || at->second.count == 0) continue;
    fate.holds.insert(node);
    all_named = all_named && at->second.names.size() == at->second.count;
    slots.keys[node] += at->second.count;
    for (const std::string& key : at->second.names) {
      fate.twice = !seen.insert(key).second || fate.twice;
    }
  }
  // Counts without names cannot rule out duplicates.
  if (fate.holds.size() > 1 && !all_named) fate.twice = true;
  std::set<std::string> concerned = fate.claims;
  for (const auto& [node, from] : fate.importing) concerned.insert(node);
  for (const auto& [node, to] : fate.migrating) concerned.insert(to);
  for (const std::string& node : concerned) {
    const auto at = keys.find(node);
    if (at == keys.end() || !at->second.tells(slot)) fate.may_hold.insert(node);
  }
}

}  // namespace

bool Fate::is_well() const {
  if (claims.size() != 1 || marked()) return false;
  const std::string& owner = *claims.begin();
  return std::ranges::all_of(says, [&](const auto& each) { return each.second == owner; }) &&
         std::ranges::all_of(holds, [&](const std::string& node) { return node == owner; });
}

bool Fate::released_early() const {
  return std::ranges::any_of(importing, [&](const auto& each) {
    const auto source = says.find(each.second);
    return source != says.end() && source->second == each.first;
  });
}

std::map<Fate, Slots> fates_of(const scenario::Imported& cluster, const KeysByNode& keys) {
  const Eyes eyes = eyes_of(cluster.scenario);
  std::map<Fate, Slots> fates;
  for (const protocol::SlotRange& range : cluster.told_apart) {
    for (int i = range.first; i <= range.last; ++i) {
      const auto slot = static_cast<protocol::Slot>(i);
      Fate fate;
      for (const auto& [node, owners] : eyes.owners) {
        const std::string* owner = owners[slot];
        if (owner != nullptr && *owner == node) fate.claims.insert(node);
        if (cluster.heard.contains(node)) {
          fate.says[node] = owner == nullptr ? "" : *owner;
        }
      }
      if (eyes.migrating.contains(slot)) fate.migrating = eyes.migrating.at(slot);
      if (eyes.importing.contains(slot)) fate.importing = eyes.importing.at(slot);
      Slots found;
      add_keys(slot, keys, fate, found);
      if (fate.is_well()) continue;
      Slots& slots = fates[fate];
      slots.slots.push_back(slot);
      for (const auto& [node, count] : found.keys) slots.keys[node] += count;
    }
  }
  return fates;
}

std::string describe(const Fate& fate) {
  const std::string owner = fmt::format("{}", fmt::join(fate.claims, " and "));
  if (fate.claims.size() > 1) return "claimed by " + owner;
  const auto target = fate.migrating.find(owner);
  const bool half = target != fate.migrating.end() && fate.importing.contains(target->second);
  std::string text = half ? fmt::format("half migrated from {} to {}", owner, target->second)
                     : !owner.empty() ? "owned by " + owner
                     : fate.released_early()
                         ? "no owner: the source released it before the target took it"
                         : "no owner";
  for (const auto& [node, to] : fate.migrating) {
    if (!half || node != owner) text += fmt::format("; {} is MIGRATING to {}", node, to);
  }
  for (const auto& [node, from] : fate.importing) {
    if (!half || node != target->second)
      text += fmt::format("; {} is IMPORTING from {}", node, from);
  }
  if (owner.empty()) return text;
  for (const std::string& node : fate.holds) {
    if (node != owner && (!half || node != target->second)) text += "; orphaned keys on " + node;
  }
  for (const auto& [node, seen] : fate.says) {
    if (seen == owner) continue;
    text += fmt::format("; {} lists {} as owner", node, seen.empty() ? "no node" : seen);
  }
  return text;
}

std::string slots_text(const std::vector<protocol::Slot>& slots, std::size_t ranges_max) {
  std::vector<std::string> parts;
  std::size_t more = 0;
  for (std::size_t i = 0; i < slots.size();) {
    std::size_t end = i + 1;
    while (end < slots.size() && slots[end] == slots[end - 1] + 1) ++end;
    if (parts.size() == ranges_max) {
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

}  // namespace slotlab::cli
