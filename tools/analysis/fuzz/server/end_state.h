// Decides when a run has ended, and checks its final state.
#pragma once

#include "tools/analysis/fuzz/server/property_checks.h"

namespace slotlab::fuzz::server {

// Runs the cluster until it is quiescent, and reports the violations that remain. A cluster whose
// views agree and that passes all checks is quiescent after 1 to 2 s without a change. Any other
// must remain unchanged for longer than the protocol's timeouts.
// REQUIRES: no further fault or recovery is scheduled.
void check_end_state(RunContext& context, PropertyChecks& properties);

}  // namespace slotlab::fuzz::server
