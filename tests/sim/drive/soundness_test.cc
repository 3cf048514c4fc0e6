// Checks that every timed or random run of a World is a path in the graph that the exhaustive
// search explores. Each event must be an edge between the world's states before and after it, and
// the edges that leave the new state must be exactly the world's enabled actions.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "sim/statespace/system_space.h"
#include "tests/sim/drive/timed_run.h"
#include "tests/sim/drive/uniform_chooser.h"
#include "tests/sim/toy_actors.h"

namespace slotlab::sim {
namespace soundness_test {

using namespace toys;

// Checks a run against the state graph, one event at a time.
class PathChecker {
 public:
  explicit PathChecker(std::shared_ptr<const System> system)
      : space_(system, {}), state_(space_.intern_state(World(system))) {
    const auto initial = space_.initial();
    EXPECT_NE(std::find(initial.begin(), initial.end(), state_), initial.end());
  }

  void check(const World& world, const RunStep& step) {
    successors_.clear();
    space_.expand(state_, space_.fingerprint(state_), successors_);
    const auto edge = std::find_if(
        successors_.entries.begin(), successors_.entries.end(),
        [&](const Successors::Entry& entry) { return entry.action == step.event.action; });
    ASSERT_NE(edge, successors_.entries.end()) << step.event.label.text();
    EXPECT_EQ(space_.describe(state_, step.event.action).text(), step.event.label.text());
    for (std::uint32_t c = 0; c < edge->change_count; ++c) {
      const ComponentChange& change = successors_.changes[edge->first_change + c];
      state_[change.component] = change.value;
    }
    ASSERT_EQ(state_, space_.intern_state(world)) << step.event.label.text();
    EXPECT_EQ(edge->fingerprint, space_.fingerprint(state_)) << step.event.label.text();
    successors_.clear();
    space_.expand(state_, space_.fingerprint(state_), successors_);
    std::vector<Action> edges;
    for (const Successors::Entry& entry : successors_.entries) edges.push_back(entry.action);
    EXPECT_EQ(edges, world.enabled_actions()) << "after " << step.event.label.text();
    ++checked_;
  }

  StepObserver observer() {
    return [this](const World& world, const RunStep& step) { check(world, step); };
  }
  std::size_t checked() const { return checked_; }

 private:
  SystemSpace space_;
  std::vector<std::uint32_t> state_;
  Successors successors_;
  std::size_t checked_ = 0;
};

std::vector<FaultRule> all_faults(std::size_t actors) {
  std::vector<ActorId> all_actors;
  for (std::size_t i = 0; i < actors; ++i) all_actors.push_back(id(i));
  std::vector<FaultRule> rules;
  for (const FaultKind kind : {FaultKind::crash, FaultKind::pause, FaultKind::drop_reply}) {
    FaultRule rule;
    rule.kind = kind;
    rule.name = "fault";
    rule.actors = all_actors;
    rule.max_count = 2;
    rules.push_back(rule);
  }
  if (actors > 1) {
    FaultRule partition;
    partition.kind = FaultKind::partition;
    partition.name = "partition";
    partition.pairs = {{id(0), id(1)}};
    rules.push_back(partition);
  }
  return rules;
}

// Two callers with drop-reply faults. The fault windows depend on the phase of a caller or of an
// unrelated actor.
SystemSpec windows_spec() {
  SystemSpec spec = caller_spec({.reply_count = 5});
  spec.names.insert(spec.names.end(), {"other client", "counter"});
  spec.actors.push_back(
      std::make_shared<Caller>(id(1), 5, DelayRange{milliseconds(3), milliseconds(9)}));
  spec.actors.push_back(counter_spec({.max_count = 4}).actors.front());
  const auto add_drop_reply_rule = [&](std::vector<ActorId> callers, std::optional<Window> window) {
    FaultRule rule;
    rule.kind = FaultKind::drop_reply;
    rule.name = "fault";
    rule.actors = std::move(callers);
    rule.window = window;
    spec.faults.push_back(rule);
  };
  add_drop_reply_rule({id(0)}, Window{.actor = id(3), .first = 1, .last = 2});
  add_drop_reply_rule({id(0), id(2)}, Window{.actor = id(3), .first = 3});
  add_drop_reply_rule({id(2)}, Window{.actor = id(0), .first = 2, .last = 3});
  add_drop_reply_rule({id(2)}, Window{.actor = id(2), .first = 4});
  return spec;
}

std::vector<SystemSpec> systems() {
  FaultRule stop;
  stop.kind = FaultKind::abort;
  stop.name = "stop";
  stop.actors = {id(0)};
  SystemSpec counter = counter_spec({.faults = all_faults(1)});
  counter.faults.push_back(stop);
  return {ping_pong_spec({.faults = all_faults(2)}),
          ring_spec({.faults = all_faults(3)}),
          counter,
          heartbeat_spec({.max_in_flight = 2, .faults = all_faults(3)}),
          caller_spec({.reply_count = 5, .faults = all_faults(2)}),
          windows_spec()};
}

TEST(DriverSoundness, EveryTimedRunIsAPathOfTheGraph) {
  for (const SystemSpec& spec : systems()) {
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
      const auto system = make_system(spec);
      PathChecker path(system);
      World world(system);
      TimedRun options = make_faulty_run(seed, seconds(5));
      options.record.observer = path.observer();
      const RunResult result = run_timed(world, options);
      ASSERT_FALSE(HasFatalFailure());
      EXPECT_EQ(path.checked(), result.events);
      EXPECT_GT(result.events, 0u);
    }
  }
}

TEST(DriverSoundness, EveryRandomRunIsAPathOfTheGraph) {
  for (const SystemSpec& spec : systems()) {
    for (std::uint64_t seed = 0; seed < 20; ++seed) {
      const auto system = make_system(spec);
      PathChecker path(system);
      World world(system);
      const RunResult result = run_random(world, seed, /*max_steps=*/300, path.observer());
      ASSERT_FALSE(HasFatalFailure());
      EXPECT_EQ(path.checked(), result.events);
      EXPECT_GT(result.events, 0u);
    }
  }
}

}  // namespace soundness_test
}  // namespace slotlab::sim
