// Random search for scenarios that are too large to explore exhaustively. Executes one run per seed
// until a run violates a property or the budget is exhausted.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/report/progress.h"
#include "models/analysis/check/target.h"

namespace slotlab::cli {

struct SeedSearchOptions {
  std::uint64_t first_seed = 1;
  std::uint64_t max_seeds = 10'000;     // At least 1.
  std::uint64_t max_events = 300;       // Maximum events per run.
  std::string driver = "both";          // "random", "pct", or "both" to alternate.
  unsigned threads = 1;                 // 1..64
  std::optional<std::size_t> property;  // Index of the property to check; if unset, all.
};

struct SeedSearchResult {
  struct FaultCount {
    std::uint64_t planned = 0;
    std::uint64_t injected = 0;
  };
  struct Counterexample {
    std::uint64_t seed = 0;
    sim::Run run;
    std::size_t property = 0;
  };
  std::uint64_t runs = 0;  // Completed runs, including the violating one.
  std::uint64_t events = 0;
  std::vector<FaultCount> faults;  // Indexed by fault rule.
  std::optional<Counterexample> counterexample;
  std::string stopped_by;  // "found", "seeds", or the exhausted limit of sim::Budget.
};

// Tries consecutive seeds. The result does not depend on the number or speed of the threads.
// REQUIRES: `target` is a scenario, not a textbook model.
// ERRORS: throws InputError if no selected property can be violated by a single run.
SeedSearchResult search_seeds(const CheckTarget& target, const SeedSearchOptions& options,
                              const sim::Budget& budget, ProgressLine& progress_line);
// Returns the scheduler used for `seed`: "pct" or "random".
std::string select_driver(const SeedSearchOptions& options, std::uint64_t seed);

}  // namespace slotlab::cli
