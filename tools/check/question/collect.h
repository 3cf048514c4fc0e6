// Turns the results of the jobs of a check into its endings and its coverage, and decides.
#pragma once

#include "tools/check/question/check.h"

namespace slotlab {

// It shrinks and tells the runs of the search that a report shows, but searches no others.
// REQUIRES: `results` are those of run_jobs(question), or all but that of the binaries.
// ERRORS: throws InputError if there is no ending with the name that the question has.
CheckResult collect_results(const Question& question, JobResults results,
                            const AnalysisContext& context, bool has_timed_runs = true);

}  // namespace slotlab
