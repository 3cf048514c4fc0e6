// Formats conformance results as text and JSON.
#include <iterator>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/analysis/conformance/conform.h"

namespace slotlab::conform {
namespace {

const char* verdict_name(Verdict verdict) {
  switch (verdict) {
    case Verdict::passed:
      return "passed";
    case Verdict::differs:
      return "differs";
    case Verdict::not_run:
      return "not-run";
  }
  return "";
}

std::string format_value(const Json& json) {
  return json.is_null() ? "(missing)" : format_json_line(json);
}

std::string format_difference(const Difference& difference) {
  const std::string where = difference.step == 0
                                ? "final views"
                                : fmt::format("step {} (line {})  {}", difference.step,
                                              difference.line, format_value(difference.script));
  return fmt::format("  {}\n    {}\n      expected  {}\n      got       {}\n", where,
                     difference.where, format_value(difference.expected),
                     format_value(difference.got));
}

Json difference_json(const Difference& difference) {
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

std::string format_outcome(const Outcome& outcome) {
  const std::string heading =
      fmt::format("{:<16} {}  ({})", verdict_name(outcome.verdict), outcome.file, outcome.dialect);
  const std::string attempts =
      outcome.attempts > 1 ? fmt::format("  {} attempts", outcome.attempts) : std::string();
  switch (outcome.verdict) {
    case Verdict::passed:
      return heading + attempts + "\n";
    case Verdict::not_run:
      if (outcome.unknown_commands.empty()) {
        return fmt::format("{}: a wait timed out, so the remaining steps were skipped: {}\n",
                           heading, outcome.wait_error.value_or(""));
      }
      return fmt::format("{}: the model does not implement {}\n", heading,
                         fmt::join(outcome.unknown_commands, ", "));
    case Verdict::differs:
      break;
  }
  std::string text = heading + attempts + "\n";
  for (const Difference& difference : outcome.differences) text += format_difference(difference);
  return text;
}

std::string format_totals(const ConformReport& report) {
  std::size_t compared = 0;
  for (const Outcome& outcome : report.outcomes) compared += outcome.compared;
  std::string text =
      fmt::format("{} transcript{}: {} passed, {} differ{}", report.outcomes.size(),
                  report.outcomes.size() == 1 ? "" : "s", report.count(Verdict::passed),
                  report.count(Verdict::differs), report.count(Verdict::differs) == 1 ? "s" : "");
  if (const std::size_t not_run = report.count(Verdict::not_run)) {
    text += fmt::format(", {} incomplete", not_run);
  }
  return text +
         fmt::format("; {} replies and views compared{}\n", compared,
                     report.interrupted ? "; interrupted, remaining transcripts skipped" : "");
}

std::string format_report(const ConformReport& report) {
  std::string text;
  for (const Outcome& outcome : report.outcomes) {
    if (outcome.verdict == Verdict::passed && report.outcomes.size() > 10) continue;
    text += format_outcome(outcome);
  }
  return text + format_totals(report);
}

Json report_json(const ConformReport& report) {
  Json out = {{"format", "slotlab-conform/1"}};
  out["passed"] = report.count(Verdict::passed);
  out["differ"] = report.count(Verdict::differs);
  out["not_run"] = report.count(Verdict::not_run);
  out["interrupted"] = report.interrupted;
  Json& transcripts = out["transcripts"] = Json::array();
  for (const Outcome& outcome : report.outcomes) {
    Json entry = {{"file", outcome.file},
                  {"name", outcome.name},
                  {"server", outcome.server},
                  {"dialect", outcome.dialect},
                  {"verdict", verdict_name(outcome.verdict)}};
    entry["compared"] = outcome.compared;
    entry["takes"] = outcome.attempts;
    if (outcome.wait_error) entry["stuck"] = *outcome.wait_error;
    if (!outcome.unknown_commands.empty()) entry["unknown_commands"] = outcome.unknown_commands;
    if (!outcome.differences.empty()) {
      for (const Difference& difference : outcome.differences) {
        entry["differences"].push_back(difference_json(difference));
      }
    }
    transcripts.push_back(std::move(entry));
  }
  return out;
}

}  // namespace slotlab::conform
