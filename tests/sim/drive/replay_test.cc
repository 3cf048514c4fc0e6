// Tests that replay reproduces runs, including those of the other drivers, and that it rejects a
// disabled event.
#include "sim/drive/replay.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/sim/drive/timed_fixture.h"
#include "tests/sim/drive/timed_run.h"
#include "tests/sim/drive/uniform_chooser.h"

namespace slotlab::sim {
namespace replay_test {

using namespace toys;

// The toy actors use the default identities: the step code, or the message in hexadecimal.
std::vector<TraceEvent> make_events(const Lines& identities) {
  std::vector<TraceEvent> events;
  for (const std::string& text : identities) events.push_back({.id = make_event_id(text)});
  return events;
}

SystemSpec crash_and_partition_spec() {
  FaultRule crash;
  crash.name = "crash";
  crash.actors = {id(0), id(1), id(2)};
  crash.max_count = 2;
  FaultRule partition;
  partition.kind = FaultKind::partition;
  partition.name = "partition";
  partition.pairs = {{id(0), id(1)}, {id(1), id(2)}};
  partition.max_count = 2;
  return heartbeat_spec({.faults = {crash, partition}});
}

TEST(Replay, ExecutesListedEvents) {
  World world(make_system(ping_pong_spec()));
  EXPECT_FALSE(replay(
      world, make_events({"step A: 0", "deliver A -> B: 03000000", "deliver B -> A: 03000000"})));
  EXPECT_EQ(as<Player>(world, 0).returned(), 1u);
}

TEST(Replay, StopsAtTheFirstDisabledEvent) {
  World world(make_system(ping_pong_spec()));
  const auto events =
      make_events({"step A: 0", "deliver B -> A: 03000000", "deliver A -> B: 03000000"});
  EXPECT_EQ(replay(world, events), events[1].id);
  EXPECT_EQ(world.link(0).size(), 1u);
}

TEST(Replay, ReproducesFinalStateOfTimedAndRandomRuns) {
  const auto system = make_system(crash_and_partition_spec());
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    World timed(system), random(system);
    const RunResult timed_run = run_timed(timed, make_faulty_run(seed, seconds(2)));
    const RunResult random_run = run_random(random, seed, /*max_steps=*/300);
    for (const auto& [end, run] : {std::pair{&timed, &timed_run}, {&random, &random_run}}) {
      World replayed(system);
      ASSERT_FALSE(replay(replayed, trace_events(*run)));
      EXPECT_EQ(replayed.encode_state(), end->encode_state());
    }
  }
}

TEST(ExecuteActions, ReturnsLabelledEvents) {
  World world(make_system(ping_pong_spec()));
  const std::vector<Action> actions = {Action::make(ActionKind::step, 0, 0),
                                       Action::make(ActionKind::deliver, 0)};
  const std::vector<RunStep> steps = execute_actions(world, actions);
  ASSERT_EQ(steps.size(), 2u);
  EXPECT_EQ(steps[0].event.label.text(), "A serves ball 3");
  EXPECT_EQ(steps[1].event.label.text(), "A -> B: ball 3");
}

TEST(TraceEvents, IncludeTimes) {
  World world(make_system(ping_pong_spec({.serves = 1})));
  TimedRun options;
  options.latency_min = options.latency_max = microseconds(200);
  const RunResult run = run_timed(world, options);
  const std::vector<TraceEvent> timed = trace_events(run);
  ASSERT_EQ(timed.size(), 3u);
  EXPECT_EQ(timed[1], (TraceEvent{Instant{1200}, make_event_id("deliver A -> B: 01000000")}));
}

}  // namespace replay_test
}  // namespace slotlab::sim
