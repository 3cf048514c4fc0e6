// Tests that a comparison with a recording detects differences and reports their locations.
#include <algorithm>

#include <gtest/gtest.h>

#include "models/protocol/key_slot.h"
#include "tests/tools/servers/compare/small_transcript.h"
#include "tools/servers/compare/compare.h"
#include "tools/servers/compare/json.h"
#include "tools/servers/compare/runner.h"

namespace slotlab::compare {
namespace compare_test {

// The recording is the old side.
Comparison check_text(const std::string& text, const std::string& dialect = {}) {
  return compare_sides({.old_side = {.recordings = {parse_transcript(text, "small.json")}},
                        .new_side = {.dialect = dialect}});
}

// Returns the only difference, or an empty one after a test failure.
Change find_difference(const std::string& text, const std::string& dialect = {}) {
  const Comparison result = check_text(text, dialect);
  EXPECT_EQ(result.status, AnalysisStatus::failed);
  EXPECT_EQ(result.changes.size(), 1u);
  return result.changes.empty() ? Change{} : result.changes.front();
}

TEST(Recording, PassesMatchingTranscript) {
  const Comparison result = check_text(small_transcript());
  EXPECT_EQ(result.status, AnalysisStatus::passed);
  EXPECT_EQ(result.replies_and_views, 5u);  // two replies, one view, two final views
}

TEST(Recording, RunsInTheDialectOfEachServer) {
  const std::string server = "\"redis 7.0.15\"";
  std::string text = edit_small_transcript(server, "[\"redis 7.0.15\", \"redis 3.0.7\"]");
  EXPECT_EQ(check_text(text).count_runs(), 2u);
  const std::string command = "\"SETSLOT\", \"100\", \"IMPORTING\", \"@A\"]";
  text.replace(text.find(command), command.size(), "\"SETSLOT\", \"100\", \"IMPORTING\", \"x\"]");
  EXPECT_EQ(find_difference(text).runs, 2u);
  EXPECT_THROW(check_text(edit_small_transcript(server, "[]")), InputError);
  EXPECT_THROW(check_text(edit_small_transcript(server, "\"redis x\"")), InputError);
}

TEST(Recording, DetectsReplyMismatch) {
  Change change = find_difference(edit_small_transcript("\"value\": \"OK\"", "\"value\": \"KO\""));
  EXPECT_TRUE(change.details.events[1].ends_with("(line 12)"));
  EXPECT_EQ(change.example.mismatch.old_value, R"({"type": "status", "value": "KO"})");
  EXPECT_EQ(change.example.mismatch.new_value, R"({"type": "status", "value": "OK"})");
}

TEST(Recording, DetectsTypeOfReply) {
  EXPECT_EQ(find_difference(edit_small_transcript("\"status\"", "\"bulk\"")).example.mismatch.event,
            1u);
}

TEST(Recording, ReportsViewMismatchPerField) {
  const Mismatch mismatch =
      find_difference(edit_small_transcript("\"currentEpoch\": 2", "\"currentEpoch\": 3"))
          .example.mismatch;
  EXPECT_EQ(mismatch.event, 3u);
  EXPECT_EQ(mismatch.node, "B");
  EXPECT_EQ(mismatch.field.name, "current epoch");
  EXPECT_EQ(mismatch.old_value, "3");
  EXPECT_EQ(mismatch.new_value, "2");
}

TEST(Recording, DetectsMissingAndExtraFields) {
  const std::string missing = edit_small_transcript("\"failed\": {}, ", "");
  EXPECT_EQ(find_difference(missing).example.mismatch.old_value, "none");
  const std::string extra = edit_small_transcript("\"keys\"", "\"unassigned\": \"7\", \"keys\"");
  EXPECT_EQ(find_difference(extra).example.mismatch.new_value, "none");
}

TEST(Recording, DetectsStoredKeys) {
  const std::string text = edit_small_transcript(
      "{\"wait\": \"converged\"}", R"({"stored": "A", "keys": ["k"], "found": ["k"]})");
  EXPECT_EQ(find_difference(text).example.mismatch.field.name, "keys stored");
}

TEST(Recording, DetectsFinalViewMismatch) {
  std::string text = small_transcript();
  text.replace(text.rfind("{\"100\": \"A\"}"), 12, "{}");
  const Mismatch mismatch = find_difference(text).example.mismatch;
  EXPECT_EQ(mismatch.event, 6u);  // four steps, a wait for convergence, the final views
  EXPECT_EQ(mismatch.node, "B");
  EXPECT_EQ(mismatch.field.name, "state of slots: importing from");
}

TEST(Recording, DetectsWaitTimeout) {
  const std::string text = edit_small_transcript("{\"wait\": \"converged\"}",
                                                 "{\"wait\": \"A is down\", \"timeout_s\": 5}");
  const Mismatch mismatch = find_difference(text).example.mismatch;
  EXPECT_EQ(mismatch.event, 4u);
  EXPECT_EQ(mismatch.field.name, "wait");
  EXPECT_EQ(mismatch.new_value, "times out");
}

TEST(Recording, UsesRequestedDialect) {
  const std::string text =
      edit_small_transcript("[\"CLUSTER\", \"SETSLOT\", \"100\", \"IMPORTING\", \"@A\"]",
                            "[\"CLUSTER\", \"ADDSLOTSRANGE\", \"0\"]");
  EXPECT_EQ(find_difference(text, "redis-3.0").example.mismatch.new_value,
            R"({"type": "error", "value": "ERR Wrong CLUSTER subcommand or number of arguments"})");
}

TEST(Recording, ReportsUnimplementedCommands) {
  const std::string known_to_the_server = edit_small_transcript(
      "[\"CLUSTER\", \"MYID\"], \"reply\": {\"type\": \"bulk\", \"value\": \"@A\"}",
      "[\"FROBNICATE\", \"k\"], \"reply\": {\"type\": \"status\", \"value\": \"OK\"}");
  const Comparison result = check_text(known_to_the_server);
  EXPECT_EQ(result.status, AnalysisStatus::inconclusive);
  EXPECT_EQ(result.incomplete_runs.at("redis-7.0.15/small.json").reason,
            "the model does not implement FROBNICATE");
  // An earlier difference is still reported.
  std::string both = known_to_the_server;
  both.replace(both.find("\"OK\""), 4, "\"KO\"");
  EXPECT_EQ(check_text(both).status, AnalysisStatus::failed);
  // If the server also rejects the command as unknown, the replies are compared as usual.
  const std::string unknown_to_the_server = edit_small_transcript(
      "[\"CLUSTER\", \"MYID\"], \"reply\": {\"type\": \"bulk\", \"value\": \"@A\"}",
      "[\"FROBNICATE\"], \"reply\": {\"type\": \"error\", \"value\": \"ERR unknown command\"}");
  EXPECT_TRUE(check_text(unknown_to_the_server).incomplete_runs.empty());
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
