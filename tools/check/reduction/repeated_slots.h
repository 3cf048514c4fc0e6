// Finds the slots for which a procedure writes out the same steps, as a range would repeat them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "models/protocol/slot_ranges.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

struct RepeatedSlots {
  std::vector<protocol::SlotRanges> classes = {};    // Each has at least four slots.
  std::map<std::string, protocol::Slot> steps = {};  // the slot of each of their steps, by label
};

// With `ignores_position`, it does not matter which other steps precede or surround those of a
// slot.
RepeatedSlots find_repeated_slots(const Scenario& scenario, bool ignores_position = false);

}  // namespace slotlab::scenario
