// Tests the trace format: round trips, error locations, robustness against arbitrary input, and the
// example in docs/reference/formats.md.
#include "sim/trace/trace.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>
#include <fstream>
#include <ostream>
#include <sstream>
#include <stdexcept>
#include <string>

#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/trace/event_text.h"
#include "sim/trace/fingerprint.h"

namespace slotlab::sim {

// Prints a trace in RapidCheck failure messages.
void showValue(const Trace& trace, std::ostream& out) { out << format_trace(trace); }

namespace trace_test {

Trace small_trace() {
  Trace trace;
  trace.scenario_path = "scenarios/wrong-order.yaml";
  trace.driver = "exhaustive";
  trace.property = "slot-has-owner";
  trace.events = {
      {.id = {EventKind::step, "operator", "B", {"CLUSTER", "SETSLOT", "7", "IMPORTING", "A"}}},
      {.id = {EventKind::deliver, "A", "C", {"PING", "4", "3", "{7}"}}, .label = "a ping"}};
  trace.scenario_text = "title: The manual's wrong order\n";
  return trace;
}

Trace timed_trace() {
  Trace trace = small_trace();
  trace.driver = "timed";
  trace.seed = 42;
  trace.settings = {{"latency-min", "200us"}, {"latency-max", "2ms"}};
  trace.events[0].at = Instant{1204};
  trace.events[1].at = Instant{120'400};
  return trace;
}

TEST(FormatTrace, ReproducesDocumentedExample) {
  std::ifstream file("docs/reference/formats.md");
  std::stringstream document;
  document << file.rdbuf();
  const std::string text = document.str();
  const std::size_t begin = text.find("slotlab-trace 3\n");
  const std::size_t end = text.find("```", begin);
  ASSERT_NE(end, std::string::npos);
  const std::string example = text.substr(begin, end - begin);
  EXPECT_EQ(format_trace(parse_trace(example, "formats.md")), example);
}

TEST(FormatTrace, WritesHeadersEventsAndScenarioInOrder) {
  EXPECT_EQ(format_trace(small_trace()),
            "slotlab-trace 3\n"
            "scenario: scenarios/wrong-order.yaml\n"
            "scenario-hash: " +
                to_hex(xxhash64("title: The manual's wrong order\n")) +
                "\n"
                "driver: exhaustive\n"
                "property: slot-has-owner\n"
                "fingerprint: " +
                to_hex(small_trace().fingerprint()) +
                "\n"
                "\n"
                "  1  step operator -> B: CLUSTER SETSLOT 7 IMPORTING A\n"
                "  2  deliver A -> C: PING 4 3 {7}              # a ping\n"
                "--- scenario\n"
                "title: The manual's wrong order\n");
}

TEST(FormatTrace, WritesSeedSettingsAndTimestamps) {
  const std::string text = format_trace(timed_trace());
  EXPECT_NE(text.find("driver: timed\n"
                      "seed: 42\n"
                      "property: slot-has-owner\n"
                      "clock: virtual\n"
                      "setting latency-min: 200us\n"
                      "setting latency-max: 2ms\n"),
            std::string::npos)
      << text;
  EXPECT_NE(text.find("\n"
                      "  1    +1.204ms  step operator -> B: CLUSTER SETSLOT 7 IMPORTING A\n"
                      "  2  +120.400ms  deliver A -> C: PING"),
            std::string::npos)
      << text;
}

TEST(FormatTrace, WritesCycleMarkerForLasso) {
  Trace trace = small_trace();
  trace.cycle_start = 1;
  EXPECT_NE(format_trace(trace).find("IMPORTING A\n-- cycle starts here --\n  2  deliver A -> C"),
            std::string::npos);
}

TEST(FormatTrace, EscapesSpecialBytes) {
  Trace trace = small_trace();
  trace.events[0].label = "client 1 -> A: GET a\nb\\c\xff";
  EXPECT_NE(format_trace(trace).find("  # client 1 -> A: GET a\\x0ab\\\\c\\xff\n"),
            std::string::npos);
}

TEST(FormatTrace, RejectsInvalidTrace) {
  const auto expect_rejected = [](const std::function<void(Trace&)>& corrupt) {
    Trace trace = timed_trace();
    corrupt(trace);
    EXPECT_THROW(format_trace(trace), std::invalid_argument);
  };
  expect_rejected([](Trace& t) { t.events[1].at.reset(); });
  expect_rejected([](Trace& t) { t.events[1].at = Instant{1}; });
  expect_rejected([](Trace& t) { t.cycle_start = 2; });
  expect_rejected([](Trace& t) { t.settings.push_back({"latency-min", "again"}); });
  expect_rejected([](Trace& t) { t.settings.push_back({"Latency", "2ms"}); });
  expect_rejected([](Trace& t) { t.settings.push_back({"", "2ms"}); });
}

// Generates arbitrary bytes, biased towards characters that are special in lines and escapes.
rc::Gen<std::string> any_line() {
  return rc::gen::container<std::string>(rc::gen::oneOf(
      rc::gen::arbitrary<char>(), rc::gen::inRange(' ', '~'),
      rc::gen::element('\\', '\n', ' ', ':', 'x', '\xc3', '\xa9', '-', '>', '#', '"')));
}

rc::Gen<std::string> any_setting_name() {
  return rc::gen::map(rc::gen::container<std::string>(rc::gen::element('a', 'z', '0', '9', '-')),
                      [](const std::string& tail) { return "s" + tail; });
}

Trace random_trace() {
  Trace trace;
  trace.scenario_path = *any_line();
  trace.driver = *any_line();
  trace.property = *any_line();
  if (*rc::gen::arbitrary<bool>()) trace.seed = *rc::gen::arbitrary<std::uint64_t>();
  for (const auto& [name, value] :
       *rc::gen::container<std::map<std::string, std::string>>(any_setting_name(), any_line())) {
    trace.settings.emplace_back(name, value);
  }
  const bool timed = *rc::gen::arbitrary<bool>();
  const auto any_token = rc::gen::resize(4, any_line());
  Instant at;
  for (const std::string& line : *rc::gen::container<std::vector<std::string>>(any_line())) {
    at = at + Duration{*rc::gen::inRange<std::uint64_t>(0, 5'000'000)};
    const auto kind =
        static_cast<EventKind>(*rc::gen::inRange(0, static_cast<int>(EventKind::drop_reply)));
    const EventId id{
        .kind = kind > EventKind::abort ? EventKind::drop_reply : kind,
        .actor = *any_token,
        .peer = *any_token,
        .args = *rc::gen::resize(4, rc::gen::container<std::vector<std::string>>(any_token)),
        .variant = *rc::gen::element(0u, 1u, UINT32_MAX)};
    trace.events.push_back({timed ? std::optional(at) : std::nullopt, id, line});
  }
  if (!trace.events.empty() && *rc::gen::arbitrary<bool>()) {
    trace.cycle_start = *rc::gen::inRange<std::size_t>(0, trace.events.size());
  }
  trace.writer = *any_line();
  trace.defaults = *any_line();
  for (const std::string& name :
       *rc::gen::resize(3, rc::gen::container<std::set<std::string>>(any_setting_name())))
    trace.draws[name] = DrawList(*rc::gen::nonEmpty<std::vector<std::uint64_t>>());
  trace.scenario_text = "#" + printable(*any_line()) + ".\n";
  return trace;
}

std::string parse_error(const std::string& text) {
  try {
    format_trace(parse_trace(text, "t"));
  } catch (const InputError& error) {
    return error.what();
  }
  return "no error";
}

RC_GTEST_PROP(Trace, RoundTrips, ()) {
  const Trace trace = random_trace();
  const Trace parsed = parse_trace(format_trace(trace), "random.trace");
  RC_ASSERT(parsed == trace);
  RC_ASSERT(format_trace(parsed) == format_trace(trace));  // also compares the labels
}

RC_GTEST_PROP(Trace, IgnoresLineEndsAndWhiteSpaceAroundThem, ()) {
  const Trace trace = random_trace();
  std::string text = format_trace(trace);
  text.pop_back();
  replace_all(text, "\n", *rc::gen::element<std::string>("\r\n", "\r", " \n", "\t \r\n"));
  text = *rc::gen::element<std::string>("", "\xef\xbb\xbf", "\n \n") + text +
         *rc::gen::element<std::string>("", "\r\n", "\n\n  ");
  RC_ASSERT(starts_like_trace(text));
  RC_ASSERT(format_trace(parse_trace(text, "t")) == format_trace(trace));
}

TEST(ParseTrace, AcceptsTheHashOfAScenarioWithWhiteSpaceAtItsEnds) {
  for (const char* scenario : {"title: T", "title: T \r\n\r\n", "\xef\xbb\xbftitle: T\n"}) {
    Trace trace = small_trace();
    trace.scenario_text = scenario;
    EXPECT_EQ(parse_error(format_trace(trace)), "no error") << scenario;
  }
}

RC_GTEST_PROP(Trace, ParserSurvivesSingleByteCorruption, ()) {
  std::string text = format_trace(random_trace());
  const auto at = *rc::gen::inRange<std::size_t>(0, text.size());
  text[at] = *rc::gen::arbitrary<char>();
  parse_error(text);
}

RC_GTEST_PROP(Trace, RejectsTruncatedFile, ()) {
  const std::string text = format_trace(random_trace());
  const auto length = *rc::gen::inRange<std::size_t>(0, text.size() - 1);  // not only the last LF
  RC_ASSERT(parse_error(text.substr(0, length)) != "no error");
}

RC_GTEST_PROP(ParseTrace, SurvivesArbitraryBytes, (const std::string& junk)) {
  RC_ASSERT(parse_error(junk) != "no error");
  parse_error("slotlab-trace 3\n" + junk);
  parse_error("slotlab-trace 3\n\n" + junk);
}

// Returns a trace file without checksums that contains the given headers and events.
std::string make_trace_text(const std::string& headers, const std::string& events) {
  return "slotlab-trace 3\n" + headers + "\n" + events + "--- scenario\ntitle: T\n";
}

TEST(ParseTrace, AcceptsMissingChecksums) {
  EXPECT_EQ(parse_error(make_trace_text("", "1  crash A\n")), "no error");
  EXPECT_EQ(parse_error(make_trace_text("property:\n", "")), "no error");
}

TEST(ParseTrace, ReportsLocationAndExpectedInput) {
  const std::pair<std::string, std::string> cases[] = {
      {"", "t:1:1: expected `slotlab-trace 3`; this is not a trace"},
      {"slotlab-trace 1\n", "t:1:15: unsupported version '1'; expected 2 to 3"},
      {"slotlab-trace 4\n",
       "t:1:15: unsupported version '4'; expected 2 to 3. Open it with a newer Slotlab"},
      {"slotlab-trace 3", "t:2:1: unexpected end of file; expected a header or an empty line"},
      {"slotlab-trace 3\nseed 4\n", "t:2:1: expected a header, `key: value`"},
      {"slotlab-trace 3\nseed:4\n", "t:2:6: expected a space after the colon"},
      {"slotlab-trace 3\nsede: 4\n",
       "t:2:1: unknown key `sede`; expected written-by, scenario, scenario-hash, driver, seed, "
       "property, "
       "clock, setting NAME, defaults or fingerprint"},
      {"slotlab-trace 3\nseed: 4\nseed: 4\n", "t:3:1: duplicate header `seed`"},
      {"slotlab-trace 3\nseed: -4\n", "t:2:7: expected an integer from 0 to 2^64-1"},
      {"slotlab-trace 3\nseed: 18446744073709551616\n",
       "t:2:7: expected an integer from 0 to 2^64-1"},
      {"slotlab-trace 3\nclock: wall\n", "t:2:8: expected `virtual`"},
      {"slotlab-trace 3\nfingerprint: 12AB\n",
       "t:2:14: expected sixteen lower-case hexadecimal digits"},
      {"slotlab-trace 3\nsetting Big: 1\n",
       "t:2:9: invalid setting name `Big`; expected lower-case letters, digits and hyphens"},
      {"slotlab-trace 3\ndriver: a\\q\n",
       "t:2:10: expected `\\\\` or `\\x` and two hexadecimal digits"},
      {make_trace_text("", "--- draws\nage: 1 x\n"), "t:4:8: expected an integer from 0 to 2^64-1"},
      {"slotlab-trace 3\n\n  1  crash A\n",
       "t:4:1: unexpected end of file; expected event 2 or `--- scenario`"},
      {make_trace_text("", "  2  crash A\n"),
       "t:3:3: expected event number 1, a cycle marker or `--- scenario`"},
      {make_trace_text("", "  1  crash A\n  1  restart A\n"),
       "t:4:3: expected event number 2, a cycle marker or `--- scenario`"},
      {make_trace_text("", "crash A\n"),
       "t:3:1: expected event number 1, a cycle marker or `--- scenario`"},
      {make_trace_text("", "  1 crash A\n"), "t:3:4: expected two spaces after the number"},
      {make_trace_text("", "  1  \n"), "t:3:4: expected two spaces after the number"},
      {make_trace_text("", "  1  ?\n"),
       "t:3:6: expected an event such as `crash A` or `step A -> B: ARGS`"},
      {make_trace_text("", "  1  crash A  # \\x4\n"),
       "t:3:17: expected `\\\\` or `\\x` and two hexadecimal digits"},
      {make_trace_text("clock: virtual\n", "  1  crash A\n"),
       "t:4:6: expected a time such as `+1.204ms`, since the clock is virtual"},
      {make_trace_text("clock: virtual\n", "  1  +2.000ms  crash A\n  2  +1.999ms  restart A\n"),
       "t:5:6: expected +2.000ms or later; timestamps must not decrease"},
      {make_trace_text("clock: virtual\n", "  1  +2.000ms crash A\n"),
       "t:4:14: expected two spaces after the time"},
      {make_trace_text("", "  1  crash A\n-- cycle starts here --\n"),
       "t:5:1: expected at least one event after the cycle marker"},
      {make_trace_text("", "-- cycle starts here --\n  1  crash A\n-- cycle starts here --\n"),
       "t:5:1: duplicate cycle marker; expected at most one"},
  };
  for (const auto& [text, error] : cases) EXPECT_EQ(parse_error(text), error) << text;
}

TEST(ParseTrace, ChecksumsDetectEditedEventsAndScenario) {
  std::string events = format_trace(small_trace());
  events.replace(events.find("IMPORTING A"), 11, "IMPORTING C");
  EXPECT_NE(parse_error(events).find("t:6:14: the events below were changed: expected "),
            std::string::npos)
      << parse_error(events);
  std::string scenario = format_trace(small_trace());
  scenario += "# one more line\n";
  EXPECT_NE(parse_error(scenario).find("t:3:16: the scenario below was changed: expected "),
            std::string::npos)
      << parse_error(scenario);
}

TEST(ParseTrace, IgnoresEditedLabelAndRecordsPosition) {
  std::string text = format_trace(small_trace());
  text.replace(text.find("a ping"), 6, "other  # text");
  const Trace parsed = parse_trace(text, "t");
  EXPECT_EQ(parsed, small_trace());
  EXPECT_EQ(parsed.events[1].label, "other  # text");
  EXPECT_EQ(parsed.events[1].position, (Position{.line = 9, .column = 6}));
}

TEST(EventText, QuotesAmbiguousTokens) {
  const EventId id{EventKind::command, "->", "a:", {"", "a b", "a:b", "\"#\n"}, 2};
  const std::string text = R"(command/2 "->" -> "a:": "" "a b" a:b "\x22\x23\x0a")";
  EXPECT_EQ(format_event_id(id), text);
  EXPECT_EQ(parse_event_id(text), id);
}

TEST(EventText, RejectsMalformedIdentities) {
  for (const char* text : {"", "A crashes", "crash A B", "crash A:", "crash/x A", "step A ->",
                           "step A: \"a b", "step A:  x", "step A: \"\\q\""}) {
    EXPECT_FALSE(parse_event_id(text)) << text;
  }
}

TEST(ParseTrace, RejectsOversizedFile) {
  const std::string text = "slotlab-trace 3\n" + std::string(kMaxTraceBytes, 'x');
  EXPECT_EQ(parse_error(text), "t: the file is larger than 64 MiB; expected a trace");
}

}  // namespace trace_test
}  // namespace slotlab::sim
