// Combines the search jobs of a check: their runs, and the claim on what was searched.
#pragma once

#include "tools/check/question/check.h"

namespace slotlab {

// Returns the result of the search alone. Each ending has one run, which is not yet shrunk or told.
// REQUIRES: the question has a target.
CheckResult summarize_search(const Question& question, JobResults results);

Example make_example(const KeptRun& run);

}  // namespace slotlab
