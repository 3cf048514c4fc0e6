// Tests planned and random faults in timed runs: cancelled timers, lost messages and recovery.
// Automatic recovery is disabled unless a test needs it.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "sim/drive/timed.h"
#include "tests/sim/drive/timed_fixture.h"

namespace slotlab::sim {
namespace timed_faults_test {

using namespace toys;

TEST(TimedFaults, CrashCancelsTimersAndRestartRearmsThem) {
  TimedOptions options = fixed_latency(milliseconds(1));
  options.plan = {{Instant{50'000}, recover(FaultKind::crash, "A")},
                  {Instant{20'000}, inject(FaultKind::crash, "A")}};
  const RunResult result =
      run(counter_spec({.faults = {fault(FaultKind::crash, {id(0)})}}), options);
  EXPECT_EQ(format_events(result),
            (Lines{"+10.000ms A counts to 1", "+20.000ms A crashes", "+50.000ms A restarts",
                   "+60.000ms A counts to 1", "+70.000ms A counts to 2", "+80.000ms A counts to 3",
                   "+85.000ms A saves 3"}));
  ASSERT_EQ(result.steps[2].event.notes.size(), 1u);
  EXPECT_EQ(format_note(result.steps[2].event.notes[0]), "A: reads back 0");
  EXPECT_TRUE(result.skipped.empty());
}

TEST(TimedFaults, DoesNotReuseArrivalTimeOfLostMessage) {
  TimedOptions options = fixed_latency(milliseconds(5));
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
  TimedOptions options = fixed_latency(microseconds(200));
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
    TimedOptions options = fixed_latency(milliseconds(1));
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
  TimedOptions options = fixed_latency(microseconds(200));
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
  TimedOptions options = fixed_latency(microseconds(200));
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

TEST(TimedFaults, PlannedRecoveryCancelsAutomaticRecovery) {
  FaultRule crash = fault(FaultKind::crash, {id(0)});
  crash.max_count = 2;
  TimedOptions options = fixed_latency(milliseconds(1));
  options.auto_recover = true;
  options.recovery_delay_min = options.recovery_delay_max = milliseconds(100);
  options.horizon = milliseconds(155);
  options.plan = {{Instant{5'000}, inject(FaultKind::crash, "A")},
                  {Instant{6'000}, recover(FaultKind::crash, "A")},
                  {Instant{15'000}, inject(FaultKind::crash, "A")}};
  const RunResult result =
      run(counter_spec({.count = {seconds(1), seconds(1)}, .faults = {crash}}), options);
  EXPECT_EQ(format_events(result), (Lines{"+5.000ms A crashes", "+6.000ms A restarts",
                                          "+15.000ms A crashes", "+115.000ms A restarts"}));
}

TEST(TimedFaults, RecoversAfterRandomDelay) {
  std::set<Instant> instants;
  for (std::uint64_t seed = 0; seed < 50; ++seed) {
    TimedOptions options = fixed_latency(microseconds(200));
    options.seed = seed;
    options.auto_recover = true;
    options.recovery_delay_min = milliseconds(100);
    options.recovery_delay_max = milliseconds(300);
    options.plan = {{Instant{500}, inject(FaultKind::partition, "A", "B")}};
    const RunResult result = run(ping_pong_spec({.faults = {partition_a_b()}}), options);
    ASSERT_GE(result.steps.size(), 2u);
    EXPECT_EQ(result.steps[1].event.label.text(), "the links between A and B heal");
    EXPECT_GE(result.steps[1].at, Instant{100'500});
    EXPECT_LE(result.steps[1].at, Instant{300'500});
    instants.insert(result.steps[1].at);
  }
  // It takes 10 repeats among 200,001 instants. False alarm: below 1e-20.
  EXPECT_GT(instants.size(), 40u);
}

TEST(TimedFaults, PlannedEventsWinTiesAndAreReportedIfSkipped) {
  TimedOptions options = fixed_latency(microseconds(200));
  options.plan = {{Instant{1200}, inject(FaultKind::crash, "B")},
                  {Instant{1300}, inject(FaultKind::crash, "B")},
                  {Instant{1300}, make_event_id("step A: unknown")}};
  const RunResult result =
      run(ping_pong_spec({.faults = {fault(FaultKind::crash, {id(1)})}}), options);
  EXPECT_EQ(format_events(result), (Lines{"+1.000ms A serves ball 3", "+1.200ms B crashes"}));
  EXPECT_EQ(result.skipped, (std::vector<std::size_t>{1, 2}));
}

TEST(TimedFaults, PlannedStepReplacesArmedTimer) {
  TimedOptions options = fixed_latency(microseconds(200));
  options.plan = {{Instant{300}, make_event_id("step A: 0")},
                  {Instant{400}, make_event_id("deliver A -> B: 01000000")}};
  const RunResult result = run(ping_pong_spec({.serves = 1}), options);
  EXPECT_EQ(format_events(result), (Lines{"+0.300ms A serves ball 1", "+0.400ms A -> B: ball 1",
                                          "+0.600ms B -> A: ball 1"}));
}

TEST(TimedFaults, CallerRetriesAfterDroppedReply) {
  FaultRule rule = fault(FaultKind::drop_reply, {id(0)});
  TimedOptions options = fixed_latency(microseconds(200));
  options.plan = {{Instant{3000}, make_event_id("drop-reply client: 0")}};
  World world(make_system(caller_spec({.faults = {rule}})));
  const RunResult result = run_timed(world, options);
  EXPECT_EQ(format_events(result), (Lines{"+3.000ms client calls (the reply is lost)",
                                          "+8.000ms client calls", "+13.000ms client calls"}));
  EXPECT_EQ(as<Caller>(world, 0).replies(), 2u);
  EXPECT_EQ(as<Caller>(world, 0).failures(), 1u);
  EXPECT_EQ(as<Server>(world, 1).served(), 3u);
}

TEST(TimedFaults, RandomFaultsDropReplies) {
  FaultRule rule = fault(FaultKind::drop_reply, {id(0)});
  rule.max_count = 2;
  std::map<std::uint32_t, std::size_t> runs_by_losses;
  for (std::uint64_t seed = 0; seed < 1500; ++seed) {
    TimedOptions options;
    options.seed = seed;
    options.random_faults = true;
    World world(make_system(caller_spec({.reply_count = 5, .faults = {rule}})));
    run_timed(world, options);
    EXPECT_EQ(as<Caller>(world, 0).replies(), 5u);
    ++runs_by_losses[as<Caller>(world, 0).failures()];
  }
  // Of 20,000 runs, the shares are 60, 28 and 11 %. False alarm (binomial): below 1e-8.
  EXPECT_GT(runs_by_losses[0], 100u);
  EXPECT_GT(runs_by_losses[1], 100u);
  EXPECT_GT(runs_by_losses[2], 100u);
  EXPECT_EQ(runs_by_losses.size(), 3u);
}

TEST(TimedFaults, RandomFaultsRespectBudgetAndWindow) {
  FaultRule rule = fault(FaultKind::crash, {id(0)});
  rule.max_count = 2;
  rule.window = Window{id(0), 2, 3};
  std::map<std::size_t, std::size_t> runs_by_crashes;
  for (std::uint64_t seed = 0; seed < 1500; ++seed) {
    TimedOptions options;
    options.seed = seed;
    options.random_faults = true;
    World world(make_system(counter_spec({.max_count = 5, .faults = {rule}})));
    std::uint32_t value = 0;
    std::size_t crashes = 0;
    options.record.observer = [&](const World& current, const RunStep& step) {
      if (step.event.label.text() == "A crashes") {
        ++crashes;
        EXPECT_GE(value, 2u);
        EXPECT_LE(value, 3u);
      }
      value = as<Counter>(current, 0).value();
    };
    run_timed(world, options);
    EXPECT_EQ(value, 5u);  // The counter restarted after every crash and finished.
    ++runs_by_crashes[crashes];
  }
  // Of 20,000 runs, the shares are 61, 28 and 11 %. False alarm (binomial): below 1e-18.
  EXPECT_GT(runs_by_crashes[0], 250u);
  EXPECT_GT(runs_by_crashes[1], 250u);
  EXPECT_GT(runs_by_crashes[2], 50u);
  EXPECT_EQ(runs_by_crashes.size(), 3u);
}

TEST(TimedFaults, RandomFaultsCoverAllTargetsAndTimeScales) {
  std::map<std::string, std::size_t> crashes_by_target;
  std::size_t within_a_millisecond = 0, after_a_second = 0;
  for (std::uint64_t seed = 0; seed < 1000; ++seed) {
    TimedOptions options;
    options.seed = seed;
    options.random_faults = true;
    options.auto_recover = false;
    options.horizon = seconds(10);
    options.record.until = [](const World& world) {
      return world.environment().faults_used[0] > 0;
    };
    const RunResult result =
        run(heartbeat_spec({.delay = {seconds(1), seconds(1)},
                            .faults = {fault(FaultKind::crash, {id(0), id(1), id(2)})}}),
            options);
    if (result.stop_reason != StopReason::condition_met) continue;
    ++crashes_by_target[result.steps.back().event.label.text()];
    if (result.end < Instant{1000}) ++within_a_millisecond;
    if (result.end > Instant{1'000'000}) ++after_a_second;
  }
  // Of 20,000 runs, the shares are 16, 16, 17, 20 and 8 %. False alarm (binomial): below 1e-12.
  EXPECT_GT(crashes_by_target["n0 crashes"], 50u);
  EXPECT_GT(crashes_by_target["n1 crashes"], 50u);
  EXPECT_GT(crashes_by_target["n2 crashes"], 50u);
  EXPECT_GT(within_a_millisecond, 50u);
  EXPECT_GT(after_a_second, 25u);
}

}  // namespace timed_faults_test
}  // namespace slotlab::sim
