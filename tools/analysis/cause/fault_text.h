// Phrases for the faults and delays of a run. Internal to tools/analysis/cause.
#pragma once

#include "tools/analysis/cause/prompt_replay.h"
#include "tools/analysis/cause/run_history.h"

namespace slotlab {

// These two mark the names of nodes (mention.h): "B crashes permanently", and "gossip from B is
// delayed". REQUIRES: `event` is a fault other than a lost reply, and `delays` is not empty.
std::string describe_fault(const RunHistory& history, const RunHistory::Event& event);
std::string summarize_delays(const RunHistory& history, const std::vector<Delay>& delays);

// For example "gossip from B to A and C, until B crashes"; one for each kind of delay and sender.
std::vector<std::string> describe_delays(const RunHistory& history,
                                         const std::vector<Delay>& delays);

// For example "B takes slot 7 (step 4)".
std::string describe_event(const RunHistory& history, std::size_t position);

}  // namespace slotlab
