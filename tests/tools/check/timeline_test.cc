// Tests for timeline formatting.
#include "tools/check/counterexample/timeline.h"

#include <gtest/gtest.h>

#include "models/protocol/command.h"

namespace slotlab {
namespace timeline_test {

using Facts = std::vector<sim::Fact>;

sim::Fact with_actor(std::string actor, sim::Fact fact) {
  fact.actor = std::move(actor);
  return fact;
}

TimelineEvent make_event(std::string text, Facts gained = {}, Facts lost = {}) {
  TimelineEvent event;
  event.label.description = std::move(text);
  event.gained = std::move(gained);
  event.lost = std::move(lost);
  return event;
}

sim::Fact next_step(const std::string& step) {
  return {.actor = "operator",
          .subject = "progress",
          .value = step,
          .text = "step " + step + " next",
          .routine = true};
}

TEST(FormatEventChanges, ReportsUpdatedFactOnce) {
  EXPECT_EQ(format_event_changes(
                make_event("x", {with_actor("A", sim::make_labelled_fact("owner of 7", "B"))},
                           {with_actor("A", sim::make_labelled_fact("owner of 7", "A"))})),
            std::vector<std::string>{"A: owner of 7: B"});
}

TEST(FormatEventChanges, ReportsOnlyStatusOfCrashedActor) {
  const sim::Fact down{.actor = "A", .subject = "status", .value = "down", .text = "down"};
  EXPECT_EQ(format_event_changes(
                make_event("A crashes",
                           {down, with_actor("A", sim::make_phrase_fact("current epoch", "0")),
                            with_actor("B", sim::make_flag_fact("alone"))},
                           {with_actor("A", sim::make_phrase_fact("current epoch", "3"))})),
            (std::vector<std::string>{"A: down", "B: alone"}));
}

TEST(FormatEventChanges, OmitsRoutineProgress) {
  const sim::Fact done{.actor = "operator", .subject = "progress", .value = "done", .text = "done"};
  EXPECT_EQ(format_event_changes(make_event("x", {done}, {next_step("6")})),
            std::vector<std::string>{"operator: done"});
  EXPECT_TRUE(format_event_changes(make_event("x", {next_step("6")}, {next_step("5")})).empty());
}

TEST(FormatEventChanges, ReportsRemovedFact) {
  EXPECT_EQ(format_event_changes(make_event(
                "x", {}, {with_actor("A", sim::make_phrase_fact("migrating 7", "to B"))})),
            std::vector<std::string>{"A: no longer true: migrating 7 to B"});
}

TEST(FormatTimeline, AlignsChangesInOneColumn) {
  Timeline timeline;
  timeline.events = {
      make_event("", {with_actor("B", sim::make_phrase_fact("importing 7", "from A"))}),
      make_event("A crashes", {with_actor("A", sim::make_flag_fact("down"))})};
  timeline.events[0].label = {.from = "operator", .to = "B", .description = "IMPORTING"};
  EXPECT_EQ(format_timeline(timeline),
            "  1  operator -> B  IMPORTING   B: importing 7 from A\n"
            "  2  A crashes                  A: down\n");
}

TEST(FormatTimeline, NamesActingClient) {
  Timeline timeline;
  timeline.events = {make_event("")};
  timeline.events[0].label = {
      .from = "clients", .instance = "c", .to = "B", .description = "GET foo"};
  EXPECT_EQ(format_timeline(timeline), "  1  clients c -> B  GET foo\n");
}

TEST(FormatTimeline, PrintsOneChangePerLine) {
  Timeline timeline;
  timeline.events = {
      make_event("A crashes", {sim::make_flag_fact("a: 1"), sim::make_flag_fact("b: 2")})};
  EXPECT_EQ(format_timeline(timeline),
            "  1  A crashes   a: 1\n"
            "                 b: 2\n");
}

TEST(FormatTimeline, PrintsChangesBelowLongLabel) {
  Timeline timeline;
  const std::string label(80, 'x');
  timeline.events = {make_event("A crashes", {sim::make_flag_fact("a: 1")}),
                     make_event(label, {sim::make_flag_fact("b: 2")})};
  EXPECT_EQ(format_timeline(timeline),
            "  1  A crashes   a: 1\n"
            "  2  " +
                label +
                "\n"
                "                 b: 2\n");
}

TEST(FormatTimeline, ShowsCycleStart) {
  Timeline timeline;
  timeline.events = {make_event("one"), make_event("two", {sim::make_flag_fact("a: 1")})};
  timeline.cycle_start = 1;
  EXPECT_EQ(format_timeline(timeline),
            "  1  one\n     cycle (repeats forever):\n  2  two   a: 1\n");
  timeline.events.back().gained.clear();
  EXPECT_EQ(format_timeline(timeline), "  1  one\n     this state then persists forever\n");
}

TEST(FormatTimeline, PrintsErrorRepliesAndNotes) {
  Timeline timeline;
  timeline.events = {make_event("one"), make_event("two"), make_event("three")};
  const auto make_reply = [](const protocol::Reply& reply, const char* text) {
    const auto message = std::make_shared<protocol::ReplyMessage>();
    message->reply = reply;
    return sim::World::Event::Reply{sim::kNoActor, message, "operator", text};
  };
  timeline.events[0].replies = {make_reply(protocol::Reply::ok(), "+OK")};
  timeline.events[1].replies = {make_reply(protocol::Reply::error("ERR no"), "-ERR no")};
  timeline.events[2].notes = {{.actor = "A", .text = "stale epoch"}};
  EXPECT_EQ(format_timeline(timeline),
            "  1  one\n"
            "  2  two     reply to operator: -ERR no\n"
            "  3  three   (A: stale epoch)\n");
}

}  // namespace timeline_test
}  // namespace slotlab
