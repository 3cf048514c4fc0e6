// Builds the parts of a FuzzResult that all kinds of search share. Internal to this directory.
#pragma once

#include "tools/analysis/fuzz/fuzz.h"

namespace slotlab::fuzz {

// Returns an inconclusive result with the target's title, dialect and assumptions.
FuzzResult make_result(const CheckTarget& target);

// Returns a finding with the timeline and the trace of `run`, which violates `property`.
Finding make_finding(const CheckTarget& target, const sim::Run& run, std::size_t property);

// Adds the statistics and the assumptions of a random search, and sets the status.
// REQUIRES: result.findings is final.
void finish_random_search(const SeedResults& seeds, const RunOptions& options, FuzzResult& result);

}  // namespace slotlab::fuzz
