// The first word and the status of a check. The rules are in docs/reference/results.md.
#include <gmock/gmock.h>

#include "tests/tools/check/handmade_endings.h"

namespace slotlab::decision_test {

using namespace handmade;
using sim::Verdict;
using Result = std::pair<std::string, AnalysisStatus>;
constexpr AnalysisStatus kPassed = AnalysisStatus::passed, kFailed = AnalysisStatus::failed,
                         kOpen = AnalysisStatus::inconclusive;

Result judge(const std::vector<Ending>& endings, const Coverage& coverage,
             const Expectation& expectation = {}) {
  const Decision decision = decide(endings, coverage, expectation);
  return {answer_name(decision.answer), decision.status};
}

Expectation expect_violation(std::optional<sim::Severity> severity = {}) {
  return {{{properties::kSlotHasOwner, {Verdict::violated, severity}}}, {}, /*is_stated=*/true};
}

TEST(Decision, AllClearIsAsStrongAsItsCoverage) {
  const std::vector<Ending> done = make_endings({{5, make_done_run()}});
  EXPECT_EQ(judge(done, make_coverage(Verdict::holds)), Result("PASS", kPassed));
  EXPECT_EQ(judge(done, make_coverage(Verdict::bounded)), Result("NO FAILURE FOUND", kPassed));
  EXPECT_EQ(judge(done, make_coverage(Verdict::inconclusive)), Result("INCONCLUSIVE", kOpen));
  Coverage reduced = make_coverage(Verdict::holds);
  reduced.is_whole = false;
  EXPECT_EQ(judge(done, reduced), Result("NO FAILURE FOUND", kPassed));
}

TEST(Decision, EachGapWithholdsAPass) {
  Coverage ignored = make_coverage(Verdict::holds), timed = ignored, server = ignored;
  ignored.ignored_input = timed.timed_gap = "a gap";
  server.server = "redis 8.8.0";
  server.has_server_doubt = true;
  for (const Coverage& coverage : {ignored, timed, server}) {
    EXPECT_EQ(judge({}, coverage), Result("INCONCLUSIVE", kOpen));
    EXPECT_EQ(judge(make_endings({{1, make_permitted_loss_run()}}), coverage),
              Result("DOCUMENTED LOSS", kOpen));
    EXPECT_EQ(judge(make_endings({{1, make_outage_run()}}), coverage), Result("FAIL", kFailed));
  }
}

TEST(Decision, OneFailingRunRefutesAProof) {
  Coverage proof = make_coverage(Verdict::holds);
  proof.search.properties.push_back(
      {.name = "one-owner", .verdict = Verdict::holds, .explanation = {}});
  const std::vector<Ending> endings =
      make_endings({{199, make_done_run()}, {1, make_outage_run()}});
  EXPECT_EQ(judge(endings, proof), Result("FAIL", kFailed));
  EXPECT_THAT(map_to_vector(list_verdicts(endings, proof), &sim::PropertyResult::verdict),
              testing::ElementsAre(Verdict::violated, Verdict::inconclusive));
}

TEST(Decision, RareFailureOutweighsUsualPermittedLoss) {
  const CountedRuns losses = {{9, make_permitted_loss_run()}};
  const Coverage coverage = make_coverage(Verdict::bounded);
  EXPECT_EQ(judge(make_endings(losses), coverage), Result("DOCUMENTED LOSS", kPassed));
  EXPECT_EQ(judge(make_endings(losses, {make_searched_example(make_outage_run())}), coverage),
            Result("FAIL", kFailed));
}

TEST(Decision, ExpectedViolationNeedsItsRunAndItsSeverity) {
  const std::vector<Ending> failure = make_endings({}, {make_searched_example(make_outage_run())});
  const Coverage found = make_coverage(Verdict::inconclusive, /*has_default_checks=*/false);
  EXPECT_EQ(judge(failure, found, expect_violation()), Result("FAIL", kPassed));
  EXPECT_EQ(judge(failure, found, expect_violation(sim::Severity::transient)),
            Result("FAIL", kFailed));
  EXPECT_EQ(judge({}, make_coverage(Verdict::bounded, false), expect_violation()),
            Result("INCONCLUSIVE", kOpen));
  EXPECT_EQ(judge({}, make_coverage(Verdict::holds, false), expect_violation()),
            Result("FAIL", kFailed));
}

TEST(Decision, ExpectedDamageStillFailsOnABinary) {
  Coverage coverage = make_coverage(Verdict::inconclusive, /*has_default_checks=*/false);
  coverage.server = "redis 8.8.0";
  coverage.is_server_sample = true;
  EXPECT_EQ(judge(make_endings({{1, make_outage_run()}}), coverage, expect_violation()),
            Result("FAIL", kFailed));
  EXPECT_EQ(judge({}, coverage, expect_violation()), Result("NO FAILURE FOUND", kPassed));
  std::vector<Ending> permitted = make_endings({{1, make_outage_run()}});
  permitted.front().violated.begin()->second = sim::Severity::documented;
  EXPECT_EQ(judge(permitted, coverage, expect_violation()), Result("FAIL", kFailed));
}

TEST(Decision, ExpectedOutcomeIsTheWorst) {
  const std::vector<Ending> endings = make_endings({{5, make_done_run()}, {1, make_outage_run()}});
  Coverage coverage = make_coverage(Verdict::bounded);
  EXPECT_EQ(judge(endings, coverage, {.outcome = OutcomeKind::outage}), Result("FAIL", kPassed));
  EXPECT_EQ(judge(endings, coverage, {.outcome = OutcomeKind::done}), Result("FAIL", kFailed));
  EXPECT_EQ(judge(endings, coverage, {.outcome = OutcomeKind::data_loss}), Result("FAIL", kFailed));
  coverage.outcome_gap = "the search is incomplete";
  EXPECT_EQ(judge(endings, coverage, {.outcome = OutcomeKind::outage}), Result("FAIL", kOpen));
}

TEST(Decision, ExpectedFailureNeedsTheRequestedRuns) {
  Coverage coverage = make_coverage(Verdict::inconclusive, /*has_default_checks=*/false);
  coverage.timed_gap = "time limit reached";
  const std::vector<Ending> failure = make_endings({}, {make_searched_example(make_outage_run())});
  EXPECT_EQ(judge(failure, coverage, expect_violation()), Result("FAIL", kPassed));
  coverage.lacks_requested_runs = true;
  EXPECT_EQ(judge(failure, coverage, expect_violation()), Result("FAIL", kOpen));
}

}  // namespace slotlab::decision_test
