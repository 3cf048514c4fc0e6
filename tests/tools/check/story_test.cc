// A story has every fault and every step of a handmade run.
#include "tools/check/explanation/story.h"

#include <gmock/gmock.h>

#include "sim/base/text.h"
#include "tests/tools/check/handmade_endings.h"

namespace slotlab::story_test {

using testing::ElementsAre;

// The command is sent after so many milliseconds, and ends `length` of them later.
OperatorCommand send(std::uint64_t ms, const char* step, const char* node, const char* text,
                     const char* error = "", std::uint64_t length = 1) {
  const auto at = [](std::uint64_t time) {
    return OperatorCommand::Moment{time, sim::milliseconds(time)};
  };
  const auto words =
      map_to_vector(split_whitespace(text), [](auto word) { return std::string(word); });
  return {"operator", node, step, words, at(ms), at(ms + length), /*has_reply=*/true, error};
}

StoryLine make_fault(std::uint64_t ms, const char* text) {
  return {sim::milliseconds(ms), text, StoryLine::Kind::fault, ms};
}

Finding tell(RunLog log, const timed::OrdinaryRun& end) {
  Finding finding = make_timed_finding(end);
  tell_story(handmade::make_scenario(), std::move(log), finding);
  return finding;
}

std::vector<std::string> list_lines(const Finding& finding) {
  return map_to_vector(finding.story, &StoryLine::text);
}

TEST(Story, FoldsOrdinaryStepsAndHasRefusedAndSkippedOnes) {
  const Finding finding =
      tell({.commands = {send(0, "1", "B", "CLUSTER SETSLOT 7 IMPORTING A"),
                         send(2, "2", "A", "CLUSTER SETSLOT 7 MIGRATING B"),
                         send(4, "3", "A", "CLUSTER GETKEYSINSLOT 7 10"),
                         send(6, "3", "A", "MIGRATE B 0 60000 KEYS k"),
                         send(10, "5", "A", "CLUSTER SETSLOT 7 NODE B", "ERR no"),
                         send(12, "6", "C", "CLUSTER SETSLOT 7 NODE B")},
            .faults = {make_fault(8, "B crashes")}},
           handmade::make_outage_run());
  EXPECT_THAT(
      list_lines(finding),
      ElementsAre("Steps 1 to 3: B imports slot 7, A migrates slot 7, and A sends keys to B.",
                  "B crashes.", "Step 4 is skipped.",
                  "Step 5: A answers SETSLOT NODE with \"ERR no\".", "Step 6: C gives slot 7 to B.",
                  "No running master claims slot 7. Commands for it fail."));
  EXPECT_TRUE(finding.has_ignored_error);
}

TEST(Story, SaysWhyARunningMasterIsSilent) {
  RunLog log{.commands = {send(0, "1", "A", "MIGRATE B 0 60000 KEYS k", "IOERR", 20'000)},
             .decisions = {{{sim::seconds(16), "A1 replaces A", {}, 16'000},
                            {protocol::Effect::promote, protocol::Trigger::election, "A1", "A"}}},
             .faults = {make_fault(1, "B is cut off")},
             .stops = {{"operator", {"at step 1", ": IOERR"}}}};
  const Finding finding = tell(log, handmade::make_done_run("A1"));
  EXPECT_THAT(
      list_lines(finding),
      ElementsAre("During step 1, B is cut off.",
                  "Step 1: A is blocked in MIGRATE to B for 20 s, with a timeout of 60 s. It "
                  "answers no other node meanwhile.",
                  "A1 replaces A.", "Step 1: A answers MIGRATE with \"IOERR\".",
                  "The procedure stops at step 1.", "A1 claims slot 7. Clients are served."));
  EXPECT_TRUE(finding.has_replaced_blocked_node);
  log.stopped_nodes = {"A"};  // Then it is not MIGRATE that holds it up.
  EXPECT_FALSE(tell(log, handmade::make_done_run("A1")).has_replaced_blocked_node);
}

TEST(Story, HasAStepBeforeTheFaultThatItsEndPermits) {
  const RunLog::Decision taken{
      {sim::milliseconds(1), "B takes slot 7.", {}, 1},
      {.effect = protocol::Effect::take_slot, .trigger = protocol::Trigger::setslot, .node = "B"}};
  const Finding finding = tell({.commands = {send(0, "4", "B", "CLUSTER SETSLOT 7 NODE B")},
                                .decisions = {taken},
                                .faults = {make_fault(1, "A crashes")}},
                               handmade::make_outage_run());
  const std::vector<std::string> lines = list_lines(finding);
  EXPECT_LT(find_index(lines, "Step 4: B takes slot 7.").value(), find_index(lines, "A crashes."));
}

}  // namespace slotlab::story_test
