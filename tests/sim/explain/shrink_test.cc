// Checks the guarantees of shrink() on random scenarios: the result is still a counterexample, is
// no larger than the input, is deterministic, and has no single removable event.
#include "sim/explain/shrink.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/behaviour/system_space.h"
#include "sim/drive/random_search.h"
#include "sim/search/run_path.h"
#include "tests/fuzz/random_scenarios.h"
#include "tests/sim/search/graph_space.h"

namespace slotlab::sim {
namespace {

RC_GTEST_PROP(Shrink, ProducesLocallyMinimalCounterexample, ()) {
  const std::string text = generators::random_scenario();
  RC_LOG() << text;
  const scenario::CompiledScenario compiled = scenario::build(scenario::load_text(text, "random"));
  RandomSearchOptions search{.seed = *rc::gen::arbitrary<std::uint64_t>(), .max_events = 80};
  search.chooser_kind = *rc::gen::element(ChooserKind::uniform, ChooserKind::pct);
  search.violated = [&](const World& world) { return !compiled.properties[0].holds(world); };
  const RandomSearchResult found = run_random_search(World(compiled.system), search);
  RC_PRE(found.violated);
  RC_ASSERT(run_random_search(World(compiled.system), search).actions == found.actions);

  const SystemSpace space(compiled.system, compiled.properties);
  const auto original = extract_counterexample(space, {.actions = found.actions}, 0);
  RC_ASSERT(original.has_value());
  const ShrinkOptions options{.property = 0, .system = compiled.system.get()};
  const Run smaller = shrink(space, *original, options);
  RC_ASSERT(compute_cost(smaller, options.system) <= compute_cost(*original, options.system));
  RC_ASSERT(extract_counterexample(space, smaller, 0) == smaller);
  RC_ASSERT(shrink(space, *original, options) == smaller);
  RC_ASSERT(shrink(space, smaller, options) == smaller);
  for (std::size_t i = 0; i < smaller.actions.size(); ++i) {
    Run without = smaller;
    without.actions.erase(without.actions.begin() + static_cast<std::ptrdiff_t>(i));
    std::optional<Run> part;
    try {
      part = extract_counterexample(space, without, 0);
    } catch (const std::invalid_argument&) {
      continue;  // A later event depends on the removed one.
    }
    RC_ASSERT(!part);
  }
}

TEST(Shrink, PreservesLasso) {
  const scenario::CompiledScenario compiled = scenario::build(
      scenario::load_file(std::string(SLOTLAB_SOURCE_DIR) + "/scenarios/manual/wrong-order.yaml"));
  const SystemSpace space(compiled.system, compiled.properties);
  std::size_t lassos = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    const RandomSearchResult found =
        run_random_search(World(compiled.system), {.seed = seed, .max_events = 60, .settle = true});
    const sim::Run run{.actions = found.actions, .cycle_start = found.cycle_start};
    constexpr std::size_t kViewsAgree = 1;
    if (!extract_counterexample(space, run, kViewsAgree)) continue;
    ++lassos;
    const ShrinkOptions options{.property = kViewsAgree, .system = compiled.system.get()};
    const sim::Run smaller = shrink(space, run, options);
    EXPECT_LT(smaller.actions.size(), run.actions.size());
    EXPECT_EQ(extract_counterexample(space, smaller, kViewsAgree), smaller);
  }
  EXPECT_GT(lassos, 0u);
}

TEST(Shrink, RejectsLassoThatReachesTheGoalOnItsCycle) {
  GraphSpace space;
  space.edges = {{0, 1}, {1, 2}, {2, 0}};
  space.properties = {{"reached", Modality::leads_to, {2}, {1}},
                      {"missed", Modality::leads_to, {2}, {}}};
  const sim::Run lasso{.actions = {Action{0}, Action{1}, Action{2}}, .cycle_start = 0};
  EXPECT_FALSE(extract_counterexample(space, lasso, 0));
  EXPECT_TRUE(extract_counterexample(space, lasso, 1));
}

}  // namespace
}  // namespace slotlab::sim
