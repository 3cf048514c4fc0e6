// Tests the determinism and distributions of the random driver and its choosers, on toy systems
// whose frequencies and interleavings can be computed by hand.
#include "sim/drive/random.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "tests/sim/toy_actors.h"

namespace slotlab::sim {
namespace random_driver_test {

using namespace toys;

FaultRule make_crash_rule(std::vector<ActorId> actors, std::uint8_t max_count = 1) {
  FaultRule rule;
  rule.kind = FaultKind::crash;
  rule.name = "crash";
  rule.actors = std::move(actors);
  rule.max_count = max_count;
  return rule;
}

RunResult run_random_spec(SystemSpec spec, const RandomOptions& options) {
  World world(make_system(std::move(spec)));
  return run_random(world, options);
}

TEST(RandomDriver, SequentialSystemIsIndependentOfSeed) {
  std::set<std::uint64_t> fingerprints;
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    const RunResult result = run_random_spec(ring_spec(), {.seed = seed});
    // Three actors each pass the token twice. A pass is one step and one delivery.
    EXPECT_EQ(result.steps.size(), 12u);
    EXPECT_EQ(result.stop_reason, StopReason::no_enabled_action);
    EXPECT_EQ(result.steps[0].event.label.text(), "A passes the token");
    EXPECT_EQ(result.steps[11].event.label.text(), "C -> A: the token");
    fingerprints.insert(result.fingerprint);
  }
  EXPECT_EQ(fingerprints.size(), 1u);
}

TEST(RandomDriver, RunsAreReproducibleAndVaryBySeed) {
  std::set<std::uint64_t> fingerprints;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const SystemSpec spec = heartbeat_spec({.faults = {make_crash_rule({id(0), id(1)}, 2)}});
    const RandomOptions options{.seed = seed, .max_steps = 200};
    const RunResult first = run_random_spec(spec, options);
    const RunResult second = run_random_spec(spec, options);
    ASSERT_EQ(first.steps.size(), 200u);
    EXPECT_EQ(first.stop_reason, StopReason::event_limit);
    for (std::size_t i = 0; i < 200; ++i) {
      ASSERT_EQ(first.steps[i].event.action, second.steps[i].event.action) << "step " << i;
    }
    fingerprints.insert(first.fingerprint);
  }
  EXPECT_EQ(fingerprints.size(), 20u);
}

TEST(RandomDriver, SelectsKindByWeightRegardlessOfActionCount) {
  RandomOptions options{.max_steps = 1};
  options.weights.step = 3;
  options.weights.fault = 1;
  int crashes = 0;
  for (options.seed = 0; options.seed < 4000; ++options.seed) {
    const RunResult result =
        run_random_spec(heartbeat_spec({.faults = {make_crash_rule({id(0)})}}), options);
    crashes += result.steps.at(0).event.action.kind() == ActionKind::fault ? 1 : 0;
  }
  EXPECT_GT(crashes, 900);
  EXPECT_LT(crashes, 1100);
}

TEST(RandomDriver, SelectsZeroWeightKindOnlyAsLastResort) {
  RandomOptions options;
  options.weights.fault = 0;
  options.weights.recovery = 0;
  for (options.seed = 0; options.seed < 50; ++options.seed) {
    const RunResult result = run_random_spec(
        ping_pong_spec({.serves = 1, .faults = {make_crash_rule({id(1)})}}), options);
    ASSERT_EQ(result.steps.size(), 5u);
    EXPECT_EQ(result.steps[2].event.label.text(), "B -> A: ball 1");
    EXPECT_EQ(result.steps[3].event.label.text(), "B crashes");
    EXPECT_EQ(result.steps[4].event.label.text(), "B restarts");
  }
}

TEST(RandomDriver, StopsWhenTheConditionHolds) {
  RandomOptions options;
  options.record.until = [](const World& world) { return as<Player>(world, 0).returned() == 1; };
  const RunResult result = run_random_spec(ping_pong_spec(), options);
  EXPECT_EQ(result.stop_reason, StopReason::condition_met);
  EXPECT_EQ(result.steps.size(), 3u);
  ASSERT_EQ(result.steps[2].event.notes.size(), 1u);
  EXPECT_EQ(format_note(result.steps[2].event.notes[0]), "A: caught");
}

}  // namespace random_driver_test
}  // namespace slotlab::sim
