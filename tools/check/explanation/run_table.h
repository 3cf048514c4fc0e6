// Selects the events and nodes of a run that a report shows. Internal to tools/check/explanation.
#pragma once

#include <cstddef>
#include <set>

#include "tools/check/answer/search_result.h"
#include "tools/check/explanation/run_history.h"

namespace slotlab {

// Omits routine events that change no cell, and joins an event with its effects in one row.
// If there are `causes`, each has a row with its number, and the rows between them are folded.
RunTable make_run_table(const RunHistory& history, const std::vector<Finding::Link>& causes);

}  // namespace slotlab
