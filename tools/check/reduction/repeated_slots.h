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

RepeatedSlots find_repeated_slots(const Scenario& scenario);

}  // namespace slotlab::scenario
