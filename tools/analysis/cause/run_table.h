// Selects the events and nodes of a run that a report shows. Internal to tools/analysis/cause.
#pragma once

#include <cstddef>
#include <set>

#include "tools/analysis/cause/run_history.h"
#include "tools/analysis/search/run_table.h"

namespace slotlab {

// Merges adjacent gossip, and omits events that change no cell, except commands and faults.
// `decisive` is the position of the event to mark, or 0. The events at `kept` always get a row.
RunTable make_run_table(const RunHistory& history, std::size_t decisive,
                        const std::set<std::size_t>& kept = {});

}  // namespace slotlab
