// `check --against`: whether a binary does more damage than an older one in the user's scenario.
#pragma once

#include "tools/check/question/question.h"
#include "tools/servers/campaign/comparison.h"

namespace slotlab {

// Both binaries make the runs that `check --server` would: those with random timing, the timed
// runs, and the counterexamples that the search finds with the rules of either binary. The
// question's threads and budget replace those of `options`. REQUIRES: the question has a scenario
// as its target, or a file. ERRORS: throws InputError for a trace, or an input that cannot run on
// the binaries.
run::DamageComparison compare_question(const Question& question, run::DamageOptions options,
                                       const AnalysisContext& context = {});

}  // namespace slotlab
