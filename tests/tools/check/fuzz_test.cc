// Tests a time limit of `slotlab fuzz` that is shorter than the command line can express.
#include "tools/check/fuzz/fuzz.h"

#include <gtest/gtest.h>

namespace slotlab::fuzz {
namespace fuzz_test {

TEST(Fuzz, IsInconclusiveIfTheTimeEndsBeforeTheFirstRun) {
  const FuzzRequest options{.budget = {.max_seconds = 1e-9}};
  while (!options.budget.exhausted()) continue;  // until the clock ticks
  const FuzzResult result = fuzz_generated_scenarios("redis-8", 1, options);
  EXPECT_EQ(result.statistics.runs, 0u);
  EXPECT_EQ(result.stopped_by, sim::StopCause::time);
  EXPECT_EQ(result.status, AnalysisStatus::inconclusive);
}

}  // namespace fuzz_test
}  // namespace slotlab::fuzz
