// Tests key grouping: worked examples, properties over random keys and slot maps, and the number of
// MOVED redirections for groups with one owner and with several.
#include "models/client/split.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <set>

#include "models/protocol/key_slot.h"

namespace slotlab::client {
namespace split_test {

using protocol::key_slot;
using protocol::Slot;
using Groups = std::vector<Keys>;

const Keys kKeys = {"a", "b", "foo", "bar", "hello", "ab", "abc", "123456789", "{a}x", "b"};
const Groups kBySlot = {{"hello"}, {"b", "b"},    {"bar"}, {"abc"},
                        {"foo"},   {"123456789"}, {"ab"},  {"a", "{a}x"}};

std::string find_owner(Slot slot) { return slot <= 5460 ? "A" : slot <= 10922 ? "B" : "C"; }

SlotMap complete_map() {
  SlotMap map;
  for (Slot slot = 0; slot < protocol::kSlots; ++slot) map[slot] = find_owner(slot);
  return map;
}

TEST(Split, BySlot) { EXPECT_EQ(split_by_slot(kKeys), kBySlot); }

TEST(Split, NoKeysNoGroups) {
  EXPECT_TRUE(split_by_slot({}).empty());
  EXPECT_TRUE(split_by_node({}, complete_map()).empty());
}

TEST(Split, WithACompleteMap) {
  EXPECT_EQ(split_by_node(kKeys, complete_map()),
            (Groups{{"b", "bar", "hello", "b"}, {"abc"}, {"a", "foo", "ab", "123456789", "{a}x"}}));
}

TEST(Split, GroupsBySlotWithEmptyMap) { EXPECT_EQ(split_by_node(kKeys, {}), kBySlot); }

TEST(Split, OneMappedSlotIsItsOwnGroup) { EXPECT_EQ(split_by_node(kKeys, {{3300, "A"}}), kBySlot); }

TEST(Split, SomeSlotsUnmapped) {
  SlotMap map = complete_map();
  for (auto at = map.begin(); at != map.end();) {
    const bool unmapped = at->first == 866 || at->first == 12182 || at->first > 13000;
    at = unmapped ? map.erase(at) : std::next(at);
  }
  EXPECT_EQ(
      split_by_node(kKeys, map),
      (Groups{
          {"hello"}, {"b", "bar", "b"}, {"abc"}, {"foo"}, {"123456789"}, {"ab"}, {"a", "{a}x"}}));
}

TEST(Split, AfterOneMoved) {
  SlotMap map = complete_map();
  map[12182] = "A";
  EXPECT_EQ(split_by_node(kKeys, map),
            (Groups{{"b", "foo", "bar", "hello", "b"}, {"abc"}, {"a", "ab", "123456789", "{a}x"}}));
}

// Generates keys from a small set, so that slots repeat.
Keys random_keys() {
  const auto key_generator = rc::gen::map(rc::gen::inRange(0, 60), [](int i) {
    return i % 3 == 0 ? "k{" + std::to_string(i % 10) + "}" + std::to_string(i) : std::to_string(i);
  });
  return *rc::gen::container<Keys>(key_generator).as("keys");
}

SlotMap random_map(const Keys& keys) {
  SlotMap map;
  for (const std::string& key : keys) {
    const int node = *rc::gen::inRange(0, 5);
    if (node < 4) map[key_slot(key)] = std::string(1, static_cast<char>('A' + node));
  }
  return map;
}

RC_GTEST_PROP(SplitByNode, UnionOfSlotGroups, ()) {
  const Keys keys = random_keys();
  const SlotMap map = random_map(keys);
  std::map<Slot, std::size_t> group_of;
  const Groups groups = split_by_node(keys, map);
  for (std::size_t i = 0; i < groups.size(); ++i) {
    for (const std::string& key : groups[i]) {
      RC_ASSERT(group_of.try_emplace(key_slot(key), i).first->second == i);
    }
  }
}

RC_GTEST_PROP(SplitByNode, EachKeyExactlyOnceInOrder, ()) {
  const Keys keys = random_keys();
  Keys flattened;
  for (const Keys& group : split_by_node(keys, random_map(keys))) {
    // A group is a subsequence of the input.
    std::size_t at = 0;
    for (const std::string& key : group) {
      while (at < keys.size() && keys[at] != key) ++at;
      RC_ASSERT(at < keys.size());
      ++at;
    }
    flattened.insert(flattened.end(), group.begin(), group.end());
  }
  Keys expected = keys;
  std::sort(expected.begin(), expected.end());
  std::sort(flattened.begin(), flattened.end());
  RC_ASSERT(flattened == expected);
}

RC_GTEST_PROP(SplitByNode, OneGroupPerNodeAndPerUnmappedSlot, ()) {
  const Keys keys = random_keys();
  const SlotMap map = random_map(keys);
  std::set<std::string> nodes;
  std::set<Slot> unmapped;
  for (const std::string& key : keys) {
    const auto at = map.find(key_slot(key));
    if (at == map.end()) {
      unmapped.insert(key_slot(key));
    } else {
      nodes.insert(at->second);
    }
  }
  const Groups groups = split_by_node(keys, map);
  RC_ASSERT(groups.size() == nodes.size() + unmapped.size());
  for (const Keys& group : groups) {
    std::set<std::string> destinations;
    for (const std::string& key : group) {
      const auto at = map.find(key_slot(key));
      destinations.insert(at == map.end() ? "slot " + std::to_string(key_slot(key)) : at->second);
    }
    RC_ASSERT(destinations.size() == 1u);
  }
}

RC_GTEST_PROP(SplitByNode, OrderedBySmallestSlot, ()) {
  const Keys keys = random_keys();
  int last = -1;
  for (const Keys& group : split_by_node(keys, random_map(keys))) {
    int smallest = protocol::kSlots;
    for (const std::string& key : group) smallest = std::min<int>(smallest, key_slot(key));
    RC_ASSERT(last < smallest);
    last = smallest;
  }
}

RC_GTEST_PROP(SplitByNode, IsDeterministic, ()) {
  const Keys keys = random_keys();
  const SlotMap map = random_map(keys);
  const Keys copied(keys.begin(), keys.end());
  SlotMap rebuilt;  // The same entries, inserted in reverse order.
  for (auto at = map.rbegin(); at != map.rend(); ++at) rebuilt[at->first] = at->second;
  RC_ASSERT(split_by_node(keys, map) == split_by_node(copied, rebuilt));
}

// Counts the MOVED replies when a client sends one command per key, in order, and stays connected
// to each redirection target. Assumes that every node knows the actual owners.
int count_moved(const Keys& group, std::string connected, const SlotMap& owners) {
  int moved = 0;
  for (const std::string& key : group) {
    const std::string& owner = owners.at(key_slot(key));
    moved += owner != connected ? 1 : 0;
    connected = owner;
  }
  return moved;
}

RC_GTEST_PROP(SplitByNode, AtMostOneMovedPerGroupOfOneOwner, ()) {
  const Keys keys = random_keys();
  const SlotMap map = random_map(keys);
  const int new_owner = *rc::gen::inRange(0, 5);
  for (const Keys& group : split_by_node(keys, map)) {
    SlotMap owners;  // One node owns all slots of the group.
    for (const std::string& key : group) {
      owners[key_slot(key)] = std::string(1, static_cast<char>('A' + new_owner));
    }
    const auto mapped = map.find(key_slot(group.front()));
    const std::string start = mapped == map.end() ? "E" : mapped->second;
    const int moved = count_moved(group, start, owners);
    RC_ASSERT(moved == (owners.begin()->second == start ? 0 : 1));
  }
}

// One slot of the group has migrated, and its keys alternate with those of another slot.
TEST(SplitByNode, AlternatingOwnersCostOneMovedEach) {
  const Keys keys = {"b", "bar", "{b}2", "{bar}2"};
  const SlotMap map = {{key_slot("b"), "A"}, {key_slot("bar"), "A"}};
  const Groups groups = split_by_node(keys, map);
  ASSERT_EQ(groups.size(), 1u);
  SlotMap owners = map;
  owners[key_slot("b")] = "B";
  EXPECT_EQ(count_moved(groups[0], "A", owners), 4);
  const Keys by_slot = {"b", "{b}2", "bar", "{bar}2"};
  EXPECT_EQ(count_moved(by_slot, "A", owners), 2);
}

}  // namespace split_test
}  // namespace slotlab::client
