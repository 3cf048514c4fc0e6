// Checks the guarantees of shrink() on random scenarios: the result is still a counterexample, is
// no larger than the input, is deterministic, and has no single removable event.
#include "sim/shrink.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/bounded/bounded_search.h"
#include "sim/search/run_path.h"
#include "sim/statespace/system_space.h"
#include "tests/properties/random_scenarios.h"
#include "tests/sim/search/graph_space.h"

namespace slotlab::sim {
namespace shrink_test {

// Returns the unshrunk counterexample of a few walks.
std::optional<Run> find_by_walks(const scenario::CompiledScenario& compiled, std::size_t property,
                                 std::uint64_t seed, std::uint64_t max_walks = 4) {
  const BoundedModel model{
      compiled.system, {compiled.properties[property]}, compiled.roles->nodes, [](const Actor&) {
        return std::string();
      }};
  const BoundedOptions options{.max_level_work = 0,
                               .max_total_work = UINT64_MAX,
                               .max_walks = max_walks,
                               .max_walk_events = 80,
                               .seed = seed,
                               .shrinks_counterexamples = false};
  return search_bounded(model, options).search.properties[0].run;
}

RC_GTEST_PROP(Shrink, ProducesLocallyMinimalCounterexample, ()) {
  const std::string text = generators::random_scenario();
  RC_LOG() << text;
  const scenario::CompiledScenario compiled = scenario::build(scenario::load_text(text, "random"));
  const auto found = find_by_walks(compiled, 0, *rc::gen::arbitrary<std::uint64_t>());
  RC_PRE(found.has_value());

  const SystemSpace space(compiled.system, compiled.properties);
  const auto original = extract_counterexample(space, *found, 0);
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
  const scenario::CompiledScenario compiled =
      scenario::build(scenario::load_file("scenarios/manual/wrong-order.yaml"));
  const SystemSpace space(compiled.system, compiled.properties);
  std::size_t shortened = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    constexpr std::size_t kViewsAgree = 1;
    const auto found = find_by_walks(compiled, kViewsAgree, seed, 64);
    if (!found) continue;
    const sim::Run& run = *found;
    const ShrinkOptions options{.property = kViewsAgree, .system = compiled.system.get()};
    const sim::Run smaller = shrink(space, run, options);
    // A walk can be minimal already.
    EXPECT_LE(smaller.actions.size(), run.actions.size());
    if (smaller.actions.size() < run.actions.size()) ++shortened;
    EXPECT_EQ(extract_counterexample(space, smaller, kViewsAgree), smaller);
  }
  EXPECT_GE(shortened, 5u);  // 298 of 300 are. False alarm (binomial): below 1e-20.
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

}  // namespace shrink_test
}  // namespace slotlab::sim
