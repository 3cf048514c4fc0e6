// Classifies a counterexample by the server decisions that led to the violation. Counterexamples
// with the same decisions are attributed to one cause, regardless of the nodes and slots involved.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/check/target.h"

namespace slotlab::fuzz {

// The decisions in a run, with actor names and numbers masked. Sorted, without duplicates.
using FailureSignature = std::vector<std::string>;

// Returns a non-empty signature. Shrink the run first, so that it has no unrelated decisions.
// REQUIRES: `target` is a scenario, and `run` is a counterexample for the property.
FailureSignature compute_failure_signature(const CheckTarget& target, const sim::Run& run,
                                           std::size_t property);

}  // namespace slotlab::fuzz
