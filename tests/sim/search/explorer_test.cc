// Tests the search on hand-counted graphs: states, transitions, depth, the verdicts of always and
// sometimes properties, and the effect of each limit.
#include "sim/explorer.h"

#include <gtest/gtest.h>

#include <stdexcept>

#include "sim/search/run_path.h"
#include "tests/sim/search/graph_space.h"

namespace slotlab::sim {
namespace explorer_test {

// 0 -> 1 -> 3 -> 4 and 0 -> 2 -> 3, with a self-loop at 2. Node 5 is unreachable.
GraphSpace diamond() {
  GraphSpace space;
  space.edges = {{0, 1}, {0, 2}, {1, 3}, {2, 3}, {2, 2}, {3, 4}, {5, 0}};
  return space;
}

// 0 -> 1 -> ... -> length.
GraphSpace chain(std::uint32_t length) {
  GraphSpace space;
  for (std::uint32_t i = 0; i < length; ++i) space.edges.push_back({i, i + 1});
  return space;
}

std::vector<std::uint32_t> nodes_along(const Space& space, const Run& run) {
  std::vector<std::uint32_t> nodes;
  for (const auto& state : states_along(space, run)) nodes.push_back(state[0]);
  return nodes;
}

TEST(Explorer, CountsStatesTransitionsAndDepth) {
  GraphSpace space = diamond();
  const ExploreResult result = explore(space, {});
  EXPECT_TRUE(result.complete);
  EXPECT_EQ(result.stopped_by, std::nullopt);
  EXPECT_EQ(result.states, 5u);
  EXPECT_EQ(result.transitions, 6u);  // includes the self-loop but not the edge from 5
  EXPECT_EQ(result.depth, 3u);
  EXPECT_EQ(result.rounds, 1u);
  ASSERT_EQ(result.bounds.size(), 1u);
  EXPECT_TRUE(result.bounds[0].hit);
  ASSERT_EQ(result.statistics.size(), 1u);
  EXPECT_EQ(result.statistics[0].value, 7u);
}

TEST(Explorer, SearchesFromEveryInitialState) {
  GraphSpace space = diamond();
  space.start = {4, 5};
  space.properties = {{.name = "not 3", .holds_in = {0, 1, 2, 4, 5}, .then_in = {}}};
  const ExploreResult result = explore(space, {});
  EXPECT_EQ(result.states, 6u);
  EXPECT_EQ(result.transitions, 7u);
  EXPECT_EQ(result.depth, 3u);
  ASSERT_TRUE(result.properties[0].run);
  EXPECT_EQ(result.properties[0].run->initial, 1u);
  const auto nodes = nodes_along(space, *result.properties[0].run);
  EXPECT_EQ(nodes.size(), 4u);
  EXPECT_EQ(nodes.front(), 5u);
  EXPECT_EQ(nodes.back(), 3u);
}

TEST(Explorer, AlwaysHoldsWhenNoReachableStateViolatesIt) {
  GraphSpace space = diamond();
  space.properties = {{.name = "not 5", .holds_in = {0, 1, 2, 3, 4}, .then_in = {}}};
  const PropertyResult property = explore(space, {}).properties[0];
  EXPECT_EQ(property.verdict, Verdict::holds);
  EXPECT_EQ(property.states, 0u);
  EXPECT_FALSE(property.depth);
  EXPECT_FALSE(property.run);
}

TEST(Explorer, ReportsShortestCounterexample) {
  GraphSpace space = diamond();
  space.properties = {{.name = "neither 3 nor 4", .holds_in = {0, 1, 2}, .then_in = {}}};
  const PropertyResult property = explore(space, {}).properties[0];
  EXPECT_EQ(property.verdict, Verdict::violated);
  EXPECT_EQ(property.states, 2u);
  EXPECT_EQ(property.depth, 2u);
  ASSERT_TRUE(property.run);
  EXPECT_EQ(property.run->actions.size(), 2u);
  EXPECT_EQ(nodes_along(space, *property.run).back(), 3u);
  EXPECT_EQ(property.explanation, "at node 3");
}

TEST(Explorer, ReportsEmptyRunForViolatingInitialState) {
  GraphSpace space = diamond();
  space.properties = {{.name = "never", .holds_in = {}, .then_in = {}}};
  const PropertyResult property = explore(space, {}).properties[0];
  EXPECT_EQ(property.states, 5u);
  EXPECT_EQ(property.depth, 0u);
  EXPECT_EQ(property.run, sim::Run{});
}

TEST(Explorer, ReportsFirstOfParallelActions) {
  GraphSpace space;
  space.edges = {{0, 0}, {0, 1}, {0, 1}};
  space.properties = {{.name = "not 1", .holds_in = {0}, .then_in = {}}};
  EXPECT_EQ(explore(space, {}).properties[0].run->actions, std::vector<Action>{Action{1}});
}

TEST(Explorer, SometimesHoldsWithAWitnessAndIsViolatedWithout) {
  GraphSpace space = diamond();
  space.properties = {
      {.name = "at 4", .modality = Modality::sometimes, .holds_in = {4}, .then_in = {}},
      {.name = "at 5", .modality = Modality::sometimes, .holds_in = {5}, .then_in = {}}};
  const ExploreResult result = explore(space, {});
  EXPECT_EQ(result.properties[0].verdict, Verdict::holds);
  EXPECT_EQ(result.properties[0].states, 1u);
  EXPECT_EQ(nodes_along(space, *result.properties[0].run).back(), 4u);
  EXPECT_EQ(result.properties[1].verdict, Verdict::violated);
  EXPECT_FALSE(result.properties[1].run);
}

TEST(Explorer, DepthBoundMakesVerdictsInconclusive) {
  GraphSpace space = chain(10);
  space.properties = {
      {.name = "not 7", .holds_in = {0, 1, 2, 3, 4, 5, 6, 8, 9, 10}, .then_in = {}},
      {.name = "at 9", .modality = Modality::sometimes, .holds_in = {9}, .then_in = {}},
      {.name = "at 2", .modality = Modality::sometimes, .holds_in = {2}, .then_in = {}},
      {.name = "converges",
       .modality = Modality::eventually_always,
       .holds_in = {10},
       .then_in = {}}};
  const ExploreResult result = explore(space, {.max_depth = 5});
  EXPECT_FALSE(result.complete);
  EXPECT_EQ(result.stopped_by, StopCause::depth);
  EXPECT_EQ(result.states, 6u);
  EXPECT_EQ(result.depth, 5u);
  EXPECT_EQ(result.transitions, 5u);
  EXPECT_EQ(result.properties[0].verdict, Verdict::inconclusive);
  EXPECT_NE(result.properties[0].explanation.find("at its depth bound"), std::string::npos);
  EXPECT_EQ(result.properties[1].verdict, Verdict::inconclusive);
  EXPECT_EQ(result.properties[2].verdict, Verdict::holds);
  EXPECT_EQ(result.properties[3].verdict, Verdict::inconclusive);
}

TEST(Explorer, ReportsViolationFromIncompleteSearch) {
  GraphSpace space = chain(10);
  space.properties = {{.name = "not 3", .holds_in = {0, 1, 2}, .then_in = {}}};
  const ExploreResult result = explore(space, {.max_depth = 3});
  EXPECT_FALSE(result.complete);
  EXPECT_EQ(result.properties[0].verdict, Verdict::violated);
  EXPECT_EQ(result.properties[0].depth, 3u);
}

TEST(Explorer, CompletesIfNoLimitIsReached) {
  GraphSpace space = diamond();
  EXPECT_TRUE(explore(space, {.max_depth = 4}).complete);
  EXPECT_TRUE(explore(space, {.max_states = 6}).complete);
  // The limit applies to the whole process, including what earlier tests have left resident.
  EXPECT_TRUE(explore(space, {.budget = {.max_memory_bytes = std::uint64_t{1} << 40}}).complete);
  EXPECT_TRUE(explore(space, {.budget = {.max_seconds = 600}}).complete);
}

TEST(Explorer, StopsAtStateLimit) {
  GraphSpace space = chain(50);
  space.properties = {{.name = "not 50", .holds_in = {}, .then_in = {}}};
  space.properties[0].holds_in.resize(50);
  for (std::uint32_t i = 0; i < 50; ++i) space.properties[0].holds_in[i] = i;
  const ExploreResult result = explore(space, {.max_states = 20});
  EXPECT_FALSE(result.complete);
  EXPECT_EQ(result.stopped_by, StopCause::states);
  EXPECT_EQ(result.states, 20u);
  EXPECT_EQ(result.properties[0].verdict, Verdict::inconclusive);
}

TEST(Explorer, StopsAtMemoryBudget) {
  GraphSpace space = chain(50);
  const ExploreResult result = explore(space, {.budget = {.max_memory_bytes = 1000}});
  EXPECT_FALSE(result.complete);
  EXPECT_EQ(result.stopped_by, StopCause::memory);
  EXPECT_LT(result.states, 51u);
}

TEST(Explorer, StopsAtTimeBudget) {
  GraphSpace space = chain(50);
  const ExploreResult result = explore(space, {.budget = {.max_seconds = 1e-9}});
  EXPECT_FALSE(result.complete);
  EXPECT_EQ(result.stopped_by, StopCause::time);
}

TEST(Explorer, KeepsPartialResultsOnInterrupt) {
  GraphSpace space = chain(50);
  space.properties = {{.name = "not 0", .holds_in = {}, .then_in = {}}};
  const std::atomic<bool> interrupt = true;
  const ExploreResult result = explore(space, {.budget = {.interrupt = &interrupt}});
  EXPECT_EQ(result.stopped_by, StopCause::interrupt);
  EXPECT_EQ(result.properties[0].verdict, Verdict::violated);
  EXPECT_EQ(result.properties[0].depth, 0u);
}

TEST(Explorer, StopsWhenDecidedAtTheEndOfALevel) {
  GraphSpace space = chain(50);
  space.properties = {
      {.name = "not 3", .holds_in = {0, 1, 2}, .then_in = {}},
      {.name = "at 5", .modality = Modality::sometimes, .holds_in = {5}, .then_in = {}}};
  const ExploreResult early = explore(space, {.stop_when_decided = true});
  EXPECT_EQ(early.stopped_by, StopCause::decided);
  EXPECT_FALSE(early.complete);
  EXPECT_EQ(early.depth, 5u);
  EXPECT_EQ(early.properties[0].verdict, Verdict::violated);
  EXPECT_EQ(early.properties[1].verdict, Verdict::holds);
  space.properties.push_back({.name = "converges",
                              .modality = Modality::eventually_always,
                              .holds_in = {50},
                              .then_in = {}});
  const ExploreResult full = explore(space, {.stop_when_decided = true});
  EXPECT_TRUE(full.complete);
  EXPECT_EQ(full.properties[2].verdict, Verdict::holds);
}

TEST(Explorer, RestartsUntilReductionsAreValid) {
  GraphSpace space = diamond();
  space.rounds_needed = 3;
  const ExploreResult result = explore(space, {});
  EXPECT_EQ(result.rounds, 3u);
  EXPECT_EQ(result.states, 5u);
  EXPECT_EQ(result.transitions, 6u);
}

TEST(Explorer, CollisionProbabilityIsTheBirthdayBound) {
  GraphSpace space = chain(1023);
  EXPECT_EQ(explore(space, {}).collision_probability, 0x1p-45);  // (2^10)^2 / 2^65
}

TEST(Explorer, RejectsOutOfRangeOptions) {
  GraphSpace space = diamond();
  EXPECT_THROW(explore(space, {.threads = 0}), std::invalid_argument);
  EXPECT_THROW(explore(space, {.threads = 65}), std::invalid_argument);
  EXPECT_THROW(explore(space, {.budget = {.max_seconds = -1}}), std::invalid_argument);
  EXPECT_THROW(explore(space, {.max_states = 0}), std::invalid_argument);
}

TEST(StatesAlong, RejectsInvalidRun) {
  GraphSpace space = diamond();
  EXPECT_THROW(states_along(space, sim::Run{.initial = 1, .actions = {}}), std::invalid_argument);
  EXPECT_THROW(states_along(space, sim::Run{.actions = {Action{0}, Action{0}}}),
               std::invalid_argument);
  EXPECT_EQ(nodes_along(space, sim::Run{.actions = {Action{1}, Action{4}, Action{3}}}),
            (std::vector<std::uint32_t>{0, 2, 2, 3}));
}

}  // namespace explorer_test
}  // namespace slotlab::sim
