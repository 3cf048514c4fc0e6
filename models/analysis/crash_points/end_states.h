// How the runs of a system can end, in one line each: who is taken for the owner of each slot that
// can move, by whom, and which marks are left.
#pragma once

#include <set>
#include <string>

#include "models/properties/registry.h"
#include "sim/behaviour/system_space.h"

namespace slotlab::cli {

struct EndStates {
  std::set<std::string> without_faults;
  std::set<std::string> with_faults;  // any number of them, none included
  bool complete = false;              // false: the budget was exhausted
};

// REQUIRES: `space` has been explored to the end. Empty if the budget ended.
EndStates end_states(const sim::SystemSpace& space, const properties::Cast& cast,
                     const sim::Budget& budget);

}  // namespace slotlab::cli
