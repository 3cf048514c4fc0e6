// Finds the conditions of a counterexample: the circumstances without which it does not happen,
// such as "B crashes after step 4". Internal to tools/analysis/cause.
#pragma once

#include "tools/analysis/cause/counterfactual.h"
#include "tools/analysis/check/check.h"

namespace slotlab {

struct Conditions {
  std::vector<std::string> clauses;  // in the order of the run; names are marked (mention.h)
  std::vector<std::string> rules;    // sentences on protocol rules that differ from the release
  std::uint32_t line = 0;            // of the first condition that is in the scenario file, or 0
  std::vector<ViolationSummary::Change> changes;  // advice on how to avoid the conditions
};

// Replays the run once for each circumstance. ERRORS: throws sim::BudgetExceeded.
Conditions find_conditions(const ExaminedRun& run, const sim::Budget& budget);

}  // namespace slotlab
