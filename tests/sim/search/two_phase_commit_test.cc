// End-to-end tests of the checker on two-phase commit, whose counts are known in closed form. They
// cover counts, depth, verdicts, fingerprints and independence of the thread count.
#include <gtest/gtest.h>

#include "models/textbook/two_phase_commit.h"
#include "sim/base/input_error.h"
#include "sim/search/run_path.h"
#include "tests/sim/search/same_result.h"
#include "tests/sim/search/two_phase_counts.h"

namespace slotlab::sim {
namespace two_phase_commit_test {

class TwoPhaseCommit : public ::testing::TestWithParam<unsigned> {};

TEST_P(TwoPhaseCommit, HasTheKnownCounts) { expect_two_phase_counts(GetParam(), {}); }

INSTANTIATE_TEST_SUITE_P(Small, TwoPhaseCommit, ::testing::Range(1u, 7u));

TEST(TwoPhaseCommitSearch, ResultIsIndependentOfThreadCount) {
  const auto space = textbook::make_two_phase_commit_space(5);
  const ExploreResult serial = explore(*space, {.threads = 1});
  for (const unsigned threads : {2u, 5u}) {
    SCOPED_TRACE(threads);
    expect_same_result(explore(*space, {.threads = threads, .parallel_threshold = 0}), serial);
  }
}

TEST(TwoPhaseCommitSearch, StateLimitIsIndependentOfThreadCount) {
  const auto space = textbook::make_two_phase_commit_space(6);
  const ExploreResult serial = explore(*space, {.threads = 1, .max_states = 30'000});
  EXPECT_EQ(serial.stopped_by, sim::StopCause::states);
  EXPECT_EQ(serial.properties[0].verdict, Verdict::inconclusive);
  for (const unsigned threads : {2u, 5u}) {
    SCOPED_TRACE(threads);
    expect_same_result(
        explore(*space, {.threads = threads, .parallel_threshold = 100, .max_states = 30'000}),
        serial);
  }
}

TEST(TwoPhaseCommitSearch, WitnessReplaysToAStateInWhichAllCommitted) {
  const auto space = textbook::make_two_phase_commit_space(3);
  const ExploreResult result = explore(*space, {});
  const PropertyResult& all_commit = result.properties[1];
  ASSERT_TRUE(all_commit.run);
  EXPECT_EQ(all_commit.run->actions.size(), 10u);
  const auto states = states_along(*space, *all_commit.run);
  for (std::size_t i = 0; i + 1 < states.size(); ++i) {
    EXPECT_EQ(space->check(states[i]) & 2, 0u) << "the witness is not the shortest";
  }
  EXPECT_EQ(space->check(states.back()) & 2, 2u);
  EXPECT_EQ(space->describe(states[9], all_commit.run->actions[9]).description.substr(0, 16),
            "resource manager");
}

TEST(TwoPhaseCommitSearch, IncrementalFingerprintsMatchFullFingerprints) {
  const auto space = textbook::make_two_phase_commit_space(3);
  const auto from = states_along(*space, *explore(*space, {}).properties[1].run);
  for (const auto& state : from) {
    Successors successors;
    space->expand(state, space->fingerprint(state), successors);
    for (const auto& entry : successors.entries) {
      auto next = state;
      successors.apply(entry, next);
      EXPECT_EQ(space->fingerprint(next), entry.fingerprint);
    }
  }
}

TEST(TwoPhaseCommitSpace, RejectsOutOfRangeManagerCount) {
  EXPECT_THROW(textbook::make_two_phase_commit_space(0), InputError);
  EXPECT_THROW(textbook::make_two_phase_commit_space(13), InputError);
}

}  // namespace two_phase_commit_test
}  // namespace slotlab::sim
