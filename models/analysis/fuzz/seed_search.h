// Executes random runs of one scenario. A run's seed determines its schedule and its faults.
#pragma once

#include <cstdint>
#include <optional>

#include "models/analysis/check/target.h"
#include "models/analysis/fuzz/seed_loop.h"
#include "sim/drive/random_search.h"

namespace slotlab::fuzz {

struct RunOptions {
  std::uint64_t seed = 1;                          // The first seed.
  std::uint64_t runs = 10'000;                     // Per scenario.
  std::uint64_t max_events = 300;                  // Random events per run; at least 1.
  std::optional<sim::ChooserKind> scheduler = {};  // Uniform or PCT; if unset, they alternate.
  std::optional<std::size_t> property = {};        // Index of the property to check; if unset, all.
  unsigned threads = 1;                            // 1 to 64.
  sim::Budget budget = {};
};

// Executes one run per seed, up to and including the first that violates a property.
// REQUIRES: `target` is a scenario, not a textbook model.
// ERRORS: throws InputError if no selected property can be violated by a single run.
SeedResults search_seeds(const CheckTarget& target, const RunOptions& options,
                         const AnalysisContext& context = {});

sim::ChooserKind select_scheduler(const RunOptions& options, std::uint64_t seed);

}  // namespace slotlab::fuzz
