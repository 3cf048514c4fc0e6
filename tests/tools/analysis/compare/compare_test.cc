// Tests that the conformance check detects differences and reports their locations.
#include <algorithm>

#include <gtest/gtest.h>

#include "models/protocol/key_slot.h"
#include "tests/tools/analysis/compare/small_transcript.h"
#include "tools/analysis/compare/conform.h"
#include "tools/analysis/compare/json.h"
#include "tools/analysis/compare/view_json.h"

namespace slotlab::compare {
namespace compare_test {

Outcome check_text(const std::string& text) {
  return check_transcript(parse_transcript(text, "small.json"), ConformOptions{});
}

TEST(Conform, PassesMatchingTranscript) {
  const Outcome outcome = check_text(small_transcript());
  EXPECT_EQ(outcome.verdict, Verdict::passed);
  EXPECT_EQ(outcome.dialect, "redis-7.0");
  EXPECT_EQ(outcome.compared, 5u);  // two replies, one view, two final views
}

TEST(Conform, DetectsReplyMismatch) {
  const Outcome outcome =
      check_text(edit_small_transcript("\"value\": \"OK\"", "\"value\": \"KO\""));
  EXPECT_EQ(outcome.verdict, Verdict::differs);
  ASSERT_EQ(outcome.differences.size(), 1u);
  EXPECT_EQ(outcome.differences[0].line, 12u);
  EXPECT_EQ(outcome.differences[0].expected["value"], "KO");
  EXPECT_EQ(outcome.differences[0].got["value"], "OK");
}

TEST(Conform, ReportsViewMismatchPerField) {
  const Outcome outcome =
      check_text(edit_small_transcript("\"currentEpoch\": 2", "\"currentEpoch\": 3"));
  ASSERT_EQ(outcome.differences.size(), 1u);
  EXPECT_EQ(outcome.differences[0].step, 3u);
  EXPECT_EQ(outcome.differences[0].where, "B.currentEpoch");
  EXPECT_EQ(outcome.differences[0].expected, 3);
  EXPECT_EQ(outcome.differences[0].got, 2);
}

TEST(Conform, DetectsMissingAndExtraFields) {
  const Outcome missing = check_text(edit_small_transcript("\"state\": \"ok\", ", ""));
  ASSERT_EQ(missing.differences.size(), 1u);
  EXPECT_TRUE(missing.differences[0].expected.is_null());
  const Outcome extra =
      check_text(edit_small_transcript("\"keys\"", "\"unassigned\": \"7\", \"keys\""));
  ASSERT_EQ(extra.differences.size(), 1u);
  EXPECT_TRUE(extra.differences[0].got.is_null());
}

TEST(Conform, DetectsFinalViewMismatch) {
  std::string text = small_transcript();
  text.replace(text.rfind("{\"100\": \"A\"}"), 12, "{}");
  const Outcome outcome = check_text(text);
  ASSERT_EQ(outcome.differences.size(), 1u);
  EXPECT_EQ(outcome.differences[0].step, 0u);
  EXPECT_EQ(outcome.differences[0].where, "B.importing");
}

TEST(Conform, DetectsWaitTimeout) {
  const Outcome outcome = check_text(edit_small_transcript(
      "{\"wait\": \"converged\"}", "{\"wait\": \"A is down\", \"timeout_s\": 5}"));
  ASSERT_EQ(outcome.differences.size(), 1u);
  EXPECT_EQ(outcome.differences[0].step, 4u);
  EXPECT_EQ(outcome.differences[0].where, "wait");
  EXPECT_EQ(outcome.differences[0].got, "timed out after 5 s of virtual time");
}

TEST(Conform, UsesRequestedDialect) {
  ConformOptions options;
  options.dialect = "redis-3.0";
  const Transcript transcript = parse_transcript(
      edit_small_transcript("[\"CLUSTER\", \"SETSLOT\", \"100\", \"IMPORTING\", \"@A\"]",
                            "[\"CLUSTER\", \"ADDSLOTSRANGE\", \"0\"]"),
      "small.json");
  const Outcome outcome = check_transcript(transcript, options);
  ASSERT_FALSE(outcome.differences.empty());
  EXPECT_EQ(outcome.differences[0].got["value"],
            "ERR Wrong CLUSTER subcommand or number of arguments");
  options.dialect = "redis-9.9";
  EXPECT_THROW(check_transcript(transcript, options), InputError);
}

TEST(Conform, ReportsUnimplementedCommands) {
  const std::string known_to_the_server = edit_small_transcript(
      "[\"CLUSTER\", \"MYID\"], \"reply\": {\"type\": \"bulk\", \"value\": \"@A\"}",
      "[\"FROBNICATE\", \"k\"], \"reply\": {\"type\": \"status\", \"value\": \"OK\"}");
  const Outcome outcome = check_text(known_to_the_server);
  EXPECT_EQ(outcome.verdict, Verdict::not_run);
  EXPECT_EQ(outcome.unknown_commands, std::vector<std::string>{"FROBNICATE"});
  EXPECT_EQ(ConformReport{{outcome}}.status(), Status::inconclusive);
  // An earlier difference is still reported.
  std::string both = known_to_the_server;
  both.replace(both.find("\"OK\""), 4, "\"KO\"");
  EXPECT_EQ(check_text(both).verdict, Verdict::differs);
  // If the server also rejects the command as unknown, the replies are compared as usual.
  const std::string unknown_to_the_server = edit_small_transcript(
      "[\"CLUSTER\", \"MYID\"], \"reply\": {\"type\": \"bulk\", \"value\": \"@A\"}",
      "[\"FROBNICATE\"], \"reply\": {\"type\": \"error\", \"value\": \"ERR unknown command\"}");
  EXPECT_NE(check_text(unknown_to_the_server).verdict, Verdict::not_run);
}

TEST(ReferencedSlots, IncludeWatchedSlotsArgumentsAndKeys) {
  const protocol::SlotRange watched{100, 100};
  const Transcript transcript =
      parse_transcript(edit_small_transcript("[\"CLUSTER\", \"MYID\"]", "[\"GET\", \"foo\"]"), "t");
  const protocol::Slot get = protocol::key_slot("GET"), foo = protocol::key_slot("foo");
  EXPECT_EQ(find_referenced_slots(transcript),
            (std::vector<protocol::SlotRange>{watched, watched, {get, get}, {foo, foo}}));
}

TEST(ViewJson, ReportsNodesWithoutAView) {
  EXPECT_EQ(make_view_json({.status = sim::Status::paused}, {}).dump(), R"({"paused":true})");
  EXPECT_EQ(make_view_json({.status = sim::Status::down}, {}).dump(), R"({"down":true})");
  EXPECT_EQ(make_view_json({.error = "timeout"}, {}).dump(), R"({"unreachable":"timeout"})");
}

TEST(ReduceReply, AppliesRecordMode) {
  const auto bulk = [](const char* text) { return protocol::Reply::bulk(text); };
  const Json reply = reply_to_json(protocol::Reply::array({bulk("b"), bulk("a")}));
  EXPECT_EQ(reduce_reply(reply, RecordMode::all), reply);
  EXPECT_EQ(reduce_reply(reply, RecordMode::length).dump(), R"({"type":"array","length":2})");
  EXPECT_EQ(reduce_reply(reply, RecordMode::type).dump(), R"({"type":"array"})");
  EXPECT_EQ(reduce_reply(reply, RecordMode::sorted),
            reply_to_json(protocol::Reply::array({bulk("a"), bulk("b")})));
  const Json error = reply_to_json(protocol::Reply::error("ERR no"));
  EXPECT_EQ(reduce_reply(error, RecordMode::sorted), error);
  EXPECT_EQ(reduce_reply(error, RecordMode::length), error);
  const Json length = reduce_reply(reply, RecordMode::length);
  EXPECT_EQ(reduce_reply(length, RecordMode::length), length);
}

}  // namespace compare_test
}  // namespace slotlab::compare
