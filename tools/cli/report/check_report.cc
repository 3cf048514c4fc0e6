#include "tools/cli/report/check_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/answer/verdict_text.h"
#include "tools/analysis/judge/event_clause.h"
#include "tools/analysis/judge/trace_replay.h"
#include "tools/analysis/judge/violation.h"
#include "tools/cli/report/answer_banner.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/job_report.h"
#include "tools/cli/report/verdicts.h"

namespace slotlab::cli {
namespace {

std::size_t count_cases(const std::vector<CaseReport>& reports, ExitStatus status) {
  return static_cast<std::size_t>(std::ranges::count(reports, status, &CaseReport::status));
}

// Returns a summary such as "'slot-has-owner' violated; expected holds".
std::string describe_unexpected_result(const CheckTarget& target, const SearchResult& result) {
  const auto& properties = result.search.properties;
  for (std::size_t i = 0; i < properties.size(); ++i) {
    if (!is_unexpected_verdict(target, result, i)) continue;
    const bool names_severity =
        target.has_expectations && target.expected_severity[i] && properties[i].severity;
    std::string actual = to_lower(verdict_label(properties[i].modality, properties[i].verdict));
    if (names_severity) actual = sim::severity_name(*properties[i].severity);
    return fmt::format("'{}' {}; expected {}", properties[i].name, actual,
                       describe_expectation(target, i));
  }
  // No verdict contradicts the scenario, so the case is inconclusive. Name the reason.
  for (std::size_t i = 0; i < properties.size(); ++i) {
    if (meets_expectation(target, result, i)) continue;
    return fmt::format("'{}' is {}: {}", properties[i].name, verdict_name(properties[i].verdict),
                       properties[i].explanation);
  }
  SIM_ASSERT(!result.ignored_input.empty(), "a case that did not pass meets all expectations");
  return result.ignored_input;  // the part of the scenario that the model ignores
}

std::string indent_details(const std::string& text) {
  std::string indented;
  for (const char c : text) {
    if (c != '\n' && (indented.empty() || indented.back() == '\n')) indented += "    ";
    indented += c;
  }
  return indented;
}

void summarize_failing_property(const SearchResult& check, std::size_t index, CaseReport& report) {
  if (const auto& violation = check.violations[index]) {
    report.summary = make_sentence(describe_headline(make_brief_answer(*violation)));
    for (const std::string& cause : violation->list_causes()) report.summary += " " + cause;
    report.line = violation->line;
  }
  report.severity = check.search.properties[index].severity;
  if (report.severity) {
    report.summary = fmt::format("{}: {}", severity_name(*report.severity), report.summary);
  }
}

const char* case_label(const CaseReport& report) {
  if (report.status == ExitStatus::success) return "ok";
  if (report.status == ExitStatus::failure) return "FAIL";
  return report.status == ExitStatus::bad_input ? "BAD INPUT" : "INCONCLUSIVE";
}

Status to_status(ExitStatus status) {
  if (status == ExitStatus::success) return Status::passed;
  return status == ExitStatus::inconclusive ? Status::inconclusive : Status::failed;
}

std::string format_suite_totals(const Suite& suite, const std::vector<CaseReport>& reports) {
  std::string text;
  for (const std::string& file : suite.omitted) {
    text += fmt::format("NOT CHECKED   {} (large; pass its path to check it)\n", file);
  }
  text += fmt::format("\n{} passed, {} failed",
                      format_count(count_cases(reports, ExitStatus::success), "case"),
                      count_cases(reports, ExitStatus::failure));
  const std::size_t inconclusive = count_cases(reports, ExitStatus::inconclusive);
  const std::size_t invalid = count_cases(reports, ExitStatus::bad_input);
  if (inconclusive > 0) text += fmt::format(", {} inconclusive", inconclusive);
  if (invalid > 0) text += fmt::format(", {} bad input", invalid);
  return text + "\n";
}

// Adds the JUnit case, and the findings of a failure. An inconclusive or invalid case is unchecked.
void add_case_result(const CaseReport& report, Report& summary) {
  summary.cases.push_back(report);
  summary.cases.back().text = strip_colours(report.text);
  if (report.status == ExitStatus::success) return;
  if (report.status != ExitStatus::failure) {
    summary.unchecked.push_back(report.file + ": " + report.summary);
    return;
  }
  for (ReportedFinding finding : report.result->findings) {
    finding.details["file"] = report.file;
    finding.details["dialect"] = text_or_null(report.dialect);
    summary.findings.push_back(std::move(finding));
  }
}

CaseReport make_search_report(const CheckResult& answer, const AnswerParts& parts) {
  const CheckTarget& target = answer.target();
  const SearchResult& check = *answer.search;
  CaseReport report;
  if (const auto shown = find_reported_property_or_witness(check))
    report.trace = make_trace(target, check, *shown);
  report.statistics =
      format_count(check.search.states, "state") + ", " + format_seconds(check.search.seconds);
  report.result = summarize_check(target, check);
  report.result->text = answer.question.wants.comparison ? format_answer(target, check, parts)
                                                         : format_verdicts(target, check);
  if (check.bounded &&
      (check.has_bounded_verdict() || check.search.stopped_by == sim::StopCause::delays)) {
    const std::string extent = "bounded: " + describe_bounded_search(*check.bounded);
    report.statistics += ", " + extent;
    report.note = extent + "\n";
  }
  const auto reported = find_reported_property(check);  // the property whose run is printed
  if (check.bounded || reported) report.note += strip_colours(format_verdicts(target, check));
  const bool passed = check.status == Status::passed;
  report.text =
      passed ? format_assumptions(check.assumptions) : format_answer(target, check, parts);
  if (passed) return report;
  report.text += parts.verbose ? format_jobs(answer.jobs) + format_search_details(target, check)
                               : format_answer_line("Setting", describe_setting(target));
  report.summary = describe_unexpected_result(target, check);
  // The printed violation explains the failure only if the scenario does not expect it.
  if (reported && is_unexpected_verdict(target, check, *reported))
    summarize_failing_property(check, *reported, report);
  return report;
}

// REQUIRES: the check has a contradiction.
std::string describe_contradiction(const CheckResult& check) {
  const run::Departure departure = check.contradiction.value();
  constexpr std::array kDepartures = {
      "",
      "more keys or client commands",
      "another order of the keys",
      "a node that is silent long enough to be suspected",
      "a command that times out",
      "a crash during a save of nodes.conf",
      "a master that replies CLUSTERDOWN, as each does for some seconds when it starts or rejoins"};
  if (departure == run::Departure::none && check.server)
    return "Slotlab's search has missed this failure, although it has tried all its runs. Either "
           "the binary differs from the model, or that is a bug in Slotlab.";
  if (departure == run::Departure::none)
    return "Slotlab's search has missed this failure, although it has tried all its runs. That is "
           "a bug in Slotlab; please report it with this scenario.";
  return fmt::format("Slotlab's search has missed this failure. Unlike its runs, that one has {}.",
                     kDepartures.at(static_cast<std::size_t>(departure)));
}

// The timed runs have decided. Of the search, the report has only a line and the JSON.
CaseReport make_timed_report(const CheckResult& check, const CaseReport& earlier) {
  const BriefAnswer& verdict = check.verdict;
  CaseReport report{{.summary = verdict.unchecked, .note = earlier.note}, earlier.statistics};
  Report& result = report.result.emplace(*earlier.result);
  std::string banner = format_banner(yellow("INCONCLUSIVE"), make_sentence(verdict.unchecked));
  if (verdict.answer != Answer::inconclusive) {
    report.summary = describe_headline(verdict);
    std::string text = describe_violation(check.target(), verdict);
    if (verdict.seed) {
      const auto faults = check.example ? check.example->faults : std::vector<std::string>();
      text += fmt::format("\nThe example is the timed run with --seed {}{}.", *verdict.seed,
                          faults.empty() ? "" : ", which has the " + join(faults, ", and the "));
    }
    if (check.contradiction) text += "\n" + describe_contradiction(check);
    banner = format_banner(colour_answer(verdict, answer_name(verdict.answer)), text) +
             (verdict.unchecked.empty() ? "" : banner);
  }
  if (verdict.seed && check.example) banner += format_causes(check.example->causes);
  result.text = banner + "\n";
  if (verdict.answer != Answer::fail && !check.server) {
    result.text += format_answer_line("Searched", describe_scope(check.search->scope));
  } else if (check.counterexamples.empty() && !check.untimed_verdict.violation && !check.server &&
             !check.contradiction) {
    result.text +=
        format_answer_line("Search", make_sentence(describe_answer(check.untimed_verdict)));
  }
  report.text = verdict.status == Status::passed ? earlier.text : result.text;
  if (!verdict.unchecked.empty()) append_if_absent(result.unchecked, verdict.unchecked);
  if (verdict.status == Status::failed) {
    report.severity = verdict.violation->severity;
    result.findings.insert(result.findings.begin(), {.property = verdict.violation->property,
                                                     .severity = report.severity,
                                                     .outcome = report.summary,
                                                     .seed = verdict.seed});
  }
  report.trace = verdict.seed && check.example && !check.example->events.empty()
                     ? make_timed_trace(check.target(), *check.example, check.estimate->server,
                                        check.question.search.fail_on)
                     : earlier.trace;
  return report;
}

// The answer of a binary that has left a counterexample says nothing about that run, so the first
// line has that. `report` starts with a banner, whose text moves to the next line.
std::string announce_divergence(std::string report, const CheckResult& check) {
  return report.insert(report.find("  ") + 2,
                       fmt::format("On {}, the binary diverges from the model's failure.\n      ",
                                   format_count(check.search->scope.masters, "master")));
}

}  // namespace

CaseReport make_case_report(const CheckResult& check, AnswerParts parts) {
  parts.comparison = check.comparison;
  parts.verdict = check.verdict;
  const CaseReport untimed =
      check.server ? make_server_report(check, parts) : make_search_report(check, parts);
  CaseReport report =
      check.is_decided_by_timed_runs() ? make_timed_report(check, untimed) : untimed;
  if (check.search && check.server && check.server->has_diverged)
    report.result->text = announce_divergence(report.result->text, check);
  report.brief = check.verdict;
  report.status = to_exit_status(check.verdict.status);
  report.result->status = check.verdict.status;
  report.result->details["answer"] = answer_name(check.verdict.answer);
  report.result->details["headline"] =
      check.verdict.violation ? Json(describe_headline(check.verdict)) : Json();
  report.result->details.update(outcomes_to_json(check));
  report.result->details["contradiction"] =
      check.contradiction
          ? Json{{"within_assumptions", check.contradiction == run::Departure::none},
                 {"text", describe_contradiction(check)}}
          : Json();
  report.result->details["searched"] = text_or_null(
      check.search && check.verdict.answer != Answer::fail ? describe_scope(check.search->scope)
                                                           : "");
  report.result->details["client_error"] =
      text_or_null(check.search ? check.search->client_error : "");
  report.result->details["jobs"] = jobs_to_json(check.jobs);
  if (check.estimate) report.frequency = make_sentence(describe_outcomes(*check.estimate));
  for (const Alternative& each : check.alternatives) {
    if (!each.estimate.runs.empty())
      report.frequency += "\nWith " + describe_alternative(each) + ".";
  }
  return report;
}

CaseReport make_unchecked_case(ExitStatus status, const std::string& reason, std::uint32_t line) {
  CaseReport report{{.status = status}};
  report.summary = report.text = reason;
  report.line = line;
  return report;
}

std::string format_case_report(const CaseReport& report, std::size_t file_columns) {
  const std::string status = fmt::format("{:<12}", case_label(report));
  if (report.status == ExitStatus::bad_input) return red(status) + "  " + report.summary + "\n";
  if (report.statistics.empty()) return "";  // Cases after an interrupt appear only in the totals.
  return fmt::format("{}  {:<{}}  {:<10}  {}\n{}",
                     report.status == ExitStatus::success ? green(status) : red(status),
                     report.file, file_columns, report.dialect, report.statistics,
                     indent_details(report.text));
}

ExitStatus combine_case_statuses(const std::vector<CaseReport>& reports) {
  using enum ExitStatus;
  if (count_cases(reports, bad_input) > 0) return bad_input;
  if (count_cases(reports, failure) > 0) return failure;
  return count_cases(reports, inconclusive) > 0 ? inconclusive : success;
}

Report summarize_suite(const Suite& suite, const std::vector<CaseReport>& reports) {
  Report summary{.format = "slotlab-suite/3",
                 .status = to_status(combine_case_statuses(reports)),
                 .assumptions = {{"cases", "those of each case"}},
                 .text = format_suite_totals(suite, reports)};
  for (const CaseReport& report : reports) add_case_result(report, summary);
  for (const std::string& file : suite.omitted) summary.unchecked.push_back(file + ": too large");
  Json& json = summary.details;
  json["as_expected"] = count_cases(reports, ExitStatus::success) == reports.size();
  json["totals"] = {{"passed", count_cases(reports, ExitStatus::success)},
                    {"failed", count_cases(reports, ExitStatus::failure)},
                    {"inconclusive", count_cases(reports, ExitStatus::inconclusive)},
                    {"bad_input", count_cases(reports, ExitStatus::bad_input)}};
  json["cases"] = Json::array();
  for (const CaseReport& report : reports) {
    json["cases"].push_back(
        {{"file", report.file},
         {"dialect", text_or_null(report.dialect)},
         {"status", case_label(report)},
         {"error", report.status == ExitStatus::bad_input ? Json(report.summary) : Json()},
         {"check", report.result ? report_to_json(*report.result) : Json()}});
  }
  return summary;
}

}  // namespace slotlab::cli
