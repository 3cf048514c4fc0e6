// Makes a scenario small enough for a search. Slots that the operators treat alike behave alike, so
// a few represent a range: its ends, and the slots that the scenario names elsewhere. The others
// are removed from the cluster, so that a source still loses its last slot exactly if it would.
// What only adds up over many slots or keys is left to the timed runs.
#pragma once

#include <optional>

#include "models/operator/slot_selection.h"
#include "models/scenario/scenario.h"

namespace slotlab::scenario {

// Returns a scenario without ranges (see ranges.h), or nullopt if this one can be searched as it
// is. Its title says what represents what, since every report and trace carries the title. A fault
// with a window is listed once for each slot that moves in turn, and can occur once for each.
// ERRORS: throws InputError if a range overlaps one that has no representatives.
std::optional<Scenario> reduce_slots(const Scenario& scenario);

// Makes a tool that selects slots plan only `moves` in the cluster of `scenario`.
void restrict_tool(const Scenario& scenario, const std::vector<oper::SlotMove>& moves,
                   ToolSpec& tool);

}  // namespace slotlab::scenario
