// The steps of a range of slots have labels such as "4" and "4 (slot 99)". These functions treat
// them as repetitions of one step.
#pragma once

#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// Starts a new part wherever a base label recurs after another one.
std::vector<oper::Plan> split_repetitions(const oper::Plan& steps);

// Opens each window between plain labels for every slot. If the slots move one after the other, the
// fault is listed once for each, and can then occur once for each.
void repeat_fault_windows(Scenario& scenario);

}  // namespace slotlab::scenario
