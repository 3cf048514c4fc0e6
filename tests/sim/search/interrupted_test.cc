// Interrupts searches at arbitrary points, including during an expansion, and continues them.
// The results must equal those of an uninterrupted search.
#include <gtest/gtest.h>

#include <atomic>
#include <stdexcept>
#include <thread>

#include "sim/explorer.h"
#include "sim/statespace/system_space.h"
#include "tests/sim/search/same_result.h"
#include "tests/sim/toy_actors.h"

namespace slotlab::sim {
namespace interrupted_test {

using namespace toys;

Property make_received_property(const char* name, Modality modality, std::size_t p) {
  const auto received_at_least = [](std::size_t count) {
    return [count](const SystemView& view) {
      return as<HeartbeatSender>(view, 0).sender_count() +
                 as<HeartbeatSender>(view, 1).sender_count() >=
             count;
    };
  };
  return {.name = name,
          .modality = modality,
          .holds = received_at_least(p),
          .then = nullptr,
          .explain = nullptr};
}

// Three actors exchange heartbeats, and one may crash and lose its state (about 5,000 states). For
// `always` and `sometimes`, one property holds and one is violated.
class InterruptibleSpace : public SystemSpace {
 public:
  // `interrupt` is called before each expansion that is subject to a budget.
  explicit InterruptibleSpace(std::function<void()> interrupt = nullptr)
      : SystemSpace(make_system(heartbeat_spec({.faults = {crash()}})),
                    {make_received_property("always 0", Modality::always, 0),
                     make_received_property("always 1", Modality::always, 1),
                     make_received_property("reaches 4", Modality::sometimes, 4),
                     make_received_property("reaches 5", Modality::sometimes, 5)}),
        interrupt_(std::move(interrupt)) {}
  void expand(std::span<const std::uint32_t> state, const Fingerprint& fingerprint,
              Successors& out) const override {
    if (out.budget != nullptr && interrupt_) interrupt_();
    SystemSpace::expand(state, fingerprint, out);
  }

 private:
  static FaultRule crash() {
    FaultRule rule;
    rule.name = "crash";
    rule.actors = {id(0)};
    return rule;
  }
  std::function<void()> interrupt_;
};

TEST(InterruptedSearch, ContinuesWithAnyThreadCount) {
  InterruptibleSpace uninterrupted;
  const ExploreResult expected = explore(uninterrupted, {});
  EXPECT_TRUE(expected.complete);
  EXPECT_GT(expected.states, 4000u);
  for (const unsigned threads : {1u, 2u, 3u}) {
    for (const int interval : {301, 1013, 2500}) {
      std::atomic<int> count = 0;
      InterruptibleSpace space([&] {
        if (++count % interval == 0) throw BudgetExceeded{StopCause::interrupt};
      });
      const ExploreResult result = explore(space, {.threads = threads, .parallel_threshold = 100});
      EXPECT_GT(count, static_cast<int>(expected.states));
      expect_same_result(result, expected);
      for (std::size_t i = 0; i < expected.statistics.size(); ++i) {
        EXPECT_EQ(result.statistics[i].value, expected.statistics[i].value)
            << expected.statistics[i].name;
      }
    }
  }
}

struct Killed : std::runtime_error {
  Killed() : std::runtime_error("killed") {}
};

TEST(InterruptedSearch, ExceptionInOneThreadStopsAll) {
  for (const int after : {1, 1000, 4000}) {
    std::atomic<int> count = 0;
    InterruptibleSpace killed([&] {
      if (++count == after) throw Killed();
    });
    EXPECT_THROW(explore(killed, {.threads = 4, .parallel_threshold = 0}), Killed);
  }
}

TEST(SearchProgress, IsReportedFromTheCallingThreadOnly) {
  std::atomic<int> expansions = 0, reports = 0;
  InterruptibleSpace space([&] {
    if (++expansions != 100) return;
    for (const os::Stopwatch delay; delay.seconds() < 0.6;) std::this_thread::yield();
  });
  ExploreOptions options{.threads = 3, .parallel_threshold = 1};
  options.progress = [&, caller = std::this_thread::get_id()](const ExplorationProgress& progress) {
    EXPECT_EQ(std::this_thread::get_id(), caller);
    EXPECT_GT(progress.states, 0u);
    ++reports;
  };
  EXPECT_TRUE(explore(space, options).complete);
  EXPECT_GT(reports, 0);
}

}  // namespace interrupted_test
}  // namespace slotlab::sim
