#include "tools/cluster/judge/key_table.h"

#include <algorithm>

#include "models/protocol/key_slot.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::cluster {

KeyTable::KeyTable(const scenario::Scenario& scenario) {
  std::map<protocol::Slot, std::vector<std::string_view>> initial;
  for (const scenario::NodeSpec& node : scenario.nodes) {
    for (const auto& [slot, names] : node.keys) {
      for (const auto& name : names) initial[slot.value].push_back(name.value);
    }
  }
  // Unused capacity takes no pages, but a copy for the first new key of a client would.
  std::size_t capacity = 0;
  for (const auto& [slot, names] : initial) capacity += 2 * names.size();
  names_.reserve(capacity);
  all_.reserve(capacity);
  for (auto& [slot, names] : initial) {
    std::ranges::sort(names, ShortTextLess());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    KnownKeys& in_slot = by_slot_[slot];
    for (const std::string_view name : names) {
      in_slot.push_back(all_.emplace_back(KnownKey{static_cast<std::uint32_t>(all_.size()), slot}));
      names_.emplace_back(name);
    }
  }
  initial_count_ = all_.size();
}

KnownKey KeyTable::add(const std::string& name) {
  const KnownKey key{static_cast<std::uint32_t>(all_.size()), protocol::key_slot(name)};
  KnownKeys& keys = by_slot_[key.slot];
  const auto next = std::ranges::partition_point(
      keys, [&](KnownKey each) { return ShortTextLess()(names_[each.index], name); });
  if (next != keys.end() && names_[next->index] == name) return *next;
  keys.insert(next, key);
  names_.push_back(name);
  return all_.emplace_back(key);
}

std::optional<KnownKey> KeyTable::find(const std::string& name) const {
  const KnownKeys* const keys = find_or_null(by_slot_, protocol::key_slot(name));
  if (keys == nullptr) return std::nullopt;
  const auto next = std::ranges::partition_point(
      *keys, [&](KnownKey each) { return ShortTextLess()(names_[each.index], name); });
  if (next == keys->end() || names_[next->index] != name) return std::nullopt;
  return *next;
}

}  // namespace slotlab::cluster
