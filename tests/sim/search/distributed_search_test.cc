// A distributed search must give the same counts, verdicts and runs with any number of ranks.
#include <gtest/gtest.h>

#include "models/textbook/two_phase_commit.h"
#include "sim/explorer.h"
#include "sim/parallel/thread_group.h"
#include "sim/statespace/system_space.h"
#include "tests/sim/search/same_result.h"
#include "tests/sim/toy_actors.h"

namespace slotlab::sim {
namespace distributed_search_test {

using namespace toys;

constexpr unsigned kRankCounts[] = {1, 2, 3, 4, 7};

// Emulates separate processes with threads that do not share a Space.
void run_on_ranks(unsigned size, const std::function<void(Communicator&)>& task) {
  ThreadGroup group(size, false);
  group.run([&](unsigned rank) { task(group.rank(rank)); });
}

using MakeSpace = std::function<std::unique_ptr<Space>()>;

// Checks that every rank reports the single-process result.
void expect_single_process_result(const MakeSpace& make, const ExploreOptions& options) {
  const ExploreResult serial = explore(*make(), options);
  for (const unsigned size : kRankCounts) {
    SCOPED_TRACE(size);
    std::vector<ExploreResult> results(size);
    run_on_ranks(size, [&](Communicator& communicator) {
      ExploreOptions distributed = options;
      distributed.communicator = &communicator;
      results[communicator.rank()] = explore(*make(), distributed);
    });
    for (const ExploreResult& result : results) {
      expect_same_result(result, serial);
      for (std::size_t i = 0; i < serial.bounds.size(); ++i) {
        EXPECT_EQ(result.bounds[i].hit, serial.bounds[i].hit) << serial.bounds[i].name;
      }
      for (std::size_t i = 0; i < serial.statistics.size(); ++i) {
        EXPECT_EQ(result.statistics[i].value, serial.statistics[i].value)
            << serial.statistics[i].name;
      }
    }
  }
}

Property make_total_received_property(const char* name, Modality modality, std::size_t count) {
  const auto holds = [count](const SystemView& view) {
    return as<HeartbeatSender>(view, 0).sender_count() +
               as<HeartbeatSender>(view, 1).sender_count() >=
           count;
  };
  return {.name = name, .modality = modality, .holds = holds, .then = holds, .explain = nullptr};
}

std::vector<Property> make_mixed_properties() {
  return {make_total_received_property("always 1", Modality::always, 1),
          make_total_received_property("reaches 4", Modality::sometimes, 4),
          make_total_received_property("reaches 5", Modality::sometimes, 5),
          make_total_received_property("converges", Modality::eventually_always, 2),
          make_total_received_property("converges to 4", Modality::eventually_always, 4)};
}

std::shared_ptr<const System> make_crashing_heartbeat_system() {
  FaultRule crash;
  crash.name = "crash";
  crash.actors = {id(0)};
  return make_system(heartbeat_spec({.faults = {crash}}));
}

TEST(DistributedSearch, MatchesSingleProcessResult) {
  const MakeSpace make = [] {
    return std::make_unique<SystemSpace>(make_crashing_heartbeat_system(), make_mixed_properties());
  };
  expect_single_process_result(make, {});
  expect_single_process_result(make, {.max_states = 1500});
  expect_single_process_result(make, {.max_depth = 7});
}

TEST(DistributedSearch, StopsAtDecidingLevel) {
  const MakeSpace make = [] {
    return std::make_unique<SystemSpace>(
        make_crashing_heartbeat_system(),
        std::vector<Property>{make_total_received_property("always 1", Modality::always, 1),
                              make_total_received_property("reaches 2", Modality::sometimes, 2)});
  };
  expect_single_process_result(make, {.stop_when_decided = true});
}

TEST(DistributedSearch, MatchesSingleProcessOnTwoPhaseCommit) {
  expect_single_process_result([] { return textbook::make_two_phase_commit_space(5); }, {});
}

}  // namespace distributed_search_test
}  // namespace slotlab::sim
