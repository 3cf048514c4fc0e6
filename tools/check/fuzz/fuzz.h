// Generates questions for `check`, whose search of each is a sample of walks. Scenarios that fail
// for the same chain of reasons are one ending. See docs/reference/cli.md.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/check/question/check.h"

namespace slotlab::fuzz {

// Its runs are scenarios, and only those with a violation are in an ending.
struct FuzzResult : Sample {
  std::uint64_t walks = 0, unsettled_walks = 0;  // see sim::BoundedSummary
  std::string gap = {};                          // why these may have missed a violation, or ""
  std::vector<scenario::Assumption> assumptions = {};
};

// Each seed generates a scenario. It is checked without a fault and, unless that fails, with one.
// REQUIRES: `dialect` is known, and `search` has a sample.
FuzzResult check_generated_scenarios(const std::string& dialect, const SeedPlan& seeds,
                                     const SearchOptions& search,
                                     const AnalysisContext& context = {});

}  // namespace slotlab::fuzz
