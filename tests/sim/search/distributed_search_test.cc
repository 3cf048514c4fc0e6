// A distributed search must give the same counts, verdicts and runs with any number of ranks.
#include <gtest/gtest.h>

#include <cstdio>

#include "models/textbook/two_phase_commit.h"
#include "sim/behaviour/system_space.h"
#include "sim/explorer.h"
#include "sim/search/thread_group.h"
#include "tests/sim/search/same_result.h"
#include "tests/sim/toy_actors.h"

namespace slotlab::sim {
namespace {

using namespace toys;

constexpr unsigned kSizes[] = {1, 2, 3, 4, 7};

// Emulates separate processes with threads that do not share a Space.
void as_ranks(unsigned size, const std::function<void(Ranks&)>& what) {
  ThreadRanks ranks(size, false);
  ranks.run([&](unsigned rank) { what(ranks.rank(rank)); });
}

using MakeSpace = std::function<std::unique_ptr<Space>()>;

// Checks that every rank reports the single-process result.
void expect_result_of_one(const MakeSpace& make, const ExploreOptions& options) {
  const ExploreResult alone = explore(*make(), options);
  for (const unsigned size : kSizes) {
    SCOPED_TRACE(size);
    std::vector<ExploreResult> results(size);
    as_ranks(size, [&](Ranks& ranks) {
      ExploreOptions together = options;
      together.ranks = &ranks;
      results[ranks.rank()] = explore(*make(), together);
    });
    for (const ExploreResult& result : results) {
      expect_same_result(result, alone);
      for (std::size_t i = 0; i < alone.bounds.size(); ++i) {
        EXPECT_EQ(result.bounds[i].hit, alone.bounds[i].hit) << alone.bounds[i].name;
      }
      for (std::size_t i = 0; i < alone.figures.size(); ++i) {
        EXPECT_EQ(result.figures[i].value, alone.figures[i].value) << alone.figures[i].name;
      }
    }
  }
}

Property both_heard(const char* name, Modality modality, std::size_t count) {
  const auto holds = [count](const SystemView& view) {
    return as<Beater>(view, 0).heard() + as<Beater>(view, 1).heard() >= count;
  };
  return {.name = name, .modality = modality, .holds = holds, .then = holds, .explain = nullptr};
}

std::vector<Property> of_every_kind() {
  return {both_heard("always 1", Modality::always, 1), both_heard("once 4", Modality::sometimes, 4),
          both_heard("once 5", Modality::sometimes, 5),
          both_heard("converges", Modality::eventually_always, 2),
          both_heard("converges to 4", Modality::eventually_always, 4)};
}

std::shared_ptr<const System> beaters() {
  FaultRule crash;
  crash.name = "crash";
  crash.actors = {id(0)};
  return make_system(beaters_spec({.faults = {crash}}));
}

TEST(DistributedSearch, MatchesSingleProcessResult) {
  const MakeSpace make = [] { return std::make_unique<SystemSpace>(beaters(), of_every_kind()); };
  expect_result_of_one(make, {});
  expect_result_of_one(make, {.states_max = 1500});
  expect_result_of_one(make, {.depth_max = 7});
}

TEST(DistributedSearch, StopsAtDecidingLevel) {
  const MakeSpace make = [] {
    return std::make_unique<SystemSpace>(
        beaters(), std::vector<Property>{both_heard("always 1", Modality::always, 1),
                                         both_heard("once 2", Modality::sometimes, 2)});
  };
  expect_result_of_one(make, {.stop_when_decided = true});
}

TEST(DistributedSearch, MatchesSingleProcessOnTwoPhaseCommit) {
  expect_result_of_one([] { return textbook::make_two_phase_commit_space(5); }, {});
}

TEST(DistributedSearch, ResumesWithDifferentRankCount) {
  const auto make = [] { return SystemSpace(beaters(), of_every_kind()); };
  SystemSpace left_alone = make();
  const ExploreResult whole = explore(left_alone, {});
  const std::string file = ::testing::TempDir() + "ranks.checkpoint";
  const auto part = [&](unsigned size, bool resume, std::uint64_t states_max) {
    ExploreResult first;
    as_ranks(size, [&](Ranks& ranks) {
      ExploreOptions options{.states_max = states_max, .ranks = &ranks};
      options.checkpoint = {
          .file = file, .seconds = 1000, .resume = resume ? file : "", .subject = "heartbeats"};
      SystemSpace space = make();
      const ExploreResult result = explore(space, options);
      if (ranks.rank() == 0) first = result;
    });
    return first;
  };
  EXPECT_EQ(part(3, false, 1000).stopped_by, "states");
  EXPECT_EQ(part(2, true, 3000).stopped_by, "states");
  expect_same_result(part(4, true, UINT64_MAX), whole);

  part(3, false, 2000);
  SystemSpace again = make();
  ExploreOptions options;
  options.checkpoint = {.file = {}, .seconds = 1000, .resume = file, .subject = "heartbeats"};
  expect_same_result(explore(again, options), whole);
  std::remove(file.c_str());
}

}  // namespace
}  // namespace slotlab::sim
