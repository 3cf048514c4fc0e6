// One model, four drivers: every event of a timed or random run of a real scenario is an edge of
// the graph that the exhaustive driver explores, and a run written down and replayed gives the same
// bytes.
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
#include "tests/fuzz/drawn_scenarios.h"

namespace slotlab {
namespace {

// Follows a run event by event on the graph.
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

// The trace of a run, replayed from its own text, printed again.
void replays_to_the_same_bytes(const std::string& scenario, const sim::RunResult& run,
                               const std::string& driver, sim::Clock clock) {
  sim::Trace trace;
  trace.scenario_path = "drawn";
  trace.driver = driver;
  trace.seed = 1;
  trace.events = sim::trace_events(run, clock);
  trace.scenario_text = scenario;
  const std::string text = sim::print_trace(trace);

  sim::Trace again = sim::parse_trace(text, "drawn.trace");
  const scenario::Built built = scenario::build(scenario::load_text(again.scenario_text, "drawn"));
  sim::World world(built.system);
  const sim::ReplayResult replayed = sim::replay(world, sim::sentences_of(again));
  RC_ASSERT(!replayed.error);
  const auto events = sim::trace_events(replayed.run, sim::Clock::none);
  RC_ASSERT(events.size() == again.events.size());
  for (std::size_t i = 0; i < events.size(); ++i) again.events[i].sentence = events[i].sentence;
  RC_ASSERT(sim::print_trace(again) == text);
}

RC_GTEST_PROP(OneModel, EveryRunOfEveryDriverIsAPathOfTheGraphAndReplays, ()) {
  const std::string text = laws::drawn_scenario();
  RC_LOG() << text;
  const scenario::Built built = scenario::build(scenario::load_text(text, "drawn"));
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

// What a node could do is remembered as long as what it follows from is the same. Much befalls this
// cluster, and after each event its nodes are asked anew.
TEST(OneModel, StepsThatAreRememberedAreThoseThatAreOffered) {
  const scenario::Scenario scenario = scenario::load_text(R"(
title: much befalls a cluster
teaches: nothing
dialect: redis-7.0
cluster:
  A: {epoch: 1, slots: [7, home], keys: {7: 1}}
  B: {epoch: 2, slots: [home]}
  C: {epoch: 3, slots: [home]}
  A1: {replica of: A}
  A2: {replica of: A}
  B1: {replica of: B}
operator:
  on error: continue
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, move keys: 7, from: A, to: B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 6, to: A2, send: CLUSTER FAILOVER}
    - {step: 7, to: C, send: CLUSTER FORGET B1}
network: {streams: 2}
servers: {failure detection: on, suspicions of live peers: 2, elections: 9}
faults:
  - {crash: any, at most: 4, restart: any time}
  - {cut: [A, B], at most: 2}
  - {pause: B, at most: 2}
check:
  always: [owned]
expect: {owned: holds}
)",
                                                          "much.yaml");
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
