// The properties of a scenario that names none.
#pragma once

#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// They cover owners and keys, the replies to clients if there are any, and slots that an operator
// leaves open although it has finished.
std::vector<CheckSpec> make_default_checks(const Scenario& scenario);

// Whether the scenario has these properties because its file names none. Only a permanent violation
// of them is a failure.
bool has_default_checks(const Scenario& scenario);

}  // namespace slotlab::scenario
