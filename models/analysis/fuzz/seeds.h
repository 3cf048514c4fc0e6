// Runs by chance, for what a search takes too long for: many seeds, until a run violates something
// or the budget is spent.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/report/progress.h"
#include "models/analysis/check/target.h"

namespace slotlab::cli {

struct SeedOptions {
  std::uint64_t first_seed = 1;
  std::uint64_t seeds = 10'000;         // tried at most, 1 or more
  std::uint64_t steps = 300;            // events of a run at most
  std::string driver = "both";          // "random", "pct", or both in turn
  unsigned threads = 1;                 // 1..64
  std::optional<std::size_t> property;  // none: all
};

struct Hunt {
  struct FaultCount {
    std::uint64_t planned = 0;
    std::uint64_t fired = 0;
  };
  struct Found {
    std::uint64_t seed = 0;
    sim::Run run;
    std::size_t property = 0;
  };
  std::uint64_t seeds = 0;  // tried, the violating one included
  std::uint64_t events = 0;
  std::vector<FaultCount> faults;  // by rule
  std::optional<Found> found;
  std::string stopped_by;  // "found", "seeds", or as sim::Budget::spent()
};

// The result does not depend on the number of threads or their speed. REQUIRES: `subject` is a
// scenario. ERRORS: throws InputError if it has no property that a run can violate.
Hunt hunt(const Subject& subject, const SeedOptions& options, const sim::Budget& budget,
          ProgressLine& line);
// "pct" or "random": who picks the events of this seed.
std::string driver_of(const SeedOptions& options, std::uint64_t seed);

}  // namespace slotlab::cli
