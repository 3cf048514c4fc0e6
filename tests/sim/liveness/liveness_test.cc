// Tests liveness checking on graphs small enough to verify by hand. Most graphs come in pairs that
// differ in a single loop, fairness class or exit edge.
#include "sim/liveness/liveness.h"

#include <gtest/gtest.h>

#include "sim/explorer.h"
#include "sim/search/run_path.h"
#include "tests/sim/search/graph_space.h"

namespace slotlab::sim {
namespace liveness_test {

constexpr std::uint16_t kA = 0;
constexpr std::uint16_t kB = 1;

std::vector<std::uint32_t> nodes_along(const Space& space, const Run& run) {
  std::vector<std::uint32_t> nodes;
  for (const auto& state : states_along(space, run)) nodes.push_back(state[0]);
  return nodes;
}

PropertyResult explore_eventually_always(std::vector<GraphEdge> edges,
                                         std::vector<std::uint32_t> holds_in) {
  GraphSpace space;
  space.edges = std::move(edges);
  space.properties = {{.name = "converges",
                       .modality = Modality::eventually_always,
                       .holds_in = std::move(holds_in),
                       .then_in = {}}};
  return explore(space, {}).properties[0];
}

PropertyResult explore_leads_to(std::vector<GraphEdge> edges, std::vector<std::uint32_t> p,
                                std::vector<std::uint32_t> q) {
  GraphSpace space;
  space.edges = std::move(edges);
  space.properties = {{.name = "follows",
                       .modality = Modality::leads_to,
                       .holds_in = std::move(p),
                       .then_in = std::move(q)}};
  return explore(space, {}).properties[0];
}

TEST(EventuallyAlways, HoldsIfTerminalStateSatisfiesP) {
  EXPECT_EQ(explore_eventually_always({{0, 1}, {1, 2}}, {2}).verdict, Verdict::holds);
}

TEST(EventuallyAlways, IsViolatedByTerminalStateWithoutP) {
  const PropertyResult result = explore_eventually_always({{0, 1}, {1, 2}, {1, 3}}, {2});
  EXPECT_EQ(result.verdict, Verdict::violated);
  EXPECT_EQ(result.states, 1u);
  EXPECT_EQ(result.depth, 2u);
  ASSERT_TRUE(result.run);
  EXPECT_EQ(result.run->actions, (std::vector<Action>{Action{0}, Action{2}}));
  EXPECT_EQ(result.run->cycle_start, SIZE_MAX);
  EXPECT_EQ(result.explanation, "at node 3");
}

TEST(EventuallyAlways, IgnoresTransientStates) {
  EXPECT_EQ(explore_eventually_always({{0, 1, kA}, {1, 2, kA}}, {2}).verdict, Verdict::holds);
}

TEST(EventuallyAlways, TreatsSelfLoopAsCycle) {
  const PropertyResult result = explore_eventually_always({{0, 1}, {1, 1}, {1, 2}}, {0, 2});
  EXPECT_EQ(result.verdict, Verdict::violated);
  ASSERT_TRUE(result.run);
  EXPECT_EQ(result.run->actions, (std::vector<Action>{Action{0}, Action{1}}));
  EXPECT_EQ(result.run->cycle_start, 1u);
}

TEST(EventuallyAlways, FairnessForcesExitFromSelfLoop) {
  EXPECT_EQ(explore_eventually_always({{0, 1}, {1, 1, kA}, {1, 2, kB}}, {0, 2}).verdict,
            Verdict::holds);
}

TEST(EventuallyAlways, DoesNotForceExitInSameClassAsLoop) {
  EXPECT_EQ(explore_eventually_always({{0, 1}, {1, 1, kA}, {1, 2, kA}}, {0, 2}).verdict,
            Verdict::violated);
}

TEST(EventuallyAlways, DoesNotForceIntermittentlyEnabledExit) {
  // The cycle between 1 and 2 is fair, because class B is enabled only in 1.
  const PropertyResult result =
      explore_eventually_always({{0, 1}, {1, 2, kA}, {2, 1, kA}, {1, 3, kB}}, {0, 2, 3});
  EXPECT_EQ(result.verdict, Verdict::violated);
  EXPECT_EQ(result.states, 1u);
  // If B is enabled in both states, fairness forces the exit.
  EXPECT_EQ(
      explore_eventually_always({{0, 1}, {1, 2, kA}, {2, 1, kA}, {1, 3, kB}, {2, 3, kB}}, {0, 2, 3})
          .verdict,
      Verdict::holds);
}

TEST(EventuallyAlways, TransientStateDoesNotAffectNextComponent) {
  EXPECT_EQ(explore_eventually_always({{0, 0, kB}, {0, 1, kA}, {1, 2, kA}}, {2}).verdict,
            Verdict::holds);
}

TEST(EventuallyAlways, LassoCycleVisitsViolatingState) {
  GraphSpace space;
  // A ring 1 2 3 4 with a distinct class on each edge, and a shortcut from 2 back to 1.
  space.edges = {{0, 1},
                 {1, 2, 0},
                 {2, 3, 1},
                 {3, 4, 2},
                 {4, 1, 3},
                 {2, 1, 4},
                 // Self-loops enable class 0 in every state of the ring, and class 1 in two.
                 {1, 1, 1},
                 {2, 2, 0},
                 {3, 3, 0},
                 {4, 4, 0}};
  space.properties = {{.name = "not 3",
                       .modality = Modality::eventually_always,
                       .holds_in = {0, 1, 2, 4},
                       .then_in = {}}};
  const PropertyResult result = explore(space, {}).properties[0];
  EXPECT_EQ(result.verdict, Verdict::violated);
  ASSERT_TRUE(result.run);
  EXPECT_EQ(result.run->cycle_start, 1u);
  const auto nodes = nodes_along(space, *result.run);
  EXPECT_EQ(nodes[1], nodes.back());
  EXPECT_NE(std::find(nodes.begin() + 1, nodes.end(), 3u), nodes.end());
}

TEST(EventuallyAlways, HoldsIfWholeCycleSatisfiesP) {
  EXPECT_EQ(explore_eventually_always({{0, 1}, {1, 2}, {2, 1}}, {1, 2}).verdict, Verdict::holds);
}

TEST(LeadsTo, HoldsIfEveryPathReachesQ) {
  EXPECT_EQ(explore_leads_to({{0, 1}, {1, 2}, {1, 3}, {2, 4}, {3, 4}}, {1}, {4}).verdict,
            Verdict::holds);
}

TEST(LeadsTo, HoldsVacuouslyIfPIsUnreachable) {
  const PropertyResult result = explore_leads_to({{0, 1}, {1, 1}}, {7}, {8});
  EXPECT_EQ(result.verdict, Verdict::holds);
  EXPECT_EQ(result.explanation, "vacuously: its premise is never reached");
}

TEST(LeadsTo, HoldsIfPAndQHoldInSameState) {
  const PropertyResult result = explore_leads_to({{0, 1}, {1, 2}}, {1}, {1});
  EXPECT_EQ(result.verdict, Verdict::holds);
  EXPECT_EQ(result.explanation, "");
}

TEST(LeadsTo, IsViolatedByTerminalStateBeforeQ) {
  const PropertyResult result = explore_leads_to({{0, 1}, {1, 2}, {1, 3}}, {1}, {2});
  EXPECT_EQ(result.verdict, Verdict::violated);
  EXPECT_EQ(result.states, 1u);
  EXPECT_EQ(result.depth, 1u);
  EXPECT_EQ(result.run->actions, (std::vector<Action>{Action{0}, Action{2}}));
  EXPECT_EQ(result.run->cycle_start, SIZE_MAX);
}

TEST(LeadsTo, IsViolatedByALoopBeforeQ) {
  const PropertyResult result = explore_leads_to({{0, 1}, {1, 2}, {2, 2}, {2, 3}}, {1}, {3});
  EXPECT_EQ(result.verdict, Verdict::violated);
  EXPECT_EQ(result.run->actions, (std::vector<Action>{Action{0}, Action{1}, Action{2}}));
  EXPECT_EQ(result.run->cycle_start, 2u);
}

TEST(LeadsTo, FairnessForcesQ) {
  EXPECT_EQ(explore_leads_to({{0, 1}, {1, 2}, {2, 2, kA}, {2, 3, kB}}, {1}, {3}).verdict,
            Verdict::holds);
}

TEST(LeadsTo, IsViolatedOnlyByCyclesThatAvoidQ) {
  EXPECT_EQ(explore_leads_to({{0, 1}, {1, 2}, {2, 0}}, {0}, {2}).verdict, Verdict::holds);
  EXPECT_EQ(explore_leads_to({{0, 1}, {1, 2}, {2, 0}, {1, 1}}, {0}, {2}).verdict,
            Verdict::violated);
}

TEST(LeadsTo, CountsEdgesIntoQAsEnabled) {
  // Class B is enabled in 1 and 2 and leads to Q, so cycling between them forever is unfair.
  const std::vector<GraphEdge> edges = {{0, 1}, {1, 2, kA}, {2, 1, kA}, {1, 3, kB}, {2, 3, kB}};
  EXPECT_EQ(explore_leads_to(edges, {0}, {3}).verdict, Verdict::holds);
  auto single_exit = edges;
  single_exit.pop_back();
  EXPECT_EQ(explore_leads_to(single_exit, {0}, {3}).verdict, Verdict::violated);
}

TEST(Liveness, ReportsGraphExceedingMemoryBudget) {
  GraphSpace space;
  for (std::uint32_t i = 0; i < 2000; ++i) space.edges.push_back({i, i + 1});
  space.properties = {{.name = "converges",
                       .modality = Modality::eventually_always,
                       .holds_in = {2000},
                       .then_in = {}}};
  const ExploreResult result = explore(space, {});
  EXPECT_EQ(result.properties[0].verdict, Verdict::holds);
  StateGraph graph;
  EXPECT_EQ(build_state_graph(space, {.max_memory_bytes = 20'000}, graph),
            "the state graph exceeds the memory budget");
}

}  // namespace liveness_test
}  // namespace slotlab::sim
