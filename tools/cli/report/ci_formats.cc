// JUnit XML lists every case. SARIF 2.1.0 lists only those that do not pass, with their lines.
#include "tools/cli/report/ci_formats.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/property_tree/ptree.hpp>
#include <boost/property_tree/xml_parser.hpp>
#include <cctype>
#include <sstream>

#include "sim/base/printable.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

using XmlElement = boost::property_tree::ptree;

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

// SOURCE: SARIF 2.1.0, section 3.11.5. Single braces enclose a placeholder.
std::string double_braces(std::string text) {
  replace_all(text, "{", "{{");
  replace_all(text, "}", "}}");
  return text;
}

// XML 1.0 cannot represent what is not printable.
XmlElement make_junit_case(const TestReportCase& test_case) {
  XmlElement element;
  element.put("<xmlattr>.classname", printable(test_case.file + test_case.run));
  element.put("<xmlattr>.name", printable(format_test_case_name(test_case)));
  if (test_case.status == ExitStatus::success) {
    if (!test_case.note.empty()) element.put("system-out", printable_lines(test_case.note));
    return element;
  }
  // Inconclusive is an error: CI systems show a skipped case as a pass.
  XmlElement& problem = element.put(test_case.status == ExitStatus::failure ? "failure" : "error",
                                    printable_lines(test_case.text));
  if (test_case.severity) problem.put("<xmlattr>.type", severity_name(*test_case.severity));
  problem.put("<xmlattr>.message", printable_lines(test_case.summary));
  return element;
}

}  // namespace

std::string format_junit_xml(const std::vector<TestReportCase>& cases) {
  const auto count = [&](ExitStatus status) {
    return std::ranges::count(cases, status, &TestReportCase::status);
  };
  XmlElement document;
  XmlElement& suite = document.put_child("testsuites.testsuite", {});
  suite.put("<xmlattr>.name", "slotlab");
  suite.put("<xmlattr>.tests", cases.size());
  suite.put("<xmlattr>.failures", count(ExitStatus::failure));
  suite.put("<xmlattr>.errors", count(ExitStatus::bad_input) + count(ExitStatus::inconclusive));
  suite.put("<xmlattr>.skipped", 0);
  for (const TestReportCase& test_case : cases)
    suite.add_child("testcase", make_junit_case(test_case));
  std::ostringstream text;
  write_xml(text, document,
            boost::property_tree::xml_writer_settings<std::string>(' ', 2, "UTF-8"));
  return text.str();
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
    result["message"]["text"] =
        double_braces(format_test_case_name(test_case) + ": " + test_case.summary);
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
