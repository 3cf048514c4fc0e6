// Groups are sorted by their smallest slot, so grouping by node with an empty map is the same as
// grouping by slot.
#include "models/client/split.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "models/protocol/key_slot.h"

namespace slotlab::client {

namespace {

struct Group {
  protocol::Slot smallest = 0;
  Keys keys;
};

// Identifies a group by its node, or by its slot if the slot is unmapped.
using GroupKey = std::pair<std::optional<std::string>, protocol::Slot>;

GroupKey make_group_key(protocol::Slot slot, const SlotMap& map) {
  const auto at = map.find(slot);
  if (at == map.end()) return {std::nullopt, slot};
  return {at->second, 0};
}

}  // namespace

std::vector<Keys> split_by_node(const Keys& keys, const SlotMap& map) {
  std::map<GroupKey, Group> groups;
  for (const std::string& key : keys) {
    const protocol::Slot slot = protocol::key_slot(key);
    Group& group = groups.try_emplace(make_group_key(slot, map), Group{slot, {}}).first->second;
    group.smallest = std::min(group.smallest, slot);
    group.keys.push_back(key);
  }
  std::vector<Group> ordered;
  for (auto& [group_key, group] : groups) ordered.push_back(std::move(group));
  // Groups have disjoint slots, so there are no ties.
  std::sort(ordered.begin(), ordered.end(),
            [](const Group& a, const Group& b) { return a.smallest < b.smallest; });
  std::vector<Keys> out;
  for (Group& group : ordered) out.push_back(std::move(group.keys));
  return out;
}

std::vector<Keys> split_by_slot(const Keys& keys) { return split_by_node(keys, {}); }

}  // namespace slotlab::client
