// Tests that replay reproduces runs, including those of the other drivers, and that it rejects a
// disabled event with a list of the enabled ones.
#include "sim/drive/replay.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/drive/random.h"
#include "sim/drive/timed.h"
#include "tests/sim/drive/timed_fixture.h"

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
  const ReplayResult result = replay(
      world, make_events({"step A: 0", "deliver A -> B: 03000000", "deliver B -> A: 03000000"}));
  EXPECT_FALSE(result.error);
  EXPECT_EQ(result.run.stop_reason, StopReason::end_of_trace);
  EXPECT_EQ(result.run.steps.size(), 3u);
  EXPECT_EQ(as<Player>(world, 0).returned(), 1u);
}

TEST(Replay, RejectsDisabledEventAndListsAlternatives) {
  World world(make_system(ping_pong_spec()));
  const ReplayResult result = replay(world, make_events({"step A: 0", "deliver B -> A: 03000000"}));
  ASSERT_TRUE(result.error);
  EXPECT_EQ(result.run.stop_reason, StopReason::not_enabled);
  EXPECT_EQ(result.run.steps.size(), 1u);
  EXPECT_EQ(result.error->step, 1u);
  EXPECT_EQ(result.error->text(),
            "event 2 is not enabled: deliver B -> A: 03000000\n"
            "enabled event:\n"
            "  deliver A -> B: 03000000\n");
}

TEST(Replay, ListsFirstTenEnabledEvents) {
  World world(make_system(heartbeat_spec({.actors = 4})));
  const ReplayResult result = replay(world, make_events({"step n9: 0"}));
  ASSERT_TRUE(result.error);
  EXPECT_EQ(result.error->enabled_count, 12u);
  ASSERT_EQ(result.error->enabled.size(), 10u);
  EXPECT_EQ(result.error->enabled[0], make_event_id("step n0: 1"));
  EXPECT_NE(result.error->text().find("  and 2 more\n"), std::string::npos);
}

TEST(Replay, ReportsThatNoEventIsEnabled) {
  World world(make_system(ring_spec({.rounds = 0})));
  const ReplayResult result = replay(world, make_events({"step A: 7"}));
  ASSERT_TRUE(result.error);
  EXPECT_EQ(result.error->text(),
            "event 1 is not enabled: step A: 7\nno event is enabled in this state\n");
}

TEST(Replay, StopsEarlyWhenTheConditionHolds) {
  World world(make_system(ping_pong_spec()));
  RecordOptions record;
  record.until = [](const World& current) { return !current.link(0).empty(); };
  const ReplayResult result =
      replay(world, make_events({"step A: 0", "deliver A -> B: 03000000"}), record);
  EXPECT_EQ(result.run.stop_reason, StopReason::condition_met);
  EXPECT_EQ(result.run.steps.size(), 1u);
}

TEST(Replay, ReproducesFinalStateOfTimedAndRandomRuns) {
  const auto system = make_system(crash_and_partition_spec());
  for (std::uint64_t seed = 0; seed < 20; ++seed) {
    World timed(system), random(system);
    const RunResult timed_run =
        run_timed(timed, {.seed = seed, .horizon = seconds(2), .random_faults = true});
    const RunResult random_run = run_random(random, {.seed = seed, .max_steps = 300});
    for (const auto& [end, run] : {std::pair{&timed, &timed_run}, {&random, &random_run}}) {
      World replayed(system);
      Trace trace;
      trace.events = trace_events(*run, Clock::none);
      const ReplayResult result = replay(replayed, trace.events);
      ASSERT_FALSE(result.error) << result.error->text();
      EXPECT_EQ(result.run.events, run->events);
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

TEST(TraceEvents, IncludeTimesOnlyWithVirtualClock) {
  World world(make_system(ping_pong_spec({.serves = 1})));
  TimedOptions options;
  options.latency_min = options.latency_max = microseconds(200);
  const RunResult run = run_timed(world, options);
  const std::vector<TraceEvent> timed = trace_events(run, Clock::virtual_time);
  ASSERT_EQ(timed.size(), 3u);
  EXPECT_EQ(timed[1], (TraceEvent{Instant{1200}, make_event_id("deliver A -> B: 01000000")}));
  EXPECT_EQ(trace_events(run, Clock::none)[1],
            (TraceEvent{std::nullopt, make_event_id("deliver A -> B: 01000000")}));
  Trace trace;
  trace.events = timed;
  EXPECT_EQ(trace.fingerprint(), run.fingerprint);
}

}  // namespace replay_test
}  // namespace slotlab::sim
