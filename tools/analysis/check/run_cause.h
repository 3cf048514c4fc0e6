// Finds the cause of a counterexample: the conditions without which it does not happen
// (counterfactual.h), and the rules that then fire (mechanism.h). Internal to tools/analysis/check.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "tools/analysis/check/check.h"
#include "tools/analysis/check/needed_delays.h"
#include "tools/analysis/check/run_history.h"

namespace slotlab {

// Sets `cause`, `line` and `changes` of `summary`. The cause stays empty if no condition passes the
// counterfactual test. The first `events` events of `history` are the counterexample, and `delays`
// are those that it needs. ERRORS: throws sim::BudgetExceeded.
void find_run_cause(const RunHistory& history, Classifier& classifier, std::size_t property,
                    std::size_t events, const std::vector<Delay>& delays, const sim::Budget& budget,
                    ViolationSummary& summary);

// For example "gossip from B to A and C, until B crashes"; one for each kind of delay and sender.
std::vector<std::string> describe_delays(const RunHistory& history,
                                         const std::vector<Delay>& delays);

// For example "B takes slot 7 (step 4)".
std::string describe_event(const RunHistory& history, std::size_t position);

}  // namespace slotlab
