#include "models/protocol/slot_ranges.h"

#include <algorithm>

namespace slotlab::protocol {

SlotRanges subtract_ranges(SlotRanges slots, const SlotRanges& removed) {
  std::vector<char> is_removed(kSlots);
  const auto begin = is_removed.begin();
  for (const SlotRange gap : removed) std::fill(begin + gap.first, begin + gap.last + 1, 1);
  SlotRanges rest;
  for (const SlotRange range : slots) {
    const auto end = begin + range.last + 1;
    for (auto first = std::find(begin + range.first, end, 0); first != end;) {
      const auto next = std::find(first, end, 1);
      rest.push_back({Slot(first - begin), Slot(next - begin - 1)});
      first = std::find(next, end, 0);
    }
  }
  return rest;
}

SlotRanges intersect_ranges(const SlotRanges& a, const SlotRanges& b) {
  return subtract_ranges(a, subtract_ranges(a, b));
}

std::uint64_t count_slots(const SlotRanges& ranges) {
  std::uint64_t count = 0;
  for (const SlotRange range : ranges) count += range.size();
  return count;
}

std::vector<Slot> list_slots(const SlotRanges& ranges) {
  std::vector<Slot> slots;
  for (const SlotRange range : ranges) {
    for (Slot slot = range.first; slot <= range.last; ++slot) slots.push_back(slot);
  }
  return slots;
}

SlotRanges join_slots(const std::vector<Slot>& slots) {
  SlotRanges ranges;
  for (const Slot slot : slots) {
    if (ranges.empty() || ranges.back().last + 1 != slot) ranges.push_back({slot, slot});
    ranges.back().last = slot;
  }
  return ranges;
}

bool contains_slot(const SlotRanges& slots, Slot slot) {
  return std::ranges::any_of(slots, [&](SlotRange range) { return range.contains(slot); });
}

bool contains_slot(const std::vector<OpenSlot>& slots, Slot slot) {
  return std::ranges::count(slots, slot, &OpenSlot::slot) > 0;
}

}  // namespace slotlab::protocol
