// Finds the cause of a counterexample: the conditions without which it does not happen
// (counterfactual.h), followed by the mechanism (cause.h). Internal to tools/analysis/cause.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "tools/analysis/cause/counterfactual.h"
#include "tools/analysis/check/check.h"

namespace slotlab {

// Sets `cause`, `line` and `changes` of `summary`. The cause stays empty if no condition passes the
// counterfactual test. `mechanism` is a result of describe_steps().
// ERRORS: throws sim::BudgetExceeded.
void find_run_cause(const ExaminedRun& run, const std::string& mechanism, const sim::Budget& budget,
                    ViolationSummary& summary);

// For example "gossip from B to A and C, until B crashes"; one for each kind of delay and sender.
std::vector<std::string> describe_delays(const RunHistory& history,
                                         const std::vector<Delay>& delays);

// For example "B takes slot 7 (step 4)".
std::string describe_event(const RunHistory& history, std::size_t position);

}  // namespace slotlab
