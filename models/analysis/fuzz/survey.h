// What happens when ordinary procedures meet? Situations are drawn, runs of each are tried by
// chance, what goes wrong is made small, and runs that come down to the same decisions of the
// servers are one cause. A cause that is known already does not hide others: its runs are passed
// over.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "models/analysis/fuzz/failure_signature.h"
#include "models/analysis/fuzz/scenario_generator.h"

namespace slotlab::cli {

struct SurveyOptions {
  std::string dialect = "redis-7.0";
  std::uint64_t seed = 1;          // of the first situation; the next has the next one
  std::uint64_t situations = 300;  // 1 or more
  std::uint64_t runs = 64;         // of a situation, and as many again with a fault
  std::uint64_t steps = 200;       // events of a run at most
  unsigned threads = 1;
  std::vector<std::string> known;  // scenario files
  sim::Budget budget = {};
};

struct SurveyedCause {
  Harm harm;
  Situation situation;                       // the simplest, with what takes part
  std::uint64_t seed = 0;                    // from which it was drawn
  std::map<std::uint64_t, std::string> led;  // all seeds that lead to it, with kinds_told()
  std::string known;                         // a file that shows it; empty: none given does
};

struct Survey {
  std::uint64_t situations = 0;  // searched
  std::uint64_t harmful = 0;     // of these
  std::uint64_t runs = 0, events = 0;
  std::uint64_t faults = 0;           // that fired, in all runs
  std::string stopped_by;             // "situations", or as sim::Budget::spent()
  std::vector<SurveyedCause> causes;  // those that need no fault first, then by situations
};

// The result does not depend on the number of threads. REQUIRES: there is such a dialect.
// ERRORS: throws InputError for a known file that is none.
Survey survey(const SurveyOptions& options, ProgressLine& line);

}  // namespace slotlab::cli
