// Sets of slots as lists of ranges, in the form that CLUSTER NODES has.
#pragma once

#include <vector>

#include "models/protocol/nodes_text.h"
#include "models/protocol/slots.h"

namespace slotlab::protocol {

using SlotRanges = std::vector<SlotRange>;

inline const SlotRanges kEverySlot = {{0, kSlots - 1}};

// Returns the slots that are not in `removed`. Takes linear time: after `--cluster fix`, a node can
// have thousands of ranges.
SlotRanges subtract_ranges(SlotRanges slots, const SlotRanges& removed);
SlotRanges intersect_ranges(const SlotRanges& a, const SlotRanges& b);
SlotRanges merge_ranges(const SlotRanges& ranges);  // The result ascends, and has no overlaps.
std::string format_slot_list(const SlotRanges& ranges, const char* separator = ",");  // "7,10-19"

std::uint64_t count_slots(const SlotRanges& ranges);     // REQUIRES: they do not overlap.
std::vector<Slot> list_slots(const SlotRanges& ranges);  // in the order of the ranges
SlotRanges join_slots(const std::vector<Slot>& slots);   // Consecutive slots become one range.

bool contains_slot(const SlotRanges& slots, Slot slot);
bool contains_slot(const std::vector<OpenSlot>& slots, Slot slot);

}  // namespace slotlab::protocol
