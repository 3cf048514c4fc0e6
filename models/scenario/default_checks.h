// The properties of a scenario that names none, or that is built in code.
#pragma once

#include <string>
#include <vector>

#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// Adds a check, and the expectation that it holds or, for `sometimes`, that it is reached. `then`
// is the second property of `leads_to`.
void add_check(Scenario& scenario, sim::Modality modality, const std::string& property,
               const std::string& then = {});

// They cover owners, keys and replicas, the replies to clients if there are any, and slots that an
// operator leaves open or unmoved although it has finished.
std::vector<CheckSpec> make_default_checks(const Scenario& scenario);

// Whether the scenario has these properties, or those of a script, because its file names none.
// Only a permanent violation of them is a failure.
bool has_default_checks(const Scenario& scenario);
bool has_stated_checks(const Scenario& scenario);  // Whether they come from a file.

}  // namespace slotlab::scenario
