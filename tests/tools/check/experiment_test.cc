// Tests the loop of experiments.
#include <gtest/gtest.h>

#include <numeric>

#include "tools/check/experiment/experiment.h"

namespace slotlab {
namespace experiment_test {

// Every third seed fails, and the greater its seed, the smaller is its run.
Ending make_seed_ending(std::uint64_t seed) {
  const bool fails = seed % 3 == 0;
  const properties::Violation violation{.property = fails ? properties::kSlotHasOwner : ""};
  Example example{make_sampled_finding(violation, fails, OutcomeKind::done)};
  example.finding.seed = seed;
  example.size = 1000 - seed;
  return make_sampled_ending(example);
}

Experiment<std::uint64_t> make_experiment(const SeedPlan& seeds, std::vector<std::uint64_t>& seen) {
  const auto make = [](std::uint64_t seed, std::uint64_t count, std::vector<std::uint64_t>& made) {
    while (made.size() < count) made.push_back(seed + made.size());
  };
  const auto add = [&](std::uint64_t seed) {
    seen.push_back(seed);
    return std::vector{make_seed_ending(seed)};
  };
  return {seeds, make, add};
}

TEST(Experiment, CountsEachSeedOnceAndShrinksTheSmallestFailure) {
  std::vector<std::uint64_t> expected(100);
  std::iota(expected.begin(), expected.end(), 5);
  for (const unsigned threads : {1U, 3U}) {
    std::vector<std::uint64_t> seen;
    auto experiment = make_experiment(
        {.first = 5, .count = 100, .workers = {threads}, .per_task = 8, .max_batch = 2}, seen);
    experiment.shrink = [](Ending& ending) { ending.examples.front().shrunk_size = 1; };
    Sample sample;
    run_experiment(experiment, {}, sample);
    EXPECT_EQ(seen, expected);
    ASSERT_EQ(sample.endings.size(), 2U);
    const Ending &clean = sample.endings[0], &failing = sample.endings[1];
    EXPECT_EQ(std::tuple(clean.runs, failing.runs), std::tuple(67U, 33U));
    EXPECT_EQ(failing.finding().seed, 102U);
    EXPECT_EQ(failing.examples.front().shrunk_size, 1U);
    EXPECT_FALSE(clean.examples.front().shrunk_size);
    EXPECT_EQ(sample.decide_status(/*has_doubt=*/true), AnalysisStatus::failed);
  }
}

TEST(Experiment, ItsRuleForStoppingDoesNotDependOnTheThreads) {
  for (const unsigned threads : {1U, 3U}) {
    std::vector<std::uint64_t> seen;
    auto experiment = make_experiment({.count = UINT64_MAX, .workers = {threads}}, seen);
    experiment.add = [&, add = experiment.add](std::uint64_t seed) {
      if (seed == 40) experiment.seeds.count = 0;
      return add(seed);
    };
    Sample sample;
    run_experiment(experiment, {}, sample);
    EXPECT_EQ(sample.runs, 40U);
    EXPECT_FALSE(sample.stopped_by);
  }
}

TEST(Experiment, ALimitKeepsTheRunsBeforeIt) {
  std::vector<std::uint64_t> seen;
  auto experiment = make_experiment({.count = 100, .is_counted_in_order = true}, seen);
  experiment.make = [make = experiment.make](auto seed, auto count, auto& made) {
    if (seed == 7) throw sim::BudgetExceeded{sim::StopCause::time};
    make(seed, count, made);
  };
  Sample sample;
  run_experiment(experiment, {}, sample);
  EXPECT_EQ(sample.runs, 6U);
  EXPECT_EQ(sample.stopped_by, sim::StopCause::time);
}

}  // namespace experiment_test
}  // namespace slotlab
