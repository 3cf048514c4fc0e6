#include "models/protocol/slot_ranges.h"

#include <algorithm>

#include "models/protocol/server_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::protocol {

SlotRanges subtract_ranges(SlotRanges slots, const SlotRanges& removed) {
  SlotSet gaps(kSlots);  // with one class for each slot
  for (const SlotRange gap : removed) gaps.add(gap.first, gap.last + 1u);
  SlotRanges rest;
  for (const SlotRange range : slots) {
    for (std::size_t first = gaps.next_missing(range.first); first <= range.last;) {
      const std::size_t end = std::min<std::size_t>(gaps.next(first), range.last + 1u);
      rest.push_back({Slot(first), Slot(end - 1)});
      first = gaps.next_missing(end);
    }
  }
  return rest;
}

SlotRanges intersect_ranges(const SlotRanges& a, const SlotRanges& b) {
  return subtract_ranges(a, subtract_ranges(a, b));
}

SlotRanges merge_ranges(const SlotRanges& ranges) { return intersect_ranges(kEverySlot, ranges); }

std::string format_slot_list(const SlotRanges& ranges, const char* separator) {
  return join(map_to_vector(ranges, format_slot_range), separator);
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
