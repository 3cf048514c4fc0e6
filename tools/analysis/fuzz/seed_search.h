// Executes random runs of one scenario: the guided walks of sim/bounded.
#pragma once

#include <cstdint>
#include <optional>

#include "tools/analysis/check/target.h"
#include "tools/analysis/fuzz/seed_loop.h"

namespace slotlab::fuzz {

struct RunOptions {
  std::uint64_t seed = 1;                            // The first seed.
  std::uint64_t runs = 10'000;                       // Per scenario.
  std::uint64_t max_events = 600;                    // Random events per run; at least 1.
  sim::Severity fail_on = sim::Severity::permanent;  // Milder violations are only listed.
  std::optional<std::size_t> property = {};  // Index of the property to check; if unset, all.
  unsigned threads = 1;                      // 1 to 64.
  sim::Budget budget = {};
};

// Executes the runs of options.seed, up to and including the first with a violation of at least
// the severity options.fail_on.
// REQUIRES: `target` is a scenario, not a textbook model.
// ERRORS: throws InputError if no selected property can be violated by a single run.
SeedResults search_seeds(const CheckTarget& target, const RunOptions& options,
                         const AnalysisContext& context = {});

}  // namespace slotlab::fuzz
