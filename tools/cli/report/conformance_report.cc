#include "tools/cli/report/conformance_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "tools/cli/report/report.h"

namespace slotlab::cli {
namespace {

const char* conformance_verdict_name(compare::Verdict verdict) {
  switch (verdict) {
    case compare::Verdict::passed:
      return "passed";
    case compare::Verdict::differs:
      return "differs";
    case compare::Verdict::not_run:
      return "not-run";
  }
  return "";
}

std::string format_compared_value(const Json& json) {
  return json.is_null() ? "(missing)" : compare::format_json_line(json);
}

std::string format_difference(const compare::Difference& difference) {
  const std::string where =
      difference.step == 0 ? "final views"
                           : fmt::format("step {} (line {})  {}", difference.step, difference.line,
                                         format_compared_value(difference.script));
  return fmt::format("  {}\n    {}\n      expected  {}\n      got       {}\n", where,
                     difference.where, format_compared_value(difference.expected),
                     format_compared_value(difference.got));
}

Json difference_to_json(const compare::Difference& difference) {
  Json out = Json::object();
  if (difference.step > 0) {
    out["step"] = difference.step;
    out["line"] = difference.line;
    out["script"] = difference.script;
  } else {
    out["step"] = "final";
  }
  out["where"] = difference.where;
  out["expected"] = difference.expected;
  out["got"] = difference.got;
  return out;
}

}  // namespace

std::string format_transcript_outcome(const compare::Outcome& outcome) {
  const std::string heading = fmt::format(
      "{:<16} {}  ({})", conformance_verdict_name(outcome.verdict), outcome.file, outcome.dialect);
  switch (outcome.verdict) {
    case compare::Verdict::passed:
      return heading + "\n";
    case compare::Verdict::not_run:
      if (outcome.unknown_commands.empty()) {
        return fmt::format("{}: a wait timed out, so the remaining steps were skipped: {}\n",
                           heading, outcome.wait_error.value_or(""));
      }
      return fmt::format("{}: the model does not implement {}\n", heading,
                         fmt::join(outcome.unknown_commands, ", "));
    case compare::Verdict::differs:
      break;
  }
  std::string text = heading + "\n";
  for (const compare::Difference& difference : outcome.differences)
    text += format_difference(difference);
  return text;
}

std::string format_conformance_totals(const compare::ConformReport& report) {
  std::size_t compared = 0;
  for (const compare::Outcome& outcome : report.outcomes) compared += outcome.compared;
  std::string text =
      fmt::format("{} transcript{}: {} passed, {} differ{}", report.outcomes.size(),
                  report.outcomes.size() == 1 ? "" : "s", report.count(compare::Verdict::passed),
                  report.count(compare::Verdict::differs),
                  report.count(compare::Verdict::differs) == 1 ? "s" : "");
  if (const std::size_t not_run = report.count(compare::Verdict::not_run)) {
    text += fmt::format(", {} incomplete", not_run);
  }
  return text +
         fmt::format("; {} replies and views compared{}\n", compared,
                     report.interrupted ? "; interrupted, remaining transcripts skipped" : "");
}

Json conformance_to_json(const compare::ConformReport& report) {
  Report summary{.format = "slotlab-conform/2", .status = report.status()};
  if (report.interrupted) summary.unchecked.emplace_back("the remaining transcripts: interrupted");
  Json& out = summary.details;
  out["passed"] = report.count(compare::Verdict::passed);
  out["differ"] = report.count(compare::Verdict::differs);
  out["not_run"] = report.count(compare::Verdict::not_run);
  out["interrupted"] = report.interrupted;
  Json& transcripts = out["transcripts"] = Json::array();
  for (const compare::Outcome& outcome : report.outcomes) {
    Json entry = {{"file", outcome.file},
                  {"name", outcome.name},
                  {"server", outcome.server},
                  {"dialect", outcome.dialect},
                  {"verdict", conformance_verdict_name(outcome.verdict)}};
    entry["compared"] = outcome.compared;
    if (outcome.wait_error) entry["wait_error"] = *outcome.wait_error;
    if (!outcome.unknown_commands.empty()) entry["unknown_commands"] = outcome.unknown_commands;
    if (!outcome.differences.empty()) {
      for (const compare::Difference& difference : outcome.differences) {
        entry["differences"].push_back(difference_to_json(difference));
      }
    }
    transcripts.push_back(std::move(entry));
    if (outcome.verdict == compare::Verdict::differs) {
      summary.findings.push_back(
          {.property = "conformance", .outcome = "differs", .details = {{"file", outcome.file}}});
    } else if (outcome.verdict == compare::Verdict::not_run) {
      summary.unchecked.push_back(outcome.file + ": incomplete");
    }
  }
  return report_to_json(summary);
}

}  // namespace slotlab::cli
