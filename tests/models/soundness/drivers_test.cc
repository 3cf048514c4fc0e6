// Checks that the drivers agree: every event of a timed or random run is an edge of the state graph
// that the exhaustive search explores, and replaying a saved trace reproduces it byte for byte.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/behaviour/system_space.h"
#include "sim/drive/random.h"
#include "sim/drive/replay.h"
#include "sim/drive/timed.h"
#include "sim/trace/trace.h"
#include "tests/fuzz/random_scenarios.h"

namespace slotlab {
namespace {

// Returns a callback that asserts that each event is an edge from `state`, and advances `state`.
sim::Watch on_the_graph(sim::SystemSpace& space, std::vector<std::uint32_t>& state) {
  return [&space, &state](const sim::World& world, const sim::RunStep& step) {
    sim::Successors successors;
    space.expand(state, space.fingerprint(state), successors);
    const auto edge =
        std::find_if(successors.entries.begin(), successors.entries.end(),
                     [&](const auto& entry) { return entry.action == step.event.action; });
    RC_ASSERT(edge != successors.entries.end());
    RC_ASSERT(space.describe(state, step.event.action).text() == step.event.sentence.text());
    for (std::uint32_t c = 0; c < edge->change_count; ++c) {
      const sim::Change& change = successors.changes[edge->first_change + c];
      state[change.component] = change.value;
    }
    RC_ASSERT(state == space.state_of(world));
  };
}

// Serializes, parses and replays the run, and asserts that the resulting trace is identical.
void replays_to_the_same_bytes(const std::string& scenario, const sim::RunResult& run,
                               const std::string& driver, sim::Clock clock) {
  sim::Trace trace;
  trace.scenario_path = "generated";
  trace.driver = driver;
  trace.seed = 1;
  trace.events = sim::trace_events(run, clock);
  trace.scenario_text = scenario;
  const std::string text = sim::print_trace(trace);

  sim::Trace again = sim::parse_trace(text, "generated.trace");
  const scenario::Built built = scenario::build(scenario::load_text(again.scenario_text, "generated"));
  sim::World world(built.system);
  const sim::ReplayResult replayed = sim::replay(world, sim::sentences_of(again));
  RC_ASSERT(!replayed.error);
  const auto events = sim::trace_events(replayed.run, sim::Clock::none);
  RC_ASSERT(events.size() == again.events.size());
  for (std::size_t i = 0; i < events.size(); ++i) again.events[i].sentence = events[i].sentence;
  RC_ASSERT(sim::print_trace(again) == text);
}

RC_GTEST_PROP(Drivers, RunsFollowStateGraphAndReplay, ()) {
  const std::string text = generators::drawn_scenario();
  RC_LOG() << text;
  const scenario::Built built = scenario::build(scenario::load_text(text, "generated"));
  const std::uint64_t seed = *rc::gen::arbitrary<std::uint64_t>();

  sim::SystemSpace space(built.system, built.properties);
  std::vector<std::uint32_t> state = space.state_of(sim::World(built.system));
  sim::World random(built.system);
  sim::RandomOptions draw;
  draw.seed = seed;
  draw.steps_max = 60;
  draw.record.watch = on_the_graph(space, state);
  const sim::RunResult random_run = sim::run_random(random, draw);
  RC_ASSERT(random_run.events > 0u);
  replays_to_the_same_bytes(text, random_run, "random", sim::Clock::none);

  state = space.state_of(sim::World(built.system));
  sim::World timed(built.system);
  sim::TimedOptions clock;
  clock.seed = seed;
  clock.draw_faults = true;
  clock.events_max = 60;
  clock.record.watch = on_the_graph(space, state);
  const sim::RunResult timed_run = sim::run_timed(timed, clock);
  RC_ASSERT(timed_run.events > 0u);
  replays_to_the_same_bytes(text, timed_run, "timed", sim::Clock::virtual_time);
}

// World caches enabled steps by Actor::append_enabled_cache_key(). Injects many faults and compares
// the cached steps with recomputed ones after every event.
TEST(Drivers, CachedStepsMatchRecomputedSteps) {
  const scenario::Scenario scenario = scenario::load_text(R"(
title: migration under many faults
description: nothing
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [7, anchor], keys: {7: 1}}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]}
  A1: {replica-of: A}
  A2: {replica-of: A}
  B1: {replica-of: B}
operator:
  on-error: continue
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: A2, send: CLUSTER FAILOVER}
    - {step: 7, to: C, send: CLUSTER FORGET B1}
network: {streams: 2}
servers: {failure-detection: true, max-false-suspicions: 2, max-elections: 9}
faults:
  - {crash: any, max: 4, restart: anytime}
  - {partition: [A, B], max: 2}
  - {pause: B, max: 2}
check:
  always: [slot-has-owner]
expect: {slot-has-owner: holds}
)",
                                                          "many-faults.yaml");
  std::size_t asked = 0;
  for (const std::string& dialect : protocol::dialect_names()) {
    const scenario::Built built =
        scenario::build(scenario, {.dialect = dialect, .timed_guards = true});
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
      sim::World world(built.system);
      sim::TimedOptions how{.seed = seed, .horizon = sim::seconds(200), .draw_faults = true};
      how.record.watch = [&](const sim::World& now, const sim::RunStep& step) {
        for (const sim::ActorId id : step.event.touched) {
          std::vector<sim::EnabledStep> offered;
          now.actor(id).enabled_steps(offered);
          ASSERT_EQ(now.enabled_steps(id), offered) << dialect << ", seed " << seed;
          ++asked;
        }
      };
      sim::run_timed(world, how);
    }
  }
  EXPECT_GT(asked, 5'000u);
}

}  // namespace
}  // namespace slotlab
