// Tells a recorded timed run: its faults and the reasons for its damage, each with its time.
#pragma once

#include "tools/check/timed/ordinary_run.h"
#include "tools/cluster/cause/chain.h"
#include "tools/cluster/cause/finding.h"

namespace slotlab::timed {

// `history` has the reasons of `run.chain`, with times on the cluster's clock. It is empty for
// binaries, whose story then has the failovers instead. REQUIRES: `run` belongs to `scenario`.
std::vector<StoryLine> tell_timed_run(const scenario::Scenario& scenario, const RecordedRun& run,
                                      const cause::ReasonLog& history);

}  // namespace slotlab::timed
