// Interrupts searches at arbitrary points, including during an expansion, and continues them in
// place or from a checkpoint. The results must equal those of an uninterrupted search.
#include <gtest/gtest.h>

#include <atomic>
#include <stdexcept>

#include "sim/behaviour/system_space.h"
#include "sim/explorer.h"
#include "tests/sim/search/same_result.h"
#include "tests/sim/toy_actors.h"

namespace slotlab::sim {
namespace {

using namespace toys;

Property heard(const char* name, Modality modality, std::size_t p, std::size_t q = 0) {
  const auto by = [](std::size_t count) {
    return [count](const SystemView& view) {
      return as<Beater>(view, 0).heard() + as<Beater>(view, 1).heard() >= count;
    };
  };
  return {.name = name, .modality = modality, .holds = by(p), .then = by(q), .explain = nullptr};
}

// Three actors exchange heartbeats, and one may crash and lose its state (about 5,000 states). For
// each modality, one property holds and one is violated.
class Interrupted : public SystemSpace {
 public:
  // `interrupt` is called before each expansion that is subject to a budget.
  explicit Interrupted(std::function<void()> interrupt = nullptr)
      : SystemSpace(
            make_system(beaters_spec({.faults = {crash()}})),
            {heard("never 5", Modality::always, 0), heard("always 1", Modality::always, 1),
             heard("once 4", Modality::sometimes, 4), heard("once 5", Modality::sometimes, 5),
             heard("converges", Modality::eventually_always, 2),
             heard("converges to 4", Modality::eventually_always, 4),
             heard("leads to 4", Modality::leads_to, 1, 4),
             heard("leads to 5", Modality::leads_to, 1, 5)}),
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
  Interrupted left_alone;
  const ExploreResult whole = explore(left_alone, {.skip_long_run = true});
  EXPECT_TRUE(whole.complete);
  EXPECT_GT(whole.states, 4000u);
  for (const unsigned threads : {1u, 2u, 3u}) {
    for (const int every : {301, 1013, 2500}) {
      std::atomic<int> count = 0;
      Interrupted space([&] {
        if (++count % every == 0) throw Spent{"injected by the test"};
      });
      const ExploreResult result =
          explore(space, {.threads = threads, .alone_below = 100, .skip_long_run = true});
      EXPECT_GT(count, static_cast<int>(whole.states));
      expect_same_result(result, whole);
      for (std::size_t i = 0; i < whole.figures.size(); ++i) {
        EXPECT_EQ(result.figures[i].value, whole.figures[i].value) << whole.figures[i].name;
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
    Interrupted killed([&] {
      if (++count == after) throw Killed();
    });
    EXPECT_THROW(explore(killed, {.threads = 4, .alone_below = 0}), Killed);
  }
}

TEST(InterruptedSearch, ResumesFromLastCheckpointInEveryPhase) {
  int expansions = 0;
  Interrupted left_alone([&] { ++expansions; });
  const ExploreResult whole = explore(left_alone, {});
  EXPECT_GT(expansions, 2 * static_cast<int>(whole.states) - 1) << "liveness checking needs a second pass";
  const std::string file = ::testing::TempDir() + "killed.checkpoint";
  for (int part = 1; part < 10; ++part) {
    SCOPED_TRACE(part);
    std::remove(file.c_str());
    const int until = expansions * part / 10;
    int count = 0;
    ExploreOptions options;
    options.checkpoint = {.file = file, .seconds = 0, .resume = {}, .subject = "heartbeats"};
    Interrupted killed([&] {
      if (++count == until) throw Killed();
    });
    EXPECT_THROW(explore(killed, options), Killed);
    count = 0;
    Interrupted again([&] { ++count; });
    options.checkpoint.resume = file;
    expect_same_result(explore(again, options), whole);
    // At most 4096 expansions are repeated since the last checkpoint.
    EXPECT_LE(count, expansions - until + 4096);
  }
  std::remove(file.c_str());
}

TEST(Checkpoint, WriteFailureWarnsWithoutStoppingSearch) {
  Interrupted left_alone, space;
  std::vector<std::string> warnings;
  ExploreOptions options;
  options.checkpoint = {
      .file = "/dev/full/no.checkpoint", .seconds = 0, .resume = {}, .subject = ""};
  options.warn = [&](const std::string& what) { warnings.push_back(what); };
  expect_same_result(explore(space, options), explore(left_alone, {}));
  ASSERT_EQ(warnings.size(), 1u);
  EXPECT_NE(warnings[0].find("cannot write the checkpoint"), std::string::npos);
}

}  // namespace
}  // namespace slotlab::sim
