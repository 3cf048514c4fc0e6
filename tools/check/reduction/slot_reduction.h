// Makes a scenario small enough for a search, by dropping slots and keys that others represent.
// slot_reduction.cc states what this preserves. A failure that needs many slots or keys is left to
// the timed runs, so a search of the result is no proof.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "models/properties/goal.h"
#include "models/scenario/scenario.h"
#include "tools/check/reduction/repeated_slots.h"

namespace slotlab::scenario {

// A search can hold this many slots that move one by one, and this many keys beyond those that it
// keeps anyway.
inline constexpr std::size_t kMaxSearchedSlots = 64, kMaxExtraKeys = 2000;

struct SlotReductionOptions {
  bool keeps_all = false;  // Keeps every moving slot and every key, if the search can hold them.
  properties::GoalOperands goal = {};
  // A tool that selects slots keeps those of a cluster that has no more than this. For tests.
  std::size_t max_selectable_slots = kMaxSearchedSlots;
  // These are reduced like ranges. A trace has the steps of its search, so loading must keep them.
  RepeatedSlots repeated = {};
};

struct SlotReduction {
  Scenario scenario;  // It has no ranges; see ranges.h.
  // If not empty, a clause that says what needs more slots or keys than a search can hold.
  // `scenario` then lacks them, and neither a failure nor a pass in it means anything.
  std::string obstacle = {};
};

// Returns nullopt if `given` can be searched as it is.
std::optional<SlotReduction> reduce_slots(const Scenario& given,
                                          const SlotReductionOptions& options = {});

// Returns "2 of 100 moving slots and 6 of 300 keys", or "" if `searched` has every
// key of `whole` and every slot that can move.
std::string describe_kept_slots(const Scenario& whole, const Scenario& searched);

}  // namespace slotlab::scenario
