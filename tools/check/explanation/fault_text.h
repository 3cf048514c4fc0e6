// Phrases for the faults and other events of a run. A `position` counts its events, from 1.
#pragma once

#include <string>
#include <vector>

#include "tools/check/explanation/run_history.h"

namespace slotlab {

// For example "B crashes permanently". REQUIRES: the event injects a fault, or loses a reply.
std::string describe_fault(const RunHistory& history, std::size_t position);

// For example "B takes slot 7 (step 4)".
std::string describe_event(const RunHistory& history, std::size_t position);

}  // namespace slotlab
