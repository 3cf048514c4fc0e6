// Tests the slot arithmetic of the monitor.
#include "tools/cluster/monitor/monitor.h"

#include <gtest/gtest.h>

namespace slotlab::cluster {
namespace monitor_test {

// Returns the maximal ranges of the slots `base + i` for which bit i of `bits` is set.
SlotRanges to_ranges(unsigned bits, unsigned base) {
  SlotRanges ranges;
  for (unsigned i = 0; (bits >> i) != 0; ++i) {
    if ((bits >> i & 1) == 0) continue;
    const auto slot = static_cast<protocol::Slot>(base + i);
    if (ranges.empty() || ranges.back().last + 1 != slot) ranges.push_back({slot, slot});
    ranges.back().last = slot;
  }
  return ranges;
}

TEST(SubtractRanges, EqualsSetDifferenceAtBothEndsOfTheSlots) {
  constexpr unsigned kWidth = 5;
  for (const unsigned base : {0u, unsigned{protocol::kSlots} - kWidth}) {
    for (unsigned a = 0; a < 1u << kWidth; ++a) {
      for (unsigned b = 0; b < 1u << kWidth; ++b) {
        ASSERT_EQ(protocol::subtract_ranges(to_ranges(a, base), to_ranges(b, base)),
                  to_ranges(a & ~b, base))
            << a << " without " << b << " at " << base;
      }
    }
  }
}

TEST(SubtractRanges, AcceptsUnorderedAndOverlappingRanges) {
  EXPECT_EQ(protocol::subtract_ranges({{20, 29}, {0, 9}}, {{25, 40}, {3, 5}, {4, 6}, {3, 5}}),
            (SlotRanges{{20, 24}, {0, 2}, {7, 9}}));
}

TEST(SubtractRanges, SplitsAllSlotsIntoThousandsOfRanges) {
  SlotRanges even, odd;
  for (unsigned i = 0; i < protocol::kSlots; ++i) {
    const auto slot = static_cast<protocol::Slot>(i);
    (i % 2 == 0 ? even : odd).push_back({slot, slot});
  }
  EXPECT_EQ(protocol::subtract_ranges({{0, protocol::kSlots - 1}}, even), odd);
  EXPECT_EQ(protocol::subtract_ranges(odd, even), odd);
}

}  // namespace monitor_test
}  // namespace slotlab::cluster
