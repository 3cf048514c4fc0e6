// Shrinks the scenario of a failing run. A run on binaries has no list of events to edit, so its
// operations are the steps of the script and the fault rules, and every candidate is executed.
#pragma once

#include <functional>

#include "tools/servers/run/run.h"

namespace slotlab::run {

struct SeededScenario {
  scenario::Scenario scenario;
  std::uint64_t seed = 0;
};

std::size_t count_operations(const scenario::Scenario& scenario);

// Replaces `best` with ever smaller runs for which `fails` holds. One may have another seed with
// the same latency profile; see kProfilesPerGroup. `keeps_script` is for a hand-written one, which
// would fail for another cause without a step.
void reduce_scenario(SeededScenario& best, bool keeps_script,
                     const std::function<bool(const SeededScenario&)>& fails);

}  // namespace slotlab::run
