// Collects what the story of a recorded timed run has; see ../explanation/story.h.
#pragma once

#include "tools/check/timed/ordinary_run.h"
#include "tools/cluster/cause/chain.h"
#include "tools/cluster/cause/finding.h"

namespace slotlab::timed {

// `history` has the reasons of `run.chain`, with times on the cluster's clock. It is empty for
// a run on binaries that has no violation. REQUIRES: `run` belongs to `scenario`.
Finding tell_timed_run(const scenario::Scenario& scenario, const RecordedRun& run,
                       const cause::ReasonLog& history);

}  // namespace slotlab::timed
