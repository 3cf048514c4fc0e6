// Determines which delays a counterexample needs. Before each of its events, a replay delivers all
// messages, exchanges gossip and fires the timers that expire earlier, except on delayed links and
// actors. At first all are delayed; the set of delays is then reduced until any further reduction
// changes the outcome. Internal to tools/analysis/cause.
#pragma once

#include <functional>
#include <vector>

#include "tools/analysis/cause/prompt_replay.h"

namespace slotlab {

// Returns the needed delays. REQUIRES: `actions` is a run for which has_same_outcome() is true.
std::vector<Delay> find_needed_delays(Continuation& continuation,
                                      const std::vector<sim::Action>& actions,
                                      const std::function<bool(const sim::Run&)>& has_same_outcome);

}  // namespace slotlab
