// Compares the bounded search with the unreduced exhaustive search on random systems, and with
// results derived by hand on a race between two messages.
#include "sim/bounded/bounded_search.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "sim/base/assert.h"
#include "sim/bounded/delay_scheduler.h"
#include "sim/bounded/delay_table.h"
#include "sim/parallel/thread_group.h"
#include "sim/property/projection.h"
#include "sim/statespace/system_space.h"
#include "tests/sim/statespace/random_system.h"

namespace slotlab::sim {
namespace bounded_search_test {

using testing::Table;
using testing::TableActor;

Predicate is_in_state(std::uint8_t actor, std::uint8_t state) {
  return [=](const SystemView& view) {
    return encode_actor(view.actor(ActorId{actor})) == canonical_bytes(state);
  };
}

// The properties: always !bad; eventually always !bad; bad leads to !bad; sometimes bad.
BoundedModel make_model(std::shared_ptr<const System> system, const Predicate& bad,
                        std::size_t servers) {
  const Predicate good = [bad](const SystemView& view) { return !bad(view); };
  BoundedModel model{std::move(system),
                     {{"always", Modality::always, good, nullptr},
                      {"eventually", Modality::eventually_always, good, nullptr},
                      {"leads-to", Modality::leads_to, bad, good},
                      {"sometimes", Modality::sometimes, bad, nullptr}},
                     {},
                     encode_actor};
  for (std::size_t i = 0; i < servers; ++i) model.servers.push_back(static_cast<ActorId>(i));
  return model;
}

void assert_replays(const BoundedModel& model, const Predicate& bad, const Run& run) {
  World world(model.system);
  bool is_bad_on_cycle = false;
  for (std::size_t i = 0; i < run.actions.size(); ++i) {
    RC_ASSERT(std::ranges::count(world.enabled_actions(), run.actions[i]) == 1);
    world.take(run.actions[i], TraceLevel::none);
    is_bad_on_cycle = is_bad_on_cycle || (i >= run.cycle_start && bad(world));
  }
  RC_ASSERT(is_bad_on_cycle || bad(world));
}

RC_GTEST_PROP(BoundedSearch, IsMonotoneAndAgreesWithTheExhaustiveSearch, ()) {
  const auto system = testing::random_system();
  const Predicate first = is_in_state(0, *rc::gen::element<std::uint8_t>(0, 1, 2));
  const Predicate second = is_in_state(1, 1);
  const Predicate bad = [=](const SystemView& view) { return first(view) && second(view); };
  const BoundedModel model =
      make_model(system, bad, system->actor_count() - *rc::gen::element(0u, 1u));
  SystemSpace space(system, model.properties);
  const ExploreResult full = explore(space, {.max_states = 50'000});
  RC_PRE(full.complete);

  std::vector<bool> was_found(model.properties.size());
  std::vector<std::uint64_t> earlier_levels;
  for (const BoundedOptions& options : {BoundedOptions{.max_delays = 0},
                                        {.max_delays = 1},
                                        {.max_delays = 2},
                                        {.max_delays = 2, .max_total_work = 20'000}}) {
    const BoundedResult result = search_bounded(model, options);
    const std::vector<std::uint64_t>& levels = result.summary.level_states;
    RC_ASSERT(std::ranges::is_sorted(levels));
    RC_ASSERT(std::ranges::includes(levels, earlier_levels));
    earlier_levels = levels;
    for (std::size_t p = 0; p < was_found.size(); ++p) {
      const PropertyResult& property = result.search.properties[p];
      if (!property.run) {
        RC_ASSERT(!was_found[p]);
        RC_ASSERT(property.verdict == (p == 3 ? Verdict::inconclusive : Verdict::bounded));
        continue;
      }
      was_found[p] = true;
      RC_ASSERT(property.verdict == full.properties[p].verdict);
      assert_replays(model, bad, *property.run);
    }
  }
  for (std::size_t p = 0; p < was_found.size(); ++p) {
    if (full.properties[p].run)
      RC_TAG(model.properties[p].name + (was_found[p] ? " found" : " missed"));
  }
}

// The scheduler and its stepper cache what they learn in a state. A new scheduler knows nothing.
RC_GTEST_PROP(BoundedScheduler, CachesChangeNoChoiceAndNoSuccessor, ()) {
  const auto system = testing::random_system();
  std::vector<ActorId> servers;
  for (std::size_t i = 0; i < system->actor_count(); ++i)
    servers.push_back(static_cast<ActorId>(i));
  SystemSpace space(system, {});
  WorkMeter meter;
  DelayScheduler warm(space, servers, meter);
  Random random(*rc::gen::arbitrary<std::uint64_t>());
  const auto list_choices = [](DelayScheduler& scheduler, const ScheduledState& state) {
    std::vector<Choice> choices;
    scheduler.list_choices(state, 1, choices);
    return choices;
  };
  const auto is_same = [](const Choice& a, const Choice& b) {
    return std::tie(a.kind, a.delays, a.stale_heartbeat, a.action, a.suspension) ==
           std::tie(b.kind, b.delays, b.stale_heartbeat, b.action, b.suspension);
  };
  ScheduledState state = warm.initial();
  std::vector<Action> path;
  for (int event = 0; event < 100; ++event) {
    DelayScheduler cold(space, servers, meter);
    const std::vector<Choice> choices = list_choices(warm, state);
    RC_ASSERT(std::ranges::equal(choices, list_choices(cold, state), is_same));
    if (choices.empty() || event % 25 == 24) {
      World world(system);
      for (const Action action : std::exchange(path, {})) world.take(action, TraceLevel::none);
      RC_ASSERT(space.intern_state(world) == state.components);
      RC_ASSERT(space.fingerprint(state.components) == state.fingerprint);
      state = warm.initial();
      continue;
    }
    const std::uint64_t chosen = random.bernoulli(1, 2) ? 0 : random.below(choices.size());
    warm.take(state, choices[static_cast<std::size_t>(chosen)], path);
  }
}

TEST(BoundedDelayTable, AgreesWithAMapWhileItGrows) {
  DelayTable table;
  std::map<Fingerprint, std::uint8_t> expected;
  Random random(1);
  for (int i = 0; i < 20'000; ++i) {
    // The smallest and the largest keys overflow the first and the last line.
    const std::uint64_t number = random.below(10'000);
    const Fingerprint key = number < 40 ? number - 20 : mix_keys(0, number);
    ASSERT_EQ(table.get(key), expected[key]);
    const auto value = static_cast<std::uint8_t>(random.between(1, kMaxDelays + 1));
    table.raise(key, value);
    expected[key] = std::max(expected[key], value);
  }
  table.reset_values();
  for (const auto& [key, value] : expected) {
    ASSERT_EQ(table.get(key), 0);
    table.raise(key, 1);
    ASSERT_EQ(table.get(key), 1);
  }
  EXPECT_EQ(table.size(), expected.size());
}

// A and B each send one message to C. C starts in state 0, and ends in state 1 if A's message
// arrives first, which is the default, and otherwise in state 2.
BoundedModel make_race(std::uint8_t bad_state) {
  SystemSpec spec;
  spec.names = {"A", "B", "C"};
  for (std::uint8_t sender = 0; sender < 2; ++sender) {
    Table table;
    table.on_step = {{.next = 1, .send_to = 2, .message = sender}, {.next = 1}};
    spec.actors.push_back(std::make_shared<TableActor>(std::make_shared<Table>(table)));
    spec.links.push_back({.from = ActorId{sender}, .to = ActorId{2}});
  }
  Table receiver;
  receiver.on_step = {{0}, {1}, {2}};
  receiver.on_message = {{1}, {2}, {1}, {1}, {2}, {2}};
  spec.actors.push_back(std::make_shared<TableActor>(std::make_shared<Table>(receiver)));
  return make_model(std::make_shared<const System>(std::move(spec)), is_in_state(2, bad_state), 3);
}

std::vector<Verdict> list_verdicts(const BoundedResult& result) {
  std::vector<Verdict> verdicts;
  for (const PropertyResult& property : result.search.properties)
    verdicts.push_back(property.verdict);
  return verdicts;
}

using enum Verdict;

TEST(BoundedSearch, NeedsOneDelayToReorderTwoMessages) {
  const BoundedResult none = search_bounded(make_race(2), {.max_delays = 0});
  EXPECT_EQ(list_verdicts(none), (std::vector{bounded, bounded, bounded, inconclusive}));
  EXPECT_EQ(none.summary.level_states, std::vector<std::uint64_t>{5});  // one run of four events

  const BoundedResult one = search_bounded(make_race(2), {.max_delays = 1});
  ASSERT_EQ(list_verdicts(one), (std::vector{violated, violated, violated, holds}));
  EXPECT_EQ(one.search.properties[0].run->actions.size(), 2u);
  EXPECT_EQ(one.search.stopped_by, StopCause::decided);
}

TEST(BoundedSearch, EvaluatesAPredicatePerProjection) {
  const auto search = [](Projection projection) {
    BoundedModel model = make_race(2);
    // The others remain without a projection.
    model.properties[0].holds = ProjectedPredicate{model.properties[0].holds, projection};
    return list_verdicts(search_bounded(model, {.max_delays = 1}));
  };
  const Projection is_bad = [](const Actor& actor, Encoder& out) {
    encode(out, encode_actor(actor) == canonical_bytes(std::uint8_t{2}));
  };
  EXPECT_EQ(search(is_bad), (std::vector{violated, violated, violated, holds}));
  EXPECT_THROW(search([](const Actor&, Encoder&) {}), InternalError);
}

TEST(BoundedSearch, WalksExceedTheDelayBound) {
  const BoundedResult result =
      search_bounded(make_race(2), {.max_delays = 0, .max_total_work = 100'000});
  EXPECT_EQ(list_verdicts(result), (std::vector{violated, violated, violated, holds}));
  EXPECT_EQ(result.search.properties[0].found_by, SearchStage::walk);
}

TEST(BoundedSearch, ASuspendedLinkIsNoLivenessViolation) {
  const BoundedResult result =
      search_bounded(make_race(0), {.max_delays = 3, .max_total_work = 10'000});
  EXPECT_EQ(list_verdicts(result), (std::vector{violated, bounded, bounded, holds}));
}

TEST(BoundedSearch, IsInconclusiveIfNoDelayBoundIsFullyExplored) {
  for (const BoundedOptions& options : {BoundedOptions{.max_states = 3}, {.max_depth = 3}}) {
    EXPECT_EQ(list_verdicts(search_bounded(make_race(2), options)), std::vector(4, inconclusive));
  }
}

TEST(BoundedSearch, ReportsAnUnreachedPremise) {
  const auto explain = [](std::uint8_t bad_state) {
    return search_bounded(make_race(bad_state), {.max_delays = 0}).search.properties[2].explanation;
  };
  EXPECT_EQ(explain(2), "no violation with 0 delays, vacuously: its premise is never reached");
  EXPECT_EQ(explain(0), "no violation with 0 delays");
}

// The invariant is violated only at the start. That counts as permanent if B wins the race later.
TEST(BoundedSearch, ContinuesPastAMildViolation) {
  BoundedModel model = make_race(0);
  model.properties.resize(1);
  model.make_classifier = [&] {
    return [&](const Property&, const sim::Run& run) {
      World world(model.system);
      for (const Action action : run.actions) world.take(action, TraceLevel::none);
      return is_in_state(2, 2)(world) ? Severity::permanent : Severity::transient;
    };
  };
  const auto search = [&](const BoundedOptions& options) {
    return search_bounded(model, options).search.properties[0];
  };
  EXPECT_EQ(search({.max_delays = 0}).severity, Severity::transient);
  EXPECT_EQ(search({.max_delays = 1, .stop_at = Severity::transient}).severity,
            Severity::transient);
  EXPECT_EQ(search({.max_delays = 0, .max_total_work = 10'000}).severity, Severity::permanent);
  const PropertyResult worst = search({.max_delays = 1});
  ASSERT_EQ(worst.severity, Severity::permanent);
  EXPECT_EQ(worst.depth, 0u);
  EXPECT_EQ(worst.run->actions.size(), 2u);
}

// A and B send forever. C is in state 2 only after two consecutive messages of B, which happens
// neither in the default schedule nor in round-robin order.
TEST(BoundedSearch, FindsALivelockThatRoundRobinMisses) {
  SystemSpec spec = make_race(2).system->spec();
  for (std::uint8_t sender = 0; sender < 2; ++sender) {
    Table table;
    table.on_step = {{1, 2, sender}, {0, 2, sender}};
    spec.actors[sender] = std::make_shared<TableActor>(std::make_shared<Table>(table));
  }
  Table receiver;
  receiver.on_step = {{0}, {1}, {2}};
  receiver.on_message = {{0}, {1}, {0}, {2}, {0}, {2}};
  spec.actors[2] = std::make_shared<TableActor>(std::make_shared<Table>(receiver));
  const BoundedModel model =
      make_model(std::make_shared<const System>(std::move(spec)), is_in_state(2, 2), 3);
  const BoundedResult result = search_bounded(model, {.max_delays = 0});
  EXPECT_EQ(result.search.properties[1].verdict, violated);
  EXPECT_EQ(result.search.properties[2].verdict, bounded);  // fairness lets A end it
}

TEST(BoundedSearch, DistributedRanksAgreeAndStopTogether) {
  for (const bool is_interrupted : {false, true}) {
    const std::atomic<bool> interrupt = is_interrupted;
    const BoundedOptions options{
        .max_delays = 1, .max_total_work = 20'000, .budget = {.interrupt = &interrupt}};
    const BoundedResult alone = search_bounded(make_race(0), options);
    EXPECT_EQ(alone.search.stopped_by, is_interrupted ? StopCause::interrupt : StopCause::delays);
    ThreadGroup group(2, false);
    group.run([&](unsigned rank) {
      BoundedOptions own = options;
      own.communicator = &group.rank(rank);
      if (rank == 0) own.budget = {};
      const BoundedResult result = search_bounded(make_race(0), own);
      EXPECT_EQ(result.search.stopped_by, alone.search.stopped_by);
      if (is_interrupted) return;  // rank 1 reports it with its first task
      EXPECT_EQ(result.summary.walks, alone.summary.walks);
      EXPECT_EQ(list_verdicts(result), list_verdicts(alone));
    });
  }
}

}  // namespace bounded_search_test
}  // namespace slotlab::sim
