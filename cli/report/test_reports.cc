#include "cli/report/test_reports.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/export/escape.h"

namespace slotlab::cli {
namespace {

const char* rule_of(ExitStatus status) {
  switch (status) {
    case ExitStatus::bad_input:
      return "bad-input";
    case ExitStatus::inconclusive:
      return "inconclusive";
    default:
      return "unexpected-verdict";
  }
}

std::string name_of(const TestedCase& one) {
  return one.dialect.empty() ? one.file : fmt::format("{} ({})", one.file, one.dialect);
}

}  // namespace

std::string junit_xml(const std::vector<TestedCase>& cases) {
  const auto count = [&](ExitStatus status) {
    return std::count_if(cases.begin(), cases.end(),
                         [&](const TestedCase& one) { return one.status == status; });
  };
  std::string text = fmt::format(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
      "<testsuites>\n  <testsuite name=\"slotlab\" tests=\"{}\" failures=\"{}\" errors=\"{}\" "
      "skipped=\"0\">\n",
      cases.size(), count(ExitStatus::violated),
      count(ExitStatus::bad_input) + count(ExitStatus::inconclusive));
  for (const TestedCase& one : cases) {
    text += fmt::format("    <testcase classname=\"{}\" name=\"{}\"", sim::xml_escaped(one.file),
                        sim::xml_escaped(name_of(one)));
    if (one.status == ExitStatus::as_expected) {
      text += "/>\n";
      continue;
    }
    // Inconclusive is an error: CI systems show a skipped case as a pass.
    const char* element = one.status == ExitStatus::violated ? "failure" : "error";
    text += fmt::format(">\n      <{0} message=\"{1}\">{2}</{0}>\n    </testcase>\n", element,
                        sim::xml_escaped(one.summary), sim::xml_escaped(one.text));
  }
  return text + "  </testsuite>\n</testsuites>\n";
}

Json sarif_json(const std::vector<TestedCase>& cases) {
  Json rules = Json::array();
  const auto add_rule = [&](const char* id, const char* sentence) {
    rules.push_back({{"id", id}, {"shortDescription", {{"text", sentence}}}});
  };
  add_rule("unexpected-verdict", "A property's verdict differs from the scenario's expectation.");
  add_rule("bad-input", "The scenario file is invalid.");
  add_rule("inconclusive", "The search ended without a verdict.");
  Json results = Json::array();
  for (const TestedCase& one : cases) {
    if (one.status == ExitStatus::as_expected) continue;
    Json place;
    place["physicalLocation"] = {{"artifactLocation", {{"uri", one.file}}},
                                 {"region", {{"startLine", std::max(one.line, 1u)}}}};
    results.push_back({{"ruleId", rule_of(one.status)},
                       {"level", one.status == ExitStatus::inconclusive ? "warning" : "error"},
                       {"message", {{"text", fmt::format("{}: {}", name_of(one), one.summary)}}},
                       {"locations", Json::array({place})}});
  }
  Json run;
  run["tool"] = {{"driver", {{"name", "slotlab"}, {"rules", rules}}}};
  run["results"] = results;
  Json json;
  json["$schema"] = "https://json.schemastore.org/sarif-2.1.0.json";
  json["version"] = "2.1.0";
  json["runs"] = Json::array({run});
  return json;
}

}  // namespace slotlab::cli
