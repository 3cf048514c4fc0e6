// Evaluates the properties of a run with its monitor, and records the results in its outcome.
#pragma once

#include "tools/analysis/fuzz/server/run_context.h"

namespace slotlab::fuzz::server {

// Returns the invariants that are violated now, in the middle of a run.
std::vector<properties::Violation> sample_invariants(RunContext& context);
void sample_sometimes_properties(RunContext& context);  // records those that hold now
// Runs the cluster until it is quiescent, and checks it. Of `sampled` and the final violations,
// reports only the first of the highest severity, because the others are usually its consequences.
// REQUIRES: no further fault or recovery is scheduled, and RunContext::loop is not running.
void check_end_state(RunContext& context, const cluster::Participants& participants,
                     const std::vector<properties::Violation>& sampled);

}  // namespace slotlab::fuzz::server
