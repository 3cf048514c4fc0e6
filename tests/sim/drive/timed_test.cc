// Tests the timed driver on systems whose event times can be computed by hand. Latency is fixed
// unless a test needs it to vary. Faults are covered in timed_faults_test.cc.

#include <gtest/gtest.h>

#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "sim/drive/replay.h"
#include "tests/sim/drive/timed_fixture.h"
#include "tests/sim/drive/timed_run.h"

namespace slotlab::sim {
namespace timed_test {

using namespace toys;

TEST(TimedDriver, EventsOccurAtExpectedTimes) {
  const RunResult result = run(ping_pong_spec({.serves = 2}), fixed_latency(microseconds(200)));
  EXPECT_EQ(format_events(result), (Lines{"+1.000ms A serves ball 2", "+1.200ms A -> B: ball 2",
                                          "+1.400ms B -> A: ball 2", "+2.400ms A serves ball 1",
                                          "+2.600ms A -> B: ball 1", "+2.800ms B -> A: ball 1"}));
  EXPECT_EQ(result.stop_reason, StopReason::no_enabled_action);
  EXPECT_EQ(result.end, Instant{2800});
  EXPECT_EQ(result.events, 6u);
}

TEST(TimedDriver, BusyActorHandlesItsMessageThenItsTimersThenTheNextMessage) {
  TimedRun options = fixed_latency(microseconds(200));
  options.work_time = [](const Process&, const Message&) { return milliseconds(5); };
  options.horizon = milliseconds(12);
  const RunResult result =
      run(heartbeat_spec(
              {.actors = 3, .delay = {milliseconds(1), milliseconds(1)}, .max_in_flight = 4}),
          options);
  Lines of_n0 = format_events(result);
  std::erase_if(of_n0, [](const std::string& line) {
    return !line.ends_with("n0: heartbeat") && !line.ends_with("n0 sends its heartbeat 1");
  });
  EXPECT_EQ(of_n0, (Lines{"+1.000ms n0 sends its heartbeat 1", "+6.200ms n1 -> n0: heartbeat",
                          "+6.200ms n0 sends its heartbeat 1", "+11.201ms n2 -> n0: heartbeat",
                          "+11.201ms n0 sends its heartbeat 1"}));
}

TEST(TimedDriver, BreaksTiesByKindThenSchedulingOrder) {
  TimedRun options = fixed_latency(milliseconds(1));
  options.horizon = milliseconds(2);
  const RunResult result =
      run(heartbeat_spec({.actors = 2, .delay = {milliseconds(1), milliseconds(1)}}), options);
  EXPECT_EQ(format_events(result),
            (Lines{"+1.000ms n0 sends its heartbeat 1", "+1.000ms n1 sends its heartbeat 0",
                   "+2.000ms n0 -> n1: heartbeat", "+2.000ms n1 -> n0: heartbeat",
                   "+2.000ms n0 sends its heartbeat 1", "+2.000ms n1 sends its heartbeat 0"}));
  EXPECT_EQ(result.stop_reason, StopReason::horizon);
  EXPECT_EQ(result.end, Instant{2000});
}

TEST(TimedDriver, DeliveryRespectsLatencyAndFifoOrder) {
  TimedRun options;
  options.latency_min = microseconds(100);
  options.latency_max = milliseconds(5);
  options.horizon = milliseconds(500);
  const RunResult result =
      run(heartbeat_spec(
              {.actors = 2, .delay = {microseconds(300), milliseconds(3)}, .max_in_flight = 4}),
          options);
  std::map<std::string, std::vector<Instant>> sent, arrived;
  for (const RunStep& step : result.steps) {
    if (step.event.label.text() == "n0 sends its heartbeat 1") sent["0-1"].push_back(step.at);
    if (step.event.label.text() == "n1 sends its heartbeat 0") sent["1-0"].push_back(step.at);
    if (step.event.label.text() == "n0 -> n1: heartbeat") arrived["0-1"].push_back(step.at);
    if (step.event.label.text() == "n1 -> n0: heartbeat") arrived["1-0"].push_back(step.at);
  }
  std::size_t delayed = 0;
  for (const auto& [link, arrivals] : arrived) {
    ASSERT_GT(arrivals.size(), 100u);
    Instant previous;
    for (std::size_t i = 0; i < arrivals.size(); ++i) {
      EXPECT_GE(arrivals[i], sent[link][i] + options.latency_min) << link << i;
      EXPECT_LE(arrivals[i], std::max(previous, sent[link][i] + options.latency_max)) << link << i;
      EXPECT_GE(arrivals[i], previous) << link << i;
      if (arrivals[i] == previous) ++delayed;
      previous = arrivals[i];
    }
  }
  // The test must exercise FIFO order. About 170 of 600 messages are delayed. False alarm
  // (binomial, counting only every fourth as independent): below 1e-9.
  EXPECT_GT(delayed, 10u);
}

TEST(TimedDriver, RetriesStepWhileLinkIsFull) {
  TimedRun options = fixed_latency(milliseconds(10));
  options.horizon = milliseconds(33);
  const RunResult result =
      run(heartbeat_spec({.actors = 2, .delay = {milliseconds(1), milliseconds(1)}}), options);
  std::vector<std::uint64_t> sends;
  for (const RunStep& step : result.steps) {
    if (step.event.label.text() == "n0 sends its heartbeat 1") sends.push_back(step.at.us);
  }
  // The message sent at 1 ms fills the link until 11 ms. The attempt at 2 ms is retried after the
  // minimum latency of 10 ms.
  EXPECT_EQ(sends, (std::vector<std::uint64_t>{1000, 12000, 23000}));
}

TEST(TimedDriver, RearmRestartsStepTimer) {
  for (const bool rearms : {false, true}) {
    TimedRun options = fixed_latency(milliseconds(1));
    options.horizon = milliseconds(210);
    const RunResult result =
        run(heartbeat_spec({.actors = 2, .rearm_on_receive = rearms}), options);
    std::vector<std::uint64_t> sends;
    for (const RunStep& step : result.steps) {
      if (step.event.label.text() == "n0 sends its heartbeat 1") sends.push_back(step.at.us);
    }
    EXPECT_EQ(sends, (std::vector<std::uint64_t>{100'000, rearms ? 201'000u : 200'000u}));
  }
}

TEST(TimedDriver, SlicedRunEqualsContinuousRun) {
  // Each slice is shorter than any timer, so timers would never fire if run() restarted them.
  TimedRun options = fixed_latency(milliseconds(1));
  options.horizon = milliseconds(300);
  const RunResult continuous = run(heartbeat_spec({.actors = 3}), options);
  World world(make_system(heartbeat_spec({.actors = 3})));
  class TimedDriver driver(world, options);
  Lines sliced;
  for (int i = 0; i < 300; ++i) {
    for (const std::string& line : format_events(driver.run(milliseconds(1), {})))
      sliced.push_back(line);
  }
  EXPECT_EQ(driver.now().us, 300'000u);
  EXPECT_EQ(sliced, format_events(continuous));
  EXPECT_GT(sliced.size(), 10u);
}

TEST(TimedDriver, AppliesCallerActionsBetweenSlices) {
  TimedRun options = fixed_latency(milliseconds(1));
  World world(make_system(counter_spec({.faults = {fault(FaultKind::abort, {id(0)})}})));
  class TimedDriver driver(world, options);
  Lines seen = format_events(driver.run(milliseconds(15), {}));
  driver.take(*find_action(world, inject(FaultKind::abort, "A")));
  for (const std::string& line : format_events(driver.run(milliseconds(100), {})))
    seen.push_back(line);
  EXPECT_EQ(seen, (Lines{"+10.000ms A counts to 1", "+35.000ms A saves 1"}));
}

TEST(TimedDriver, CancelsTimerOfDisabledStep) {
  // The counter no longer increments after the fault, but it still saves its value.
  TimedRun options = fixed_latency(milliseconds(1));
  options.plan = {{Instant{15'000}, inject(FaultKind::abort, "A")}};
  const RunResult result =
      run(counter_spec({.faults = {fault(FaultKind::abort, {id(0)})}}), options);
  EXPECT_EQ(format_events(result),
            (Lines{"+10.000ms A counts to 1", "+15.000ms A aborts", "+35.000ms A saves 1"}));
}

TEST(TimedDriver, RestartsTimerWhenDelayRangeChanges) {
  SystemSpec spec;
  spec.names = make_actor_names(2);
  spec.actors = {std::make_shared<Player>(id(1), 1, DelayRange{milliseconds(5), milliseconds(5)}),
                 std::make_shared<OneShotTimer>(seconds(1), milliseconds(10))};
  spec.links = {{.from = id(0), .to = id(1)}};
  EXPECT_EQ(format_events(run(spec, fixed_latency(milliseconds(1)))),
            (Lines{"+5.000ms A serves ball 1", "+6.000ms A -> B: a message", "+16.000ms B fires"}));
}

TEST(TimedDriver, CancelsStepWhenSharedBudgetIsExhausted) {
  SystemSpec spec;
  spec.names = make_actor_names(2);
  spec.actors = {std::make_shared<OneShotTimer>(seconds(1), seconds(1), std::uint8_t{0}),
                 std::make_shared<OneShotTimer>(seconds(2), seconds(2), std::uint8_t{0})};
  spec.step_budgets = {{.name = "seats", .max_count = 1}};
  const RunResult result = run(std::move(spec), fixed_latency(milliseconds(1)));
  EXPECT_EQ(format_events(result), Lines{"+1000.000ms A fires"});
  EXPECT_EQ(result.stop_reason, StopReason::no_enabled_action);
}

TEST(TimedDriver, QuiescencePeriodStartsAfterAllFairTimersFire) {
  TimedRun options = fixed_latency(milliseconds(1));
  options.quiescence_period = seconds(1);
  // The last state change is at 101 ms. All timers armed before then have fired by 200 ms.
  const RunResult result = run(heartbeat_spec(), options);
  EXPECT_EQ(result.stop_reason, StopReason::quiescent);
  EXPECT_EQ(result.end, Instant{1'200'000});
}

TEST(TimedDriver, NotQuiescentBeforeSlowFairStep) {
  SystemSpec spec = counter_spec(
      {.max_count = 2, .count = {seconds(10), seconds(10)}, .save = {seconds(5), seconds(5)}});
  TimedRun options;
  options.quiescence_period = milliseconds(10);
  World world(make_system(std::move(spec)));
  const RunResult result = run_timed(world, options);
  EXPECT_EQ(as<Counter>(world, 0).value(), 2u);
  EXPECT_EQ(result.stop_reason, StopReason::no_enabled_action);
}

TEST(TimedDriver, StopsAtHorizonBeforeQuiescence) {
  TimedRun options = fixed_latency(milliseconds(1));
  options.quiescence_period = milliseconds(1050);  // The run would be quiescent at 1250 ms.
  options.horizon = milliseconds(1220);
  const RunResult result = run(heartbeat_spec(), options);
  EXPECT_EQ(result.stop_reason, StopReason::horizon);
  EXPECT_EQ(result.end, Instant{1'220'000});
}

TEST(TimedDriver, LatencyDoesNotAffectStepDelays) {
  const auto sends = [](Duration latency_max) {
    TimedRun options;
    options.latency_min = microseconds(10);
    options.latency_max = latency_max;
    options.horizon = seconds(1);
    std::vector<std::uint64_t> times;
    const RunResult result =
        run(heartbeat_spec({.delay = {milliseconds(5), milliseconds(50)}, .max_in_flight = 4}),
            options);
    for (const RunStep& step : result.steps) {
      if (step.event.action.kind() == ActionKind::step) times.push_back(step.at.us);
    }
    return times;
  };
  EXPECT_EQ(sends(microseconds(20)), sends(milliseconds(4)));
}

SystemSpec faulty_heartbeat_spec() {
  FaultRule crash = fault(FaultKind::crash, {id(0), id(1), id(2)});
  crash.max_count = 3;
  FaultRule pause = fault(FaultKind::pause, {id(0), id(2)});
  return heartbeat_spec(
      {.delay = {milliseconds(5), milliseconds(50)}, .faults = {crash, pause, partition_a_b()}});
}

TEST(TimedDriver, SameSeedGivesSameRun) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    TimedRun options;
    options.seed = seed;
    options.random_faults = true;
    options.horizon = seconds(5);
    const RunResult first = run(faulty_heartbeat_spec(), options);
    const RunResult second = run(faulty_heartbeat_spec(), options);
    ASSERT_EQ(first.steps.size(), second.steps.size());
    for (std::size_t i = 0; i < first.steps.size(); ++i) {
      ASSERT_EQ(first.steps[i].at, second.steps[i].at) << "step " << i;
      ASSERT_EQ(first.steps[i].event.action, second.steps[i].event.action) << "step " << i;
      ASSERT_EQ(first.steps[i].event.label.text(), second.steps[i].event.label.text())
          << "step " << i;
    }
    EXPECT_EQ(trace_events(first), trace_events(second));
    options.seed += 1000;
    EXPECT_NE(trace_events(run(faulty_heartbeat_spec(), options)), trace_events(first));
  }
}

TEST(TimedDriver, DiscardedStepsAreCountedAndObserved) {
  TimedRun options;
  options.random_faults = true;
  options.horizon = seconds(2);
  const RunResult kept = run(faulty_heartbeat_spec(), options);
  options.record.keep_steps = false;
  RunResult seen;
  options.record.observer = [&](const World&, const RunStep& step) { seen.steps.push_back(step); };
  const RunResult dropped = run(faulty_heartbeat_spec(), options);
  EXPECT_TRUE(dropped.steps.empty());
  EXPECT_EQ(dropped.events, kept.events);
  EXPECT_EQ(trace_events(seen), trace_events(kept));
}

TEST(TimedDriver, StopsAtEventLimitOrStopCondition) {
  TimedRun options;
  options.max_events = 4;
  const RunResult four = run(ping_pong_spec(), options);
  EXPECT_EQ(four.stop_reason, StopReason::event_limit);
  EXPECT_EQ(four.steps.size(), 4u);
  options.max_events = 100;
  options.record.until = [](const World& w) { return as<Player>(w, 0).returned() == 2; };
  const RunResult two = run(ping_pong_spec(), options);
  EXPECT_EQ(two.stop_reason, StopReason::condition_met);
  EXPECT_EQ(two.steps.size(), 6u);
}

TEST(TimedDriver, RejectsOutOfRangeOptions) {
  World world(make_system(ping_pong_spec()));
  TimedRun latency;
  latency.latency_min = latency.latency_max + microseconds(1);
  EXPECT_THROW(run_timed(world, latency), std::invalid_argument);
}

}  // namespace timed_test
}  // namespace slotlab::sim
