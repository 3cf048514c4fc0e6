// Tests the comparison of damage on experiments whose probabilities are known. No server runs.
#include "tools/servers/campaign/comparison.h"

#include <gtest/gtest.h>

#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "sim/random/random.h"
#include "tools/servers/campaign/scenario_experiment.h"
#include "tools/servers/compare/damage_runs.h"

namespace slotlab::run {
namespace comparison_test {

const DamageKind kLoss = {DamageKind::Rank::lost_keys, "lost-keys"};
const DamageKind kOutage = {DamageKind::Rank::unserved_keys, "unserved-keys"};

using Behaviour = std::function<Observation(std::uint64_t seed)>;

class FakeExperiment final : public ComparedExperiment {
 public:
  FakeExperiment(Plan given, Behaviour before, Behaviour after)
      : ComparedExperiment(std::move(given)),
        before_(std::move(before)),
        after_(std::move(after)) {}
  Observation run(const cluster::ServerBinaries& binaries, std::uint64_t seed,
                  std::any&) const override {
    return binaries.at("").path == "new" ? after_(seed) : before_(seed);
  }
  DamageExample make_example(const cluster::ServerBinaries&, const cluster::ServerBinaries&,
                             std::uint64_t seed, const DamageKind&) const override {
    return {.finding = {.seed = seed}};
  }

 private:
  Behaviour before_, after_;
};

// With the same `stream`, a seed that has damage at a lower percentage has it at a higher one too.
Behaviour with_chance(std::uint64_t percent, const std::string& stream,
                      const DamageKind& kind = kLoss, std::uint64_t extent = 1) {
  return [=](std::uint64_t seed) {
    Observation seen;
    if (sim::Random(seed).stream(stream).below(100) < percent) seen.damage.add(kind, extent);
    return seen;
  };
}

ExperimentPtr make_fake(Behaviour before, Behaviour after, std::uint64_t runs = 1,
                        const std::string& name = "run") {
  return std::make_shared<FakeExperiment>(
      ComparedExperiment::Plan{name, "family", 1, runs, "start"}, std::move(before),
      std::move(after));
}

DamageComparison compare_fakes(const std::vector<ExperimentPtr>& experiments,
                               const std::set<std::string>& accepted = {}, unsigned threads = 1) {
  DamageComparer comparer({.new_binaries = {{"", {.path = "new"}}},
                           .old_binaries = {{"", {.path = "old"}}},
                           .accepted = accepted,
                           .threads = threads},
                          {});
  comparer.add_experiments(experiments);
  return comparer.finish();
}

// Sums the probabilities of all sequences of fair coins in which the evidence reaches the bound.
TEST(Comparison, EvidenceExceedsABoundNoMoreOftenThanItsReciprocal) {
  for (const double bound : {20.0, 20'000.0}) {
    std::vector<double> open = {1};  // by the number of heads
    double reached = 0;
    for (std::uint64_t coins = 1; coins <= 300; ++coins) {
      open.push_back(0);
      for (std::size_t heads = coins + 1; heads-- > 0;) {
        open[heads] = (open[heads] + (heads > 0 ? open[heads - 1] : 0)) / 2;
        if (compute_evidence(heads, coins - heads) >= bound)
          reached += std::exchange(open[heads], 0);
      }
    }
    EXPECT_LE(reached, 1 / bound);
    EXPECT_GT(reached, 0.5 / bound);  // The bound is not wasteful.
  }
}

TEST(Comparison, NewDamageIsWorseAndItsAbsenceIsBetter) {
  const Behaviour never = with_chance(0, "a"), always = with_chance(100, "a");
  const DamageComparison worse = compare_fakes({make_fake(never, always)});
  ASSERT_EQ(worse.worse.size(), 1u);
  EXPECT_EQ(worse.worse[0].rates.name, "lost-keys:family");
  EXPECT_EQ(worse.worse[0].rates.new_runs, worse.worse[0].rates.runs);
  EXPECT_EQ(worse.worse[0].rates.old_runs, 0u);
  EXPECT_EQ(worse.status(), AnalysisStatus::failed);
  const DamageComparison better = compare_fakes({make_fake(always, never)});
  EXPECT_EQ(better.better.size(), 1u);
  EXPECT_EQ(better.status(), AnalysisStatus::passed);
  EXPECT_EQ(compare_fakes({make_fake(always, always)}).further_runs, 0u);
}

TEST(Comparison, MoreFrequentAndGreaterDamageIsWorse) {
  EXPECT_EQ(compare_fakes({make_fake(with_chance(5, "a"), with_chance(70, "b"), 100)}).worse.size(),
            1u);
  EXPECT_EQ(compare_fakes({make_fake(with_chance(100, "a"), with_chance(100, "a", kLoss, 2))})
                .worse.size(),
            1u);
}

TEST(Comparison, AnOutageInsteadOfALossIsBetter) {
  const DamageComparison result =
      compare_fakes({make_fake(with_chance(100, "a"), with_chance(100, "a", kOutage))});
  EXPECT_EQ(result.status(), AnalysisStatus::passed);
  EXPECT_EQ(result.better.size(), 1u);
}

// The seeds are fixed, so these are one sample of a test with a false alarm below 1 in 10,000.
TEST(Comparison, ManyRacesAreNotWorse) {
  std::vector<ExperimentPtr> reshuffled, shifted;
  for (std::uint64_t i = 0; i < 300; ++i) {
    const std::string name = std::to_string(i);
    const std::uint64_t percent = 1 + i % 90;
    reshuffled.push_back(
        make_fake(with_chance(percent, name), with_chance(percent, name + "'"), 1, name));
    // A longer timer loses a race a little more often, and never the other way round.
    shifted.push_back(make_fake(with_chance(40, name), with_chance(43, name), 20, name));
  }
  const DamageComparison result = compare_fakes(reshuffled);
  EXPECT_GT(result.further_runs, 0u);
  EXPECT_TRUE(result.worse.empty() && result.better.empty());
  EXPECT_EQ(compare_fakes(reshuffled, {}, /*threads=*/3).further_runs, result.further_runs);
  EXPECT_TRUE(compare_fakes(shifted).worse.empty());
}

TEST(Comparison, DamageThatDoesNotRecurIsUnknownIfTheOldBinaryNeverHasIt) {
  const Behaviour once = [](std::uint64_t seed) { return with_chance(seed == 1 ? 100 : 0, "")(0); };
  const ExperimentPtr rare = make_fake(with_chance(0, "a"), once);
  EXPECT_EQ(compare_fakes({rare}).status(), AnalysisStatus::inconclusive);
  const ExperimentPtr known = make_fake(with_chance(100, "a"), with_chance(100, "a"), 1, "known");
  EXPECT_EQ(compare_fakes({rare, known}).status(), AnalysisStatus::passed);
}

TEST(Comparison, ARunWithoutAVerdictIsNoImprovement) {
  const Behaviour unjudged = [](std::uint64_t) { return Observation{.unchecked = "why"}; };
  const std::vector experiments = {make_fake(with_chance(100, "a"), unjudged)};
  EXPECT_EQ(compare_fakes(experiments).status(), AnalysisStatus::inconclusive);
  EXPECT_TRUE(compare_fakes(experiments).better.empty());
  EXPECT_EQ(compare_fakes(experiments, {"run"}).status(), AnalysisStatus::passed);
}

TEST(Comparison, SharedDamageIsNoVerdict) {
  const Behaviour stopped = [](std::uint64_t) {
    return Observation{.damage = {{{kOutage, 1}}}, .unchecked = "why"};
  };
  EXPECT_EQ(compare_fakes({make_fake(stopped, stopped)}).status(), AnalysisStatus::inconclusive);
  EXPECT_EQ(compare_fakes({make_fake(stopped, with_chance(100, "a"))}).status(),
            AnalysisStatus::inconclusive);
  EXPECT_EQ(compare_fakes({make_fake(stopped, with_chance(0, "a"))}).better.size(), 1u);
}

TEST(Comparison, AcceptedDamageCoversMilderKindsOnlyInItsOwnRuns) {
  const auto make = [](std::uint64_t percent) {
    const Behaviour after = [=](std::uint64_t seed) {
      Observation seen = with_chance(percent, "a")(seed);
      seen.damage.add(kOutage);
      return seen;
    };
    return make_fake(with_chance(0, "a"), after, 20);
  };
  EXPECT_EQ(compare_fakes({make(100)}, {"lost-keys:family"}).status(), AnalysisStatus::passed);
  EXPECT_EQ(compare_fakes({make(30)}, {"lost-keys:family"}).status(), AnalysisStatus::failed);
  EXPECT_NE(name_damage({.detail = "one assertion"}, ""), name_damage({.detail = "another"}, ""));
}

TEST(Comparison, AcceptedDamageCoversNoWorseKind) {
  const Behaviour never = with_chance(0, "a");
  const ExperimentPtr outage = make_fake(never, with_chance(100, "a", kOutage), 1, "outage");
  const ExperimentPtr loss = make_fake(never, with_chance(100, "a"), 1, "loss");
  EXPECT_EQ(compare_fakes({outage}, {"unserved-keys:family"}).status(), AnalysisStatus::passed);
  EXPECT_EQ(compare_fakes({outage, loss}, {"unserved-keys:family"}).status(),
            AnalysisStatus::failed);
}

TEST(Comparison, ExcusedDamageOnlyExcusesThatOfTheOtherBinary) {
  const Behaviour excused = [](std::uint64_t) { return Observation{.excused = {{{kLoss, 1}}}}; };
  EXPECT_EQ(compare_fakes({make_fake(with_chance(0, "a"), excused)}).status(),
            AnalysisStatus::passed);
  EXPECT_EQ(compare_fakes({make_fake(excused, with_chance(100, "a"))}).status(),
            AnalysisStatus::passed);
  EXPECT_EQ(compare_fakes({make_fake(excused, with_chance(100, "a", kLoss, 2))}).status(),
            AnalysisStatus::failed);
}

// A report prints the scenario, and says that `check` repeats the run from it.
TEST(Comparison, MigrationsSurviveSaving) {
  for (const ExperimentPtr& each :
       compare::make_migration_experiments({.dialect = "redis-8"}, true)) {
    const scenario::Scenario scenario =
        dynamic_cast<const ScenarioExperiment&>(*each).make_scenario(/*seed=*/1);
    const std::string text = scenario::to_yaml(scenario);
    ASSERT_TRUE(scenario::load_text(text, "saved") == scenario) << text;
  }
}

}  // namespace comparison_test
}  // namespace slotlab::run
