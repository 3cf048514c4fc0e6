// Finds the mechanism behind a violation in the history of its run, on the model or on binaries.
#pragma once

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

// Returns nullopt if no mechanism is known. The text of the match includes its context, in the
// order of the run, and its names are marked (mention.h). REQUIRES: the run has ended.
OptionalMatch explain(const History& history, const properties::Violation& violation);

}  // namespace slotlab::cause
