// How runs are grouped into endings, and how those are worded.
#include <gmock/gmock.h>

#include "tests/tools/check/handmade_endings.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/question/decision_text.h"

namespace slotlab::ending_test {

using namespace handmade;
using testing::ElementsAre;

std::vector<std::string> list_rows(const std::vector<Ending>& endings) {
  return map_to_vector(endings, [](const Ending& each) {
    return std::to_string(each.runs) + " " + describe_ending(each, make_scenario());
  });
}

std::string make_first_line(const std::vector<Ending>& endings) {
  CheckResult result{endings, make_coverage(sim::Verdict::bounded)};
  result.decision = decide(endings, result.coverage, {});
  result.searched = std::make_shared<const CheckTarget>(make_target(make_scenario()));
  return describe_headline(result);
}

TEST(Endings, TellOwnersApartByTheirShard) {
  EXPECT_THAT(list_rows(make_endings(
                  {{5, make_done_run("B")}, {3, make_done_run("B1")}, {2, make_done_run("A1")}})),
              ElementsAre("8 B or its replica B1 owns slot 7.", "2 A's replica A1 owns slot 7."));
}

TEST(Endings, HaveTheRangeOfTheirDamage) {
  EXPECT_THAT(list_rows(make_endings({{2, make_outage_run(3)}})),
              ElementsAre("2 Slot 7 has no owner, and its 3 keys are unreadable."));
  EXPECT_THAT(list_rows(make_endings({{2, make_outage_run(3)}, {1, make_outage_run(1)}})),
              ElementsAre("3 Slot 7 has no owner, and 1 to 3 keys are unreadable."));
}

TEST(Endings, TellStopsApartByTheirPlace) {
  const auto stop = [](const char* place, const char* detail) {
    timed::OrdinaryRun run = make_done_run("A");
    run.outcome.is_unfinished = true;
    run.stop = {place, detail};
    return run;
  };
  EXPECT_THAT(
      list_rows(make_endings({{2, stop("at step 3", ": IOERR")},
                              {1, stop("at step 3", ": ERR")},
                              {1, stop("at step 1", ": ERR")}})),
      ElementsAre("3 All keys are served, but the procedure stops at step 3. A owns slot 7.",
                  "1 All keys are served, but the procedure stops at step 1: ERR. A owns slot 7."));
}

TEST(Endings, RunOfTheSearchJoinsOneOrHasItsNeeds) {
  const Example outage = make_searched_example(make_outage_run());
  EXPECT_THAT(make_endings({{2, make_outage_run(1)}}, {outage}), testing::SizeIs(1));
  EXPECT_THAT(list_rows(make_endings({{2, make_permitted_loss_run()}}, {outage})),
              ElementsAre("2 Slot 7 loses its 3 keys. B owns slot 7. Redis Cluster permits this: a "
                          "restart drops what is not on disk.",
                          "0 Slot 7 has no owner, and its 3 keys are unreadable. Needs: A race in "
                          "which B crashes before gossip from B reaches B1."));
}

TEST(Endings, ExampleHasItsFaultBetweenSteps) {
  timed::OrdinaryRun during = make_outage_run(), between = during;
  during.has_interrupted_command = true;
  between.seed = 9;
  EXPECT_EQ(make_endings({{3, during}, {1, between}, {3, during}}).front().finding().seed, 9u);
}

TEST(Headline, HasTheWorstOrdinaryOutcomeOrSaysThatOnlyRareTimingFails) {
  const std::vector<Example> rare = {make_searched_example(make_outage_run())};
  EXPECT_EQ(make_first_line(make_endings({{198, make_done_run()}, {2, make_outage_run()}}, rare)),
            "Outage in 2 of 200 runs.");
  EXPECT_EQ(
      make_first_line(make_endings({{30, make_permitted_loss_run()}, {2, make_outage_run()}})),
      "Data loss in 30 of 32 runs, and an outage in 2.");
  EXPECT_EQ(make_first_line(make_endings({{100, make_done_run()}}, rare)),
            "Only with rare timing: an outage. Done in all 100 ordinary runs.");
  EXPECT_EQ(make_first_line(make_endings({{3, make_done_run()}}, rare)),
            "An outage is possible. Done in 3 of only 3 ordinary runs.");
  EXPECT_EQ(make_first_line(make_endings({}, rare)),
            "An outage is possible: slot 7 has no owner, and its 3 keys are unreadable.");
}

}  // namespace slotlab::ending_test
