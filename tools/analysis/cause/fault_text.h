// Phrases for the faults and delays of a run. A `position` counts its events, from 1.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/cause/prompt_replay.h"
#include "tools/analysis/cause/run_history.h"

namespace slotlab {

// For example "B crashes permanently". REQUIRES: the event injects a fault, or loses a reply.
std::string describe_fault(const RunHistory& history, std::size_t position);

// For example "gossip from B to A and C, until B crashes"; one for each kind of delay and sender.
std::vector<std::string> describe_delays(const RunHistory& history,
                                         const std::vector<Delay>& delays);

// For example "B takes slot 7 (step 4)".
std::string describe_event(const RunHistory& history, std::size_t position);

}  // namespace slotlab
