// Words an ending: what is true in the end of its runs.
#pragma once

#include <string>

#include "tools/check/answer/ending.h"

namespace slotlab {

// Returns the sentences of the ending's row: the damage, who owns the slot, why the damage is no
// failure, and what a run without a count needs. It belongs to `scenario`.
std::string describe_ending(const Ending& ending, const scenario::Scenario& scenario);
std::string describe_damage(const Ending& ending);  // only the damage or the stop, as a clause
// Returns a clause for a single run, such as "outage: slot 7 has no owner".
std::string describe_finding(const Finding& finding);

// Whether a run of the search only takes rare timing, and nothing else that timed runs lack.
bool needs_only_timing(const Ending& ending, const scenario::Scenario& scenario);

}  // namespace slotlab
