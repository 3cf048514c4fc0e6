// Tests the determinism and the stop reasons of the random driver, on toy systems.
#include "sim/drive/random.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "tests/sim/drive/timed_fixture.h"
#include "tests/sim/drive/uniform_chooser.h"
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

RunResult run_random_spec(SystemSpec spec, std::uint64_t seed, const RecordOptions& record = {}) {
  World world(make_system(std::move(spec)));
  return run_random(world, seed, /*max_steps=*/200, record);
}

TEST(RandomDriver, SequentialSystemIsIndependentOfSeed) {
  std::set<Lines> runs;
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    const RunResult result = run_random_spec(ring_spec(), seed);
    // Three actors each pass the token twice. A pass is one step and one delivery.
    EXPECT_EQ(result.steps.size(), 12u);
    EXPECT_EQ(result.stop_reason, StopReason::no_enabled_action);
    EXPECT_EQ(result.steps[0].event.label.text(), "A passes the token");
    EXPECT_EQ(result.steps[11].event.label.text(), "C -> A: the token");
    runs.insert(format_events(result));
  }
  EXPECT_EQ(runs.size(), 1u);
}

TEST(RandomDriver, RunsAreReproducibleAndVaryBySeed) {
  std::set<Lines> runs;
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    const SystemSpec spec = heartbeat_spec({.faults = {make_crash_rule({id(0), id(1)}, 2)}});
    const RunResult first = run_random_spec(spec, seed);
    const RunResult second = run_random_spec(spec, seed);
    ASSERT_EQ(first.steps.size(), 200u);
    EXPECT_EQ(first.stop_reason, StopReason::event_limit);
    for (std::size_t i = 0; i < 200; ++i) {
      ASSERT_EQ(first.steps[i].event.action, second.steps[i].event.action) << "step " << i;
    }
    runs.insert(format_events(first));
  }
  EXPECT_EQ(runs.size(), 20u);
}

TEST(RandomDriver, StopsWhenTheConditionHolds) {
  RecordOptions record;
  record.until = [](const World& world) { return as<Player>(world, 0).returned() == 1; };
  const RunResult result = run_random_spec(ping_pong_spec(), 1, record);
  EXPECT_EQ(result.stop_reason, StopReason::condition_met);
  EXPECT_EQ(result.steps.size(), 3u);
  ASSERT_EQ(result.steps[2].event.notes.size(), 1u);
  EXPECT_EQ(format_note(result.steps[2].event.notes[0]), "A: caught");
}

}  // namespace random_driver_test
}  // namespace slotlab::sim
