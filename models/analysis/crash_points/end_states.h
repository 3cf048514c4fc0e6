// Summarizes each end state of a system in one line: the owner of each movable slot in each node's
// view, and the slots that remain open.
#pragma once

#include <set>
#include <string>

#include "models/properties/registry.h"
#include "sim/behaviour/system_space.h"

namespace slotlab::cli {

struct EndStates {
  std::set<std::string> without_faults;
  std::set<std::string> with_faults;  // With zero or more faults.
  bool complete = false;              // False if the budget was exhausted.
};

// Returns an empty, incomplete result if the budget is exhausted.
// REQUIRES: `space` has been explored completely.
EndStates collect_end_states(const sim::SystemSpace& space, const properties::ActorRoles& roles,
                             const sim::Budget& budget);

}  // namespace slotlab::cli
