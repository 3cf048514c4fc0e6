// Tests faults in timed runs: cancelled timers, lost messages and recovery.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "tests/sim/drive/timed_fixture.h"
#include "tests/sim/drive/timed_run.h"

namespace slotlab::sim {
namespace timed_faults_test {

using namespace toys;

TEST(TimedFaults, CrashCancelsTimersAndRestartRearmsThem) {
  TimedRun options = fixed_latency(milliseconds(1));
  options.plan = {{Instant{15'000}, inject(FaultKind::crash, "A")},
                  {Instant{50'000}, recover(FaultKind::crash, "A")}};
  const RunResult result =
      run(counter_spec({.faults = {fault(FaultKind::crash, {id(0)})}}), options);
  EXPECT_EQ(format_events(result),
            (Lines{"+10.000ms A counts to 1", "+15.000ms A crashes", "+50.000ms A restarts",
                   "+60.000ms A counts to 1", "+70.000ms A counts to 2", "+80.000ms A counts to 3",
                   "+85.000ms A saves 3"}));
  ASSERT_EQ(result.steps[2].event.notes.size(), 1u);
  EXPECT_EQ(format_note(result.steps[2].event.notes[0]), "A: reads back 0");
}

TEST(TimedFaults, DoesNotReuseArrivalTimeOfLostMessage) {
  TimedRun options = fixed_latency(milliseconds(5));
  options.horizon = milliseconds(8);
  options.plan = {{Instant{1500}, inject(FaultKind::partition, "n0", "n1")},
                  {Instant{1600}, recover(FaultKind::partition, "n0", "n1")}};
  SystemSpec spec = heartbeat_spec({.actors = 2, .delay = {milliseconds(1), milliseconds(1)}});
  spec.faults = {partition_a_b()};
  const RunResult result = run(std::move(spec), options);
  const auto arrival = std::find_if(
      result.steps.begin(), result.steps.end(),
      [](const RunStep& step) { return step.event.label.text() == "n0 -> n1: heartbeat"; });
  ASSERT_NE(arrival, result.steps.end());
  // Sent at 1 ms and lost at 1.5 ms. Timers restart at 1.6 ms, so the next is sent at 2.6 ms.
  EXPECT_EQ(arrival->at, Instant{7600});
}

TEST(TimedFaults, MessagesToAPausedActorWaitUntilItResumes) {
  TimedRun options = fixed_latency(microseconds(200));
  options.plan = {{Instant{1100}, inject(FaultKind::pause, "B")},
                  {Instant{5000}, recover(FaultKind::pause, "B")}};
  const RunResult result =
      run(ping_pong_spec({.serves = 1, .faults = {fault(FaultKind::pause, {id(1)})}}), options);
  EXPECT_EQ(format_events(result),
            (Lines{"+1.000ms A serves ball 1", "+1.100ms B pauses", "+5.000ms B resumes",
                   "+5.000ms A -> B: ball 1", "+5.200ms B -> A: ball 1"}));
}

// A paused process takes no steps, but its clock keeps running.
TEST(TimedFaults, TimersKeepRunningWhileActorIsPaused) {
  for (const std::uint64_t resumes : {4'000u, 50'000u}) {
    TimedRun options = fixed_latency(milliseconds(1));
    options.horizon = milliseconds(55);
    options.plan = {{Instant{2'000}, inject(FaultKind::pause, "A")},
                    {Instant{resumes}, recover(FaultKind::pause, "A")}};
    const RunResult result =
        run(counter_spec({.faults = {fault(FaultKind::pause, {id(0)})}}), options);
    ASSERT_GE(result.steps.size(), 3u);
    EXPECT_EQ(result.steps[1].at, Instant{resumes});
    EXPECT_EQ(result.steps[2].event.label.text(), "A counts to 1");
    EXPECT_EQ(result.steps[2].at, Instant{std::max<std::uint64_t>(10'000, resumes)});
  }
}

TEST(TimedFaults, PartitionDropsInFlightMessagesAndDelaysSends) {
  TimedRun options = fixed_latency(microseconds(200));
  options.plan = {{Instant{1100}, inject(FaultKind::partition, "A", "B")}};
  const RunResult lost = run(ping_pong_spec({.faults = {partition_a_b()}}), options);
  EXPECT_EQ(format_events(lost), (Lines{"+1.000ms A serves ball 3",
                                        "+1.100ms the links between A and B are partitioned"}));
  EXPECT_EQ(lost.stop_reason, StopReason::no_enabled_action);

  options.plan = {{Instant{500}, inject(FaultKind::partition, "A", "B")},
                  {Instant{900}, recover(FaultKind::partition, "A", "B")}};
  const RunResult healed = run(ping_pong_spec({.serves = 1, .faults = {partition_a_b()}}), options);
  // The serve is disabled during the partition, so its timer starts when the partition heals.
  EXPECT_EQ(format_events(healed),
            (Lines{"+0.500ms the links between A and B are partitioned",
                   "+0.900ms the links between A and B heal", "+1.900ms A serves ball 1",
                   "+2.100ms A -> B: ball 1", "+2.300ms B -> A: ball 1"}));
}

TEST(TimedFaults, RetransmitsAfterPartitionHeals) {
  TimedRun options = fixed_latency(microseconds(200));
  options.plan = {{Instant{1100}, inject(FaultKind::partition, "A", "B")},
                  {Instant{5000}, recover(FaultKind::partition, "A", "B")}};
  SystemSpec spec = ping_pong_spec({.faults = {partition_a_b()}});
  for (LinkSpec& link : spec.links) {
    link.survives_partition = true;
  }
  const Lines all = format_events(run(std::move(spec), options));
  ASSERT_GE(all.size(), 4u);
  EXPECT_EQ(all[2], "+5.000ms the links between A and B heal");
  EXPECT_EQ(all[3], "+5.000ms A -> B: ball 3");
}

TEST(TimedFaults, PlannedStepReplacesArmedTimer) {
  TimedRun options = fixed_latency(microseconds(200));
  options.plan = {{Instant{300}, make_event_id("step A: 0")},
                  {Instant{400}, make_event_id("deliver A -> B: 01000000")}};
  const RunResult result = run(ping_pong_spec({.serves = 1}), options);
  EXPECT_EQ(format_events(result), (Lines{"+0.300ms A serves ball 1", "+0.400ms A -> B: ball 1",
                                          "+0.600ms B -> A: ball 1"}));
}

TEST(TimedFaults, CallerRetriesAfterDroppedReply) {
  FaultRule rule = fault(FaultKind::drop_reply, {id(0)});
  TimedRun options = fixed_latency(microseconds(200));
  options.plan = {{Instant{3000}, make_event_id("drop-reply client: 0")}};
  World world(make_system(caller_spec({.faults = {rule}})));
  const RunResult result = run_timed(world, options);
  EXPECT_EQ(format_events(result), (Lines{"+3.000ms client calls (the reply is lost)",
                                          "+8.000ms client calls", "+13.000ms client calls"}));
  EXPECT_EQ(as<Caller>(world, 0).replies(), 2u);
  EXPECT_EQ(as<Caller>(world, 0).failures(), 1u);
  EXPECT_EQ(as<Server>(world, 1).served(), 3u);
}

}  // namespace timed_faults_test
}  // namespace slotlab::sim
