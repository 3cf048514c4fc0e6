// Tests the stop conditions and fault timing of the random search on toy systems with runs of known
// length.
#include "sim/drive/random_search.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "tests/sim/toy_actors.h"

namespace slotlab::sim {
namespace {

using namespace toys;

// The token circles the ring twice, so the run ends after 12 events.
World ring_world(std::vector<FaultRule> faults = {}) {
  SystemSpec spec = ring_spec();
  spec.faults = std::move(faults);
  return World(make_system(std::move(spec)));
}

TEST(RandomSearch, CancellationStopsBeforeNextEvent) {
  int calls = 0;
  const RandomSearchResult run = run_random_search(
      ring_world(), {.seed = 1, .cancelled = [&] { return ++calls > 3; }, .settle = true});
  EXPECT_TRUE(run.cancelled);
  EXPECT_FALSE(run.violated);
  EXPECT_EQ(run.actions.size(), 3u);
  EXPECT_EQ(run.cycle_start, SIZE_MAX);
}

TEST(RandomSearch, ViolationTakesPrecedenceOverCancellation) {
  const RandomSearchResult run = run_random_search(
      ring_world(),
      {.seed = 1, .violated = [](const World&) { return true; }, .cancelled = [] { return true; }});
  EXPECT_TRUE(run.violated);
  EXPECT_FALSE(run.cancelled);
}

// A planned fault is injected ahead of schedule if no other action is enabled.
TEST(RandomSearch, InjectsPlannedFaultsWhenNothingElseIsEnabled) {
  FaultRule crash;
  crash.kind = FaultKind::crash;
  crash.name = "crash";
  crash.actors = {ActorId{0}};
  crash.max_count = 1;
  int planned = 0;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    const RandomSearchResult run =
        run_random_search(ring_world({crash}), {.seed = seed, .max_events = 1000});
    for (const PlannedFault& fault : run.plan) {
      ++planned;
      EXPECT_TRUE(fault.fired) << "seed " << seed << ", due " << fault.due;
    }
  }
  EXPECT_GT(planned, 10);
}

}  // namespace
}  // namespace slotlab::sim
