// From a run of an exact search back to a run of the system itself. A search that drops inert
// messages (docs/reductions.md) finds runs in which those messages were never sent; for people,
// traces and replay they are delivered again, which changes nothing but makes every event possible
// as it stands.
#pragma once

#include "sim/explorer.h"

namespace slotlab::sim {

// The run of `full` that passes through the same local states as `run` does in `reduced`: its
// events, with deliveries that change nothing put in where a later event needs the room or the
// place at the head of a link. REQUIRES: `run` is a path of `reduced`; both spaces are of one
// system.
Run concretize(const Space& reduced, const Space& full, const Run& run);
// The same with all runs that a search of `reduced` has reported. A truncated search has not
// confirmed its reduction, so its runs can be spurious; their properties become inconclusive.
void concretize(const Space& reduced, const Space& full, ExploreResult& result);

}  // namespace slotlab::sim
