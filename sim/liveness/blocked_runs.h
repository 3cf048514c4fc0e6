// Removes liveness counterexamples that exist only because a search bound is exhausted.
#pragma once

#include "sim/liveness/state_graph.h"

namespace slotlab::sim {

// Finds the fair components in which a property stays false only because of a bound
// (Space::find_blocking_bound) and records the bound in `graph.blocking_bounds`. Liveness
// properties then count as satisfied in those components, so any remaining counterexample is
// independent of the bound. The bits of invariants are unchanged.
// REQUIRES: `graph` is the complete graph of `space`.
// ERRORS: throws BudgetExceeded if `budget` runs out.
void exclude_blocked_runs(const Space& space, const Budget& budget, StateGraph& graph);

}  // namespace slotlab::sim
