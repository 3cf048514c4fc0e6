// Classifies a counterexample by the server decisions that led to the violation. Counterexamples
// with the same decisions are attributed to one cause, regardless of the nodes and slots involved.
#pragma once

#include <set>
#include <string>

#include "models/analysis/check/timeline.h"
#include "models/analysis/fuzz/seed_search.h"
#include "sim/explain/shrink.h"

namespace slotlab::cli {

struct FailureSignature {
  std::string property;           // Name of the violated property.
  std::set<std::string> reasons;  // The decisions, with names and numbers masked. Never empty.
  sim::RunCost cost;
  sim::Run run;  // The shrunk counterexample.
  Timeline timeline;
};

// Shrinks the counterexample and extracts its signature.
// REQUIRES: `counterexample` comes from a search of `target`.
FailureSignature compute_failure_signature(const CheckTarget& target,
                                           const SeedSearchResult::Counterexample& counterexample,
                                           const sim::Budget& budget);

}  // namespace slotlab::cli
