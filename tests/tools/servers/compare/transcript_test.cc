// Tests that the transcript parser accepts valid input and reports errors with source locations.
#include "tools/servers/compare/transcript.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "tests/tools/servers/compare/small_transcript.h"

namespace slotlab::compare {
namespace transcript_test {

std::string get_parse_error(const std::string& text) {
  try {
    parse_transcript(text, "t.json");
  } catch (const InputError& error) {
    return error.what();
  }
  return "no error";
}

std::string get_edit_error(std::string_view from, std::string_view to) {
  return get_parse_error(edit_small_transcript(from, to));
}

TEST(TranscriptParser, ParsesAllSections) {
  const Transcript t = parse_transcript(small_transcript(), "t.json");
  EXPECT_EQ(t.name, "small");
  EXPECT_EQ(t.servers, std::vector<std::string>{"redis 7.0.15"});
  EXPECT_FALSE(t.cluster.servers.has_aof());
  EXPECT_EQ(t.watched_slots, std::vector<protocol::Slot>{100});
  ASSERT_EQ(t.cluster.nodes.size(), 2u);
  EXPECT_EQ(t.cluster.nodes[1].epoch->value, 2u);
  EXPECT_EQ(t.cluster.nodes[1].slots[0].value, (protocol::SlotRange{8192, 16383}));
  ASSERT_EQ(t.steps.size(), 4u);
  const auto& command = *t.steps[0].get_if<scenario::SendAction>();
  EXPECT_EQ(command.node(), "B");
  EXPECT_EQ(command.command.args.back(), oper::id_arg("A"));
  EXPECT_EQ(t.steps[0].result["value"], "OK");
  EXPECT_EQ(t.steps[0].line, 12u);
  EXPECT_EQ(t.steps[2].get_if<scenario::InspectAction>()->nodes, std::vector<std::string>{"B"});
  EXPECT_EQ(t.steps[3].get_if<scenario::AwaitAction>()->within, sim::seconds(40));
  EXPECT_EQ(t.final_views["A"]["configEpoch"], 1);
}

TEST(TranscriptParser, TranslatesThePlaceholdersOfCommands) {
  const auto translate = [](const std::string& arg) {
    const Transcript t = parse_transcript(edit_small_transcript("\"@A\"", "\"" + arg + "\""), "t");
    return t.steps[0].get_if<scenario::SendAction>()->command.args.back();
  };
  EXPECT_EQ(translate("%B"), oper::CommandArg("<B.host>:<B.port>"));
  EXPECT_EQ(translate("%B.ip"), oper::CommandArg("<B.host>"));
  EXPECT_EQ(translate("%B.port"), oper::CommandArg("<B.port>"));
  for (const char* arg : {"@C", "@", "%", "A", "@A.old", "%A.x", "x@A", "", ".A"})
    EXPECT_EQ(translate(arg), oper::CommandArg(arg));
}

TEST(TranscriptParser, ParsesWaitConditions) {
  using Kind = scenario::NodeCondition::Kind;
  const auto wait = [](const std::string& text) {
    const Transcript t = parse_transcript(
        edit_small_transcript("\"wait\": \"converged\"", "\"wait\": \"" + text + "\""), "t");
    return t.steps[3].get_if<scenario::AwaitAction>()->condition;
  };
  EXPECT_EQ(wait("converged").kind, Kind::converged);
  EXPECT_EQ(wait("A is master").kind, Kind::is_master);
  EXPECT_EQ(wait("A is ok").kind, Kind::is_ok);
  EXPECT_EQ(wait("A is down").kind, Kind::is_down);
  EXPECT_EQ(wait("A in sync").kind, Kind::in_sync);
  EXPECT_EQ(wait("A is replica of B").other, "B");
  EXPECT_EQ(wait("A sees B fail").kind, Kind::sees_fail);
  EXPECT_EQ(wait("A sees B ok").kind, Kind::sees_ok);
  EXPECT_EQ(wait("A sees 16383 at B").slot, 16383);
}

TEST(TranscriptParser, RejectsMalformedDocuments) {
  EXPECT_EQ(get_parse_error("{\n  \"name\": \"a\",\n  oops\n}").substr(0, 19),
            "t.json:3:3: a key m");
  EXPECT_EQ(get_parse_error("").substr(0, 35), "t.json: a transcript: expected a ma");
  EXPECT_EQ(get_parse_error("{\n\"name\": \"a\",\n\"name\": \"b\"}"),
            "t.json:3:1: duplicate key 'name'; first defined on line 2");
  EXPECT_EQ(get_parse_error("{\"name\": " + std::string(100, '[') + std::string(100, ']') + "}"),
            "t.json:1:25: nested more than 16 deep");
  EXPECT_EQ(get_parse_error("[]"),
            "t.json:1:1: a transcript: expected a map with keys such as 'name', found a list of 0");
}

TEST(TranscriptParser, RejectsUnknownKeysWithLocation) {
  EXPECT_EQ(get_edit_error("\"watch\"", "\"wach\"").substr(0, 43),
            "t.json:6:3: a transcript: unknown key 'wach");
  EXPECT_EQ(get_edit_error("\"epoch\": 1}", "\"epoch\": 1, \"port\": 2}").substr(0, 40),
            "t.json:8:118: a node: unknown key 'port'");
  EXPECT_EQ(get_edit_error("\"cmd\": [\"CLUSTER\", \"MYID\"]", "\"cmd\": [\"PING\"], \"x\": 1")
                .substr(0, 36),
            "t.json:13:34: a step: unknown key 'x");
  EXPECT_EQ(get_edit_error("\"failed\": {}", "\"broken\": {}").substr(0, 39),
            "t.json:15:173: 'B': unknown key 'broken");
}

TEST(TranscriptParser, RejectsInvalidNodes) {
  EXPECT_EQ(get_edit_error("\"name\": \"A\"", "\"name\": \"a\""),
            "t.json:8:14: 'name': expected a capital letter and optional digits, such as A or B1, "
            "found 'a'");
  EXPECT_EQ(get_edit_error("\"name\": \"B\"", "\"name\": \"A\""),
            "t.json:9:14: two nodes are named A");
  EXPECT_EQ(get_edit_error("aaaa\"", "aaax\"").substr(0, 61),
            "t.json:8:25: 'id': expected 40 lower-case hexadecimal digits,");
  EXPECT_EQ(get_edit_error("\"slots\": \"8192-16383\"", "\"slots\": \"8191-16383\""),
            "t.json:9:96: slot 8191 is already assigned to 'A'");
  EXPECT_EQ(
      get_edit_error("\"slots\": \"0-8191\"", "\"slots\": \"0-16384\""),
      "t.json:8:96: 'slots': expected slots from 0 to 16383, such as '0-99,101', found '0-16384'");
  const std::string_view master = "\"role\": \"master\", \"slots\": \"0-8191\", \"epoch\": 1";
  EXPECT_EQ(get_edit_error(master, "\"role\": \"replica\", \"of\": \"C\""),
            "t.json:8:94: unknown node 'C'; expected 'A' or 'B'");
  std::string text = edit_small_transcript(master, "\"role\": \"replica\", \"of\": \"B\"");
  text.replace(text.find("\"epoch\": 2}"), 11, "\"alone\": true}");
  EXPECT_EQ(get_parse_error(text),
            "t.json:8:94: a node that has not joined cannot be or have a replica");
  for (const char* epoch : {"-1", "1.5", "\"1\""}) {
    EXPECT_EQ(get_edit_error("\"epoch\": 1}", fmt::format("\"epoch\": {}}}", epoch)).substr(0, 48),
              "t.json:8:115: 'epoch': expected an integer from ");
  }
}

TEST(TranscriptParser, RejectsInvalidSteps) {
  const std::string_view wait = "{\"wait\": \"converged\"}";
  EXPECT_EQ(get_edit_error("\"at\": \"B\"", "\"at\": \"C\""), "t.json:12:12: unknown node 'C'");
  EXPECT_EQ(get_edit_error(wait, "{\"kill\": \"C\"}"), "t.json:16:14: unknown node 'C'");
  EXPECT_EQ(get_edit_error(wait, "{\"restart\": \"A\"}"), "t.json:16:5: A is not down");
  EXPECT_EQ(get_edit_error(wait, "{\"kill\": \"A\"}, {\"pause\": \"A\"}"),
            "t.json:16:20: A is down");
  EXPECT_EQ(get_edit_error(wait, "{\"sleep\": 3}"),
            "t.json:16:6: a step: unknown key 'sleep'; expected 'cmd', 'wait', 'look', 'kill', "
            "'restart', 'pause' or 'resume'");
  EXPECT_EQ(
      get_edit_error(wait, "{\"unanswered\": \"w1\"}"),
      "t.json:16:20: 'unanswered': expected the 'later' name of an earlier command, found 'w1'");
  std::string faults = "{\"kill\": \"A\"}";
  for (int i = 0; i < 127; ++i) faults += ", {\"restart\": \"A\"}, {\"kill\": \"A\"}";
  EXPECT_EQ(get_edit_error(wait, faults).substr(0, 10), "t.json:16:");
  EXPECT_TRUE(get_edit_error(wait, faults).ends_with("more than 254 faults"));
  EXPECT_EQ(
      get_edit_error("\"wait\": \"converged\"", "\"wait\": \"A sees 16384 at B\"").substr(0, 35),
      "t.json:16:14: 'wait': expected 'con");
  EXPECT_EQ(get_edit_error("\"look\": [\"B\"]", "\"look\": [\"A\", \"B\"]"),
            "t.json:14:33: 'saw': key 'A' is missing");
  EXPECT_EQ(get_edit_error(", \"reply\": {\"type\": \"bulk\", \"value\": \"@A\"}", ""),
            "t.json:13:5: a step: key 'reply' is missing");
  EXPECT_EQ(get_edit_error("\"type\": \"bulk\"", "\"type\": \"map\"").substr(0, 40),
            "t.json:13:63: 'type': expected 'status',");
  EXPECT_EQ(get_edit_error("\"value\": \"@A\"", "\"value\": 7"),
            "t.json:13:80: 'value': expected a quoted string, found '7'");
}

TEST(TranscriptParser, RejectsUnknownSettingsAndMissingViews) {
  EXPECT_EQ(
      get_edit_error("\"watch\"", "\"config\": {\"maxmemory\": \"1\"},\n  \"watch\"").substr(0, 46),
      "t.json:6:14: 'config': unknown key 'maxmemory'");
  EXPECT_EQ(get_edit_error("\"watch\": [100]", "\"watch\": [16384]"),
            "t.json:6:13: a slot: expected an integer from 0 to 16383, found '16384'");
  std::string text = small_transcript();
  const std::size_t last = text.rfind("    \"B\": {\"role\"");
  text.erase(last, text.find('\n', last) - last);
  text.erase(text.rfind(','), 1);
  EXPECT_EQ(get_parse_error(text), "t.json:18:12: 'final': key 'B' is missing");
}

// Replies may contain control characters, which scenarios reject.
TEST(TranscriptParser, PreservesControlCharactersInReplies) {
  const Transcript t = parse_transcript(
      edit_small_transcript("\"value\": \"OK\"", "\"value\": \"a\\r\\n\\u0001\\\"b\""), "t");
  EXPECT_EQ(t.steps[0].result["value"], "a\r\n\x01\"b");
}

// Two nodes that have not met may both claim the same slot.
TEST(TranscriptParser, GivesIsolatedNodesSeparateViews) {
  std::string text = edit_small_transcript("\"epoch\": 1}", "\"epoch\": 1, \"alone\": true}");
  text.replace(text.find("8192-16383"), 10, "8000-16383");
  const scenario::Scenario cluster = parse_transcript(text, "t").cluster;
  ASSERT_EQ(cluster.views.size(), 2u);
  EXPECT_EQ(cluster.views[0].node.value, "A");
  EXPECT_EQ(cluster.views[0].unknown, std::vector<std::string>{"B"});
  EXPECT_EQ(cluster.views[0].current_epoch, 1u);
  EXPECT_EQ(cluster.views[0].owners[0].node, "A");
  EXPECT_EQ(cluster.views[1].unknown, std::vector<std::string>{"A"});
  EXPECT_EQ(cluster.views[1].current_epoch, 2u);
}

TEST(TranscriptParser, DerivesDialectFromServerVersion) {
  EXPECT_EQ(make_dialect_name("redis 7.0.15"), "redis-7.0.15");
  EXPECT_EQ(make_dialect_name("redis 3.0.7"), "redis-3.0.7");
  EXPECT_EQ(make_dialect_name("valkey 8.0.1"), "valkey-8.0.1");
}

TEST(TranscriptParser, RejectsUnreadableFile) {
  EXPECT_THROW(load_transcript("no/such/file.json"), InputError);
}

}  // namespace transcript_test
}  // namespace slotlab::compare
