// Maps runs of a reduced search to runs of the concrete system. A search that drops inert messages
// (docs/internals/search.md) omits their deliveries. Reinserting these no-op deliveries makes
// the run replayable without changing any local state.
#pragma once

#include "sim/explorer.h"

namespace slotlab::sim {

// Returns a run of `full` that visits the same local states as `run` does in `reduced`. No-op
// deliveries are inserted where a later event needs link capacity or needs its message at the head
// of a link.
// REQUIRES: `run` is a path of `reduced`, and both spaces are built from the same system.
Run concretize(const Space& reduced, const Space& full, const Run& run);
// Concretizes all runs in `result`. A truncated search has not validated its reduction, so a run
// can be spurious; its property then becomes inconclusive.
void concretize(const Space& reduced, const Space& full, ExploreResult& result);

}  // namespace slotlab::sim
