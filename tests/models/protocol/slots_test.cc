// Tests slot classes, slot sets, slot maps and the directory.
#include "models/protocol/slots.h"
#include "models/protocol/directory.h"
#include "models/protocol/slot_map.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <set>
#include <utility>

namespace slotlab::protocol {
namespace slots_test {

std::vector<SlotRange> ranges(const SlotClasses& classes) {
  std::vector<SlotRange> all;
  for (std::size_t c = 0; c < classes.count(); ++c) {
    all.push_back(classes.range(static_cast<SlotClass>(c)));
  }
  return all;
}

TEST(SlotClasses, DefaultsToSingleClass) {
  const SlotClasses classes = SlotClasses::partition({});
  EXPECT_EQ(ranges(classes), (std::vector<SlotRange>{{0, 16383}}));
  EXPECT_EQ(classes.size(0), 16384u);
  EXPECT_EQ(classes.find_class(16383), SlotClass{0});
}

TEST(SlotClasses, SplitsAtRangeBoundaries) {
  const SlotClasses classes = SlotClasses::partition({{0, 5460}, {7, 7}, {5000, 6000}});
  EXPECT_EQ(ranges(classes),
            (std::vector<SlotRange>{
                {0, 6}, {7, 7}, {8, 4999}, {5000, 5460}, {5461, 6000}, {6001, 16383}}));
  EXPECT_EQ(classes.find_class(7), SlotClass{1});
  EXPECT_EQ(classes.size(1), 1u);
}

TEST(SlotClasses, OnlyCoveredSlotsHaveAClass) {
  const SlotClasses classes =
      SlotClasses::partition({{7, 7}}, std::vector<SlotRange>{{1, 1}, {7, 8}});
  EXPECT_EQ(ranges(classes), (std::vector<SlotRange>{{1, 1}, {7, 7}, {8, 8}}));
  EXPECT_EQ(classes.find_class(2), std::nullopt);
}

RC_GTEST_PROP(SlotClasses, EachDistinguishedRangeIsUnionOfClasses, ()) {
  std::vector<SlotRange> distinguished;
  for (int i = 0; i < 4; ++i) {
    const auto a = *rc::gen::inRange<int>(0, kSlots);
    const auto b = *rc::gen::inRange<int>(a, kSlots);
    distinguished.push_back({static_cast<Slot>(a), static_cast<Slot>(b)});
  }
  const SlotClasses classes = SlotClasses::partition(distinguished);
  std::uint32_t total = 0;
  for (std::size_t i = 0; i < classes.count(); ++i) {
    const auto c = static_cast<SlotClass>(i);
    const SlotRange range = classes.range(c);
    total += classes.size(c);
    RC_ASSERT(classes.find_class(range.first) == c);
    RC_ASSERT(classes.find_class(range.last) == c);
    for (const SlotRange& named_range : distinguished) {
      const bool inside = named_range.first <= range.first && range.last <= named_range.last;
      const bool outside = range.last < named_range.first || named_range.last < range.first;
      RC_ASSERT(inside || outside);
    }
  }
  RC_ASSERT(total == kSlots);
}

RC_GTEST_PROP(SlotSet, MatchesStdSetAndIsCanonical, ()) {
  SlotSet set(*rc::gen::inRange<std::size_t>(0, 200));
  std::set<SlotClass> expected;
  for (int i = 0; i < 40; ++i) {
    const auto c = *rc::gen::inRange<SlotClass>(0, 200);
    if (*rc::gen::arbitrary<bool>()) {
      set.add(c);
      expected.insert(c);
    } else {
      set.remove(c);
      expected.erase(c);
    }
  }
  RC_ASSERT(set.count() == expected.size());
  RC_ASSERT(set.empty() == expected.empty());
  for (SlotClass c = 0; c < 210; ++c) RC_ASSERT(set.has(c) == expected.contains(c));
  SlotSet rebuilt;
  for (const SlotClass c : expected) rebuilt.add(c);
  RC_ASSERT(set == rebuilt);
}

RC_GTEST_PROP(SlotSet, BulkOperationsMatchElementwiseOperations, ()) {
  const auto random_set = [] {
    SlotSet set;
    const auto first = *rc::gen::inRange<std::size_t>(0, 200);
    set.add(first, *rc::gen::inRange<std::size_t>(0, 200));
    set.add(*rc::gen::inRange<SlotClass>(0, 200));
    return set;
  };
  const SlotSet a = random_set(), b = random_set();
  SlotSet both = a, without = a, either = a, one;
  both.add_all(b);
  without.remove_all(b);
  either.toggle_all(b);
  for (SlotClass c = 0; c < 210; ++c) {
    RC_ASSERT(both.has(c) == (a.has(c) || b.has(c)));
    RC_ASSERT(without.has(c) == (a.has(c) && !b.has(c)));
    RC_ASSERT(either.has(c) == (a.has(c) != b.has(c)));
    if (either.has(c)) one.add(c);
    std::size_t next = c, missing = c;
    while (next < 256 && !a.has(static_cast<SlotClass>(next))) ++next;
    while (a.has(static_cast<SlotClass>(missing))) ++missing;
    RC_ASSERT(a.next(c) == (next < 256 ? next : SlotSet::kNone));
    RC_ASSERT(a.next_missing(c) == missing);
  }
  RC_ASSERT(either == one);
}

RC_GTEST_PROP(SlotMap, MatchesVectorAndIsCanonical, ()) {
  const auto random_node = [] { return NodeId{*rc::gen::inRange<std::uint8_t>(0, 3)}; };
  SlotMap map;
  map.assign(12, kNoNode);
  std::vector<NodeId> table(12, kNoNode);
  for (int i = 0; i < 40; ++i) {
    const auto slot = *rc::gen::inRange<std::size_t>(0, 12);
    map[slot] = table[slot] = random_node();
    if (i % 10 != 9) continue;
    const NodeId from = random_node(), to = random_node();
    map.replace(from, to);
    std::replace(table.begin(), table.end(), from, to);
  }
  RC_ASSERT(sim::canonical_bytes(map) == sim::canonical_bytes(table));
  SlotMap rebuilt;
  rebuilt.assign(12, table[0]);
  for (std::size_t slot = 0; slot < 12; ++slot) {
    rebuilt[slot] = table[slot];
    RC_ASSERT(std::as_const(map)[slot] == table[slot]);
    RC_ASSERT(map.slots_of(table[slot]).has(static_cast<SlotClass>(slot)));
  }
  RC_ASSERT(map == rebuilt);
  for (const NodeId node : {NodeId{0}, NodeId{1}, NodeId{2}, kNoNode}) {
    const auto n = static_cast<std::size_t>(std::count(table.begin(), table.end(), node));
    RC_ASSERT(map.slots_of(node).count() == n);
    RC_ASSERT(map.has(node) == (n > 0));
    RC_ASSERT(map.is_all(node) == (n == 12));
  }
}

TEST(SlotsText, MergesAdjacentRanges) {
  const SlotClasses classes = SlotClasses::partition({{0, 9}, {10, 10}, {20, 29}});
  SlotSet set;
  set.add(*classes.find_class(0));
  set.add(*classes.find_class(10));
  set.add(*classes.find_class(20));
  EXPECT_EQ(format_slots(classes, set), "0-10,20-29");
  EXPECT_EQ(format_slots(classes, {}), "");
}

TEST(Directory, FindsIdentitiesAndOrdersThemById) {
  Directory directory;
  directory.identities = {
      {.name = "A", .id = std::string(40, 'b'), .port = 7001},
      {.name = "B", .id = std::string(40, 'a'), .port = 7002},
  };
  const NodeId a = directory.by_name("A"), b = directory.by_name("B");
  EXPECT_EQ(directory[a].port, 7001);
  EXPECT_EQ(directory.by_id(std::string(40, 'a')), b);
  EXPECT_EQ(directory.by_id(std::string(39, 'a')), kNoNode);
  EXPECT_EQ(directory.by_address("127.0.0.1", 7002), b);
  EXPECT_EQ(directory.by_address("127.0.0.1", 7003), kNoNode);
  EXPECT_TRUE(directory.has_smaller_id(b, a));  // by id, not by index
}

}  // namespace slots_test
}  // namespace slotlab::protocol
