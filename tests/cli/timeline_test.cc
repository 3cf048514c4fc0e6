// Tests for timeline formatting.
#include "models/analysis/check/timeline.h"

#include <gtest/gtest.h>

namespace slotlab::cli {
namespace {

using Facts = std::vector<sim::Fact>;

sim::Fact of(std::string who, sim::Fact fact) {
  fact.who = std::move(who);
  return fact;
}

TimelineEvent event(std::string text, Facts gained = {}, Facts lost = {}) {
  return {.sentence = {.what = std::move(text)},
          .gained = std::move(gained),
          .lost = std::move(lost),
          .notes = {},
          .replies = {},
          .at = {}};
}

sim::Fact next_step(const std::string& step) {
  return {.who = "operator",
          .subject = "progress",
          .value = step,
          .text = "step " + step + " next",
          .routine = true};
}

TEST(FormatEventChanges, ReportsUpdatedFactOnce) {
  EXPECT_EQ(change_lines(event("x", {of("A", sim::labelled("owner of 7", "B"))},
                               {of("A", sim::labelled("owner of 7", "A"))})),
            std::vector<std::string>{"A: owner of 7: B"});
}

TEST(FormatEventChanges, ReportsOnlyStatusOfCrashedActor) {
  const sim::Fact down{.who = "A", .subject = "status", .value = "down", .text = "down"};
  EXPECT_EQ(change_lines(event(
                "A crashes",
                {down, of("A", sim::phrase("current epoch", "0")), of("B", sim::plain("alone"))},
                {of("A", sim::phrase("current epoch", "3"))})),
            (std::vector<std::string>{"A: down", "B: alone"}));
}

TEST(FormatEventChanges, OmitsRoutineProgress) {
  const sim::Fact done{.who = "operator", .subject = "progress", .value = "done", .text = "done"};
  EXPECT_EQ(change_lines(event("x", {done}, {next_step("6")})),
            std::vector<std::string>{"operator: done"});
  EXPECT_TRUE(change_lines(event("x", {next_step("6")}, {next_step("5")})).empty());
}

TEST(FormatEventChanges, ReportsRemovedFact) {
  EXPECT_EQ(change_lines(event("x", {}, {of("A", sim::phrase("migrating 7", "to B"))})),
            std::vector<std::string>{"A: no longer migrating 7 to B"});
}

TEST(FormatTimeline, AlignsChangesInOneColumn) {
  Timeline timeline;
  timeline.events = {event("", {of("B", sim::phrase("importing 7", "from A"))}),
                     event("A crashes", {of("A", sim::plain("down"))})};
  timeline.events[0].sentence = {.from = "operator", .to = "B", .what = "IMPORTING"};
  EXPECT_EQ(timeline_text(timeline),
            "  1  operator -> B  IMPORTING   B: importing 7 from A\n"
            "  2  A crashes                  A: down\n");
}

TEST(FormatTimeline, NamesActingClient) {
  Timeline timeline;
  timeline.events = {event("")};
  timeline.events[0].sentence = {.from = "clients", .part = "c", .to = "B", .what = "GET foo"};
  EXPECT_EQ(timeline_text(timeline), "  1  clients c -> B  GET foo\n");
}

TEST(FormatTimeline, PrintsOneChangePerLine) {
  Timeline timeline;
  timeline.events = {event("A crashes", {sim::plain("a: 1"), sim::plain("b: 2")})};
  EXPECT_EQ(timeline_text(timeline),
            "  1  A crashes   a: 1\n"
            "                 b: 2\n");
}

TEST(FormatTimeline, PrintsChangesBelowLongLabel) {
  Timeline timeline;
  const std::string sentence(80, 'x');
  timeline.events = {event("A crashes", {sim::plain("a: 1")}),
                     event(sentence, {sim::plain("b: 2")})};
  EXPECT_EQ(timeline_text(timeline),
            "  1  A crashes   a: 1\n"
            "  2  " +
                sentence +
                "\n"
                "                 b: 2\n");
}

TEST(FormatTimeline, ShowsCycleStart) {
  Timeline timeline;
  timeline.events = {event("one"), event("two", {sim::plain("a: 1")})};
  timeline.cycle_start = 1;
  EXPECT_EQ(timeline_text(timeline), "  1  one\n     cycle (repeats forever):\n  2  two   a: 1\n");
  timeline.events.back().gained.clear();
  EXPECT_EQ(timeline_text(timeline),
            "  1  one\n     this state then persists forever\n");
}

TEST(FormatTimeline, PrintsErrorRepliesAndNotes) {
  Timeline timeline;
  timeline.events = {event("one"), event("two"), event("three")};
  timeline.events[0].replies = {{"operator", "+OK"}};
  timeline.events[1].replies = {{"operator", "-ERR no"}};
  timeline.events[2].notes = {"stale_config_epoch"};
  EXPECT_EQ(timeline_text(timeline),
            "  1  one\n"
            "  2  two     reply to operator: -ERR no\n"
            "  3  three   (stale_config_epoch)\n");
}

}  // namespace
}  // namespace slotlab::cli
