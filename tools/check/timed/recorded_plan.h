// Keeps the plan of a timed run among its draws, so that a replay need not plan it again:
//   faults          their number
//   fault N         its rule, counted from 1, the two ends of its window, and its offset in us
//   start of NAME   when an operator or the clients begin, in us
#pragma once

#include "tools/check/timed/timed_scenario.h"

namespace slotlab::timed {

bool has_plan(const sim::Draws& draws);
void record_plan(const TimedScenario& timed, const run::OrdinaryTiming& plan, sim::Draws& draws);

// Adds the recorded starts to `plan`, and those faults that the scenario allows. Returns whether
// each of its rules has one. REQUIRES: has_plan(draws).
bool restore_plan(const TimedScenario& timed, const sim::Draws& draws, run::OrdinaryTiming& plan);

}  // namespace slotlab::timed
