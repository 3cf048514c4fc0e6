// JUnit XML lists every case. SARIF 2.1.0 lists only those that do not pass, with their lines.
#include "tools/cli/report/ci_formats.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "sim/base/printable.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

// For element text and attribute values. XML 1.0 cannot represent most control characters.
std::string escape_xml(std::string text) {
  if (first_invalid_utf8(text) < text.size()) text = printable_lines(text);
  std::ranges::replace_if(
      text, [](char c) { return is_control(c) && c != '\n' && c != '\t'; }, '?');
  replace_all(text, "&", "&amp;");
  replace_all(text, "<", "&lt;");
  replace_all(text, ">", "&gt;");
  replace_all(text, "\"", "&quot;");
  replace_all(text, "'", "&apos;");
  return text;
}

const char* sarif_rule_id(ExitStatus status) {
  if (status == ExitStatus::bad_input) return "bad-input";
  return status == ExitStatus::inconclusive ? "inconclusive" : "unexpected-verdict";
}

std::string format_test_case_name(const TestReportCase& test_case) {
  const std::string name = test_case.file + test_case.run;
  return test_case.dialect.empty() ? name : fmt::format("{} ({})", name, test_case.dialect);
}

// Percent-encodes a path, as in "my%20file.yaml". SOURCE: RFC 3986, section 2.
std::string encode_uri(const std::string& path) {
  std::string uri;
  for (const char c : path) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = std::isalnum(byte) || std::string_view("/-._~").find(c) != uri.npos;
    uri += is_plain ? std::string(1, c) : fmt::format("%{:02X}", byte);
  }
  return uri;
}

// Returns the element within <testcase>, or "" for a success without a note.
std::string format_junit_child(const TestReportCase& test_case) {
  if (test_case.status == ExitStatus::success) {
    if (test_case.note.empty()) return "";
    return "<system-out>" + escape_xml(test_case.note) + "</system-out>";
  }
  // Inconclusive is an error: CI systems show a skipped case as a pass.
  const char* element = test_case.status == ExitStatus::failure ? "failure" : "error";
  const std::string type =
      test_case.severity ? fmt::format(" type=\"{}\"", severity_name(*test_case.severity)) : "";
  return fmt::format("<{0}{1} message=\"{2}\">{3}</{0}>", element, type,
                     escape_xml(test_case.summary), escape_xml(test_case.text));
}

}  // namespace

std::string format_junit_xml(const std::vector<TestReportCase>& cases) {
  const auto count = [&](ExitStatus status) {
    return std::ranges::count(cases, status, &TestReportCase::status);
  };
  std::string text = fmt::format(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
      "<testsuites>\n  <testsuite name=\"slotlab\" tests=\"{}\" failures=\"{}\" errors=\"{}\" "
      "skipped=\"0\">\n",
      cases.size(), count(ExitStatus::failure),
      count(ExitStatus::bad_input) + count(ExitStatus::inconclusive));
  for (const TestReportCase& test_case : cases) {
    text += fmt::format("    <testcase classname=\"{}\" name=\"{}\"",
                        escape_xml(test_case.file + test_case.run),
                        escape_xml(format_test_case_name(test_case)));
    const std::string child = format_junit_child(test_case);
    text += child.empty() ? "/>\n" : ">\n      " + child + "\n    </testcase>\n";
  }
  return text + "  </testsuite>\n</testsuites>\n";
}

Json make_sarif_report(const std::vector<TestReportCase>& cases) {
  Json rules = Json::array();
  const auto add_rule = [&](const char* id, const char* description) {
    rules.push_back({{"id", id}, {"shortDescription", {{"text", description}}}});
  };
  add_rule("unexpected-verdict", "A property's verdict differs from the scenario's expectation.");
  add_rule("bad-input", "The scenario file is invalid.");
  add_rule("inconclusive", "The search ended without a verdict.");
  Json results = Json::array();
  for (const TestReportCase& test_case : cases) {
    if (test_case.status == ExitStatus::success) continue;
    Json location;
    location["physicalLocation"] = {{"artifactLocation", {{"uri", encode_uri(test_case.file)}}},
                                    {"region", {{"startLine", std::max(test_case.line, 1u)}}}};
    Json& result = results.emplace_back();
    result["ruleId"] = sarif_rule_id(test_case.status);
    result["level"] = test_case.status == ExitStatus::inconclusive ? "warning" : "error";
    result["message"]["text"] = format_test_case_name(test_case) + ": " + test_case.summary;
    result["locations"] = Json::array({location});
    if (test_case.severity) result["properties"]["severity"] = severity_name(*test_case.severity);
  }
  Json run;
  run["tool"] = {{"driver", {{"name", "slotlab"}, {"rules", rules}}}};
  run["results"] = results;
  return {{"$schema", "https://json.schemastore.org/sarif-2.1.0.json"},
          {"version", "2.1.0"},
          {"runs", Json::array({run})}};
}

}  // namespace slotlab::cli
