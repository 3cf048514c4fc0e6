// Checks that the drivers agree: every event of a timed or random run is an edge of the state graph
// that the exhaustive search explores, and replaying a saved trace reproduces it byte for byte.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <set>

#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "sim/drive/replay.h"
#include "sim/statespace/system_space.h"
#include "sim/trace/trace.h"
#include "tests/properties/random_scenarios.h"
#include "tests/sim/drive/timed_run.h"
#include "tests/sim/drive/uniform_chooser.h"

namespace slotlab {
namespace drivers_test {

// Returns a callback that asserts that each event is an edge from `state`, and advances `state`.
sim::StepObserver make_edge_checker(sim::SystemSpace& space, std::vector<std::uint32_t>& state) {
  return [&space, &state](const sim::World& world, const sim::RunStep& step) {
    sim::Successors successors;
    space.expand(state, space.fingerprint(state), successors);
    const auto edge =
        std::find_if(successors.entries.begin(), successors.entries.end(),
                     [&](const auto& entry) { return entry.action == step.event.action; });
    RC_ASSERT(edge != successors.entries.end());
    RC_ASSERT(space.describe(state, step.event.action).text() == step.event.label.text());
    RC_ASSERT(space.describe(state, step.event.action).id == step.event.label.id);
    std::set<sim::EventId> identities;
    for (const auto& entry : successors.entries)
      identities.insert(space.describe(state, entry.action).id);
    RC_ASSERT(identities.size() == successors.entries.size());
    for (std::uint32_t c = 0; c < edge->change_count; ++c) {
      const sim::ComponentChange& change = successors.changes[edge->first_change + c];
      state[change.component] = change.value;
    }
    RC_ASSERT(state == space.intern_state(world));
  };
}

// Serializes, parses and replays the run, and asserts that the resulting trace is identical.
void check_replay_round_trip(const std::string& scenario, const sim::RunResult& run,
                             const std::string& driver) {
  sim::Trace trace;
  trace.scenario_path = "generated";
  trace.driver = driver;
  trace.seed = 1;
  trace.events = sim::trace_events(run);
  trace.scenario_text = scenario;
  const std::string text = sim::format_trace(trace);

  sim::Trace parsed = sim::parse_trace(text, "generated.trace");
  const scenario::CompiledScenario compiled =
      scenario::build(scenario::load_text(parsed.scenario_text, "generated"));
  sim::World world(compiled.system);
  for (sim::TraceEvent& event : parsed.events) {
    const std::optional<sim::Action> action = sim::find_action(world, event.id);
    RC_ASSERT(action.has_value());
    event.label = world.take(*action).label.text();
  }
  RC_ASSERT(sim::format_trace(parsed) == text);
}

RC_GTEST_PROP(Drivers, RunsFollowStateGraphAndReplay, ()) {
  const std::string text = generators::random_scenario();
  RC_LOG() << text;
  const scenario::CompiledScenario compiled =
      scenario::build(scenario::load_text(text, "generated"));
  const std::uint64_t seed = *rc::gen::arbitrary<std::uint64_t>();

  sim::SystemSpace space(compiled.system, compiled.properties);
  std::vector<std::uint32_t> state = space.intern_state(sim::World(compiled.system));
  sim::World random(compiled.system);
  const sim::RunResult random_run =
      sim::run_random(random, seed, /*max_steps=*/60, make_edge_checker(space, state));
  RC_ASSERT(random_run.events > 0u);
  check_replay_round_trip(text, random_run, "random");

  state = space.intern_state(sim::World(compiled.system));
  sim::World timed(compiled.system);
  sim::TimedRun clock;
  clock.seed = seed;
  clock.random_faults = true;
  clock.max_events = 60;
  clock.record.observer = make_edge_checker(space, state);
  const sim::RunResult timed_run = sim::run_timed(timed, clock);
  RC_ASSERT(timed_run.events > 0u);
  check_replay_round_trip(text, timed_run, "timed");
}

// World caches enabled steps by Process::append_enabled_cache_key(). Injects many faults and
// compares the cached steps with recomputed ones after every event.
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
  std::size_t comparisons = 0;
  for (const std::string& dialect : protocol::dialect_names()) {
    const scenario::CompiledScenario compiled =
        scenario::build(scenario, {.dialect = dialect, .timed_guards = true});
    for (std::uint64_t seed = 1; seed <= 2; ++seed) {
      sim::World world(compiled.system);
      sim::TimedRun options = make_faulty_run(seed, sim::seconds(200));
      options.record.observer = [&](const sim::World& current, const sim::RunStep& step) {
        for (const sim::ActorId id : step.event.touched) {
          std::vector<sim::EnabledStep> recomputed;
          current.actor(id).enabled_steps(recomputed);
          ASSERT_EQ(current.enabled_steps(id), recomputed) << dialect << ", seed " << seed;
          ++comparisons;
        }
      };
      sim::run_timed(world, options);
    }
  }
  EXPECT_GT(comparisons, 5'000u);
}

}  // namespace drivers_test
}  // namespace slotlab
