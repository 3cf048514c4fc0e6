// Tests for evaluating properties on a single run, using the MigrateCore model.
#include "tools/check/counterexample/run_verdicts.h"

#include <gtest/gtest.h>

#include "models/textbook/migrate_core.h"

namespace slotlab {
namespace run_verdicts_test {

// Returns the shortest counterexample for `property`.
sim::Run find_counterexample(sim::Space& space, std::size_t property) {
  const sim::ExploreResult result = sim::explore(space, {});
  EXPECT_EQ(result.properties.at(property).verdict, sim::Verdict::violated);
  return result.properties.at(property).run.value();
}

TEST(EvaluateRun, ReportsEventThatViolatesInvariant) {
  const auto space = textbook::make_migrate_core_space("3-wrong-0-0");
  const sim::Run run = find_counterexample(*space, 0);
  const std::vector<RunVerdict> verdicts = evaluate_run(*space, run);
  ASSERT_EQ(verdicts[0].name, "slot-has-owner");
  EXPECT_TRUE(verdicts[0].violated);
  EXPECT_EQ(verdicts[0].event, run.actions.size());
  EXPECT_FALSE(verdicts[0].holds_at_end);
  EXPECT_TRUE(any_violated(verdicts));
}

TEST(EvaluateRun, AcceptsRunTruncatedBeforeViolation) {
  const auto space = textbook::make_migrate_core_space("3-wrong-0-0");
  sim::Run run = find_counterexample(*space, 0);
  run.actions.pop_back();
  EXPECT_FALSE(evaluate_run(*space, run)[0].violated);
  EXPECT_FALSE(any_violated(evaluate_run(*space, run)));
}

TEST(EvaluateRun, RequiresCycleForLivenessViolation) {
  const auto space = textbook::make_migrate_core_space("3-wrong-0-0");
  std::size_t eventually = 0;
  while (space->property_modality(eventually) != sim::Modality::eventually_always) ++eventually;
  sim::Run run = find_counterexample(*space, eventually);
  EXPECT_TRUE(evaluate_run(*space, run)[eventually].violated);
  run.cycle_start = SIZE_MAX;
  EXPECT_FALSE(evaluate_run(*space, run)[eventually].violated);
}

}  // namespace run_verdicts_test
}  // namespace slotlab
