#include "tools/cli/report/check_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/trace/trace_keywords.h"
#include "tools/check/answer/verdict_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/counterexample/violation.h"
#include "tools/cli/report/advice_text.h"
#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/job_report.h"
#include "tools/cli/report/question_text.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/verdicts.h"

namespace slotlab::cli {
namespace {

std::size_t count_cases(const std::vector<CaseReport>& reports, ExitStatus status) {
  return static_cast<std::size_t>(std::ranges::count(reports, status, &CaseReport::status));
}

std::string indent_details(const std::string& text) {
  std::string indented;
  for (const char c : text) {
    if (c != '\n' && (indented.empty() || indented.back() == '\n')) indented += "    ";
    indented += c;
  }
  return indented;
}

const char* case_label(const CaseReport& report) {
  if (report.status == ExitStatus::success) return "ok";
  if (report.status == ExitStatus::failure) return "FAIL";
  return report.status == ExitStatus::bad_input ? "BAD INPUT" : "INCONCLUSIVE";
}

AnalysisStatus to_status(ExitStatus status) {
  if (status == ExitStatus::success) return AnalysisStatus::passed;
  return status == ExitStatus::inconclusive ? AnalysisStatus::inconclusive : AnalysisStatus::failed;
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
void add_case_result(const CaseReport& report, CommandReport& summary) {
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

// The JSON of the search, the saved run, and the notes for a suite.
CaseReport make_search_report(const CheckResult& answer) {
  const CheckTarget& target = answer.target();
  const SearchResult& check = *answer.search;
  CaseReport report;
  if (const auto shown = find_reported_property_or_witness(check))
    report.trace = make_trace(target, check, *shown);
  report.statistics =
      format_count(check.search.states, "state") + ", " + format_seconds(check.search.seconds);
  report.result = summarize_check(target, check);
  if (check.bounded &&
      (check.has_bounded_verdict() || check.search.stopped_by == sim::StopCause::delays)) {
    const std::string extent = "bounded: " + describe_bounded_search(*check.bounded);
    report.statistics += ", " + extent;
    report.note = extent + "\n";
  }
  if (check.bounded || find_reported_property(check))
    report.note += strip_colours(format_verdicts(target, check));
  return report;
}

// Sets the line that a suite has for a case that does not pass.
void summarize_case(const CheckResult& check, CaseReport& report) {
  const CheckAnswer& answer = check.answer;
  const Finding* const failure = answer.find_failure();
  report.summary = !answer.unmet.empty()   ? answer.unmet.front()
                   : answer.doubts.empty() ? answer.unchecked
                                           : answer.doubts.front();
  if (answer.status != AnalysisStatus::failed || failure == nullptr) return;
  // A violation that the scenario expects does not explain why it fails.
  if (failure->property && check.target().has_expectations &&
      !is_unexpected_verdict(check.target(), *check.search, *failure->property))
    return;
  report.severity = failure->violation.severity;
  report.line = failure->line;
  std::string text = make_sentence(describe_headline(make_answer(*failure)));
  for (const StoryLine& line : failure->story) text += " " + line.text;
  report.summary = fmt::format("{}{}: {}", answer.unmet.empty() ? "" : report.summary + "; ",
                               severity_name(*report.severity), text);
}

// A timed run that fails comes before the findings of the search.
void add_timed_run(const CheckResult& check, CaseReport& report) {
  const Finding& told = *check.answer.told();
  std::vector<ReportedFinding>& findings = report.result->findings;
  if (told.is_failure) {
    findings.insert(findings.begin(),
                    {.property = told.violation.property,
                     .severity = told.violation.severity,
                     .outcome = describe_headline(check.answer),
                     .cause = join_with_spaces(map_to_vector(told.story, &StoryLine::text)),
                     .seed = told.seed});
  }
  // Only a run of the search can be replayed event by event, so it is the better one to save.
  if (check.example && !check.example->events.empty() &&
      (!report.trace || !check.counterexamples.contains(told.kind()))) {
    report.trace = make_timed_trace(check.target(), *check.example, check.estimate->server,
                                    check.question.search.fail_on);
  }
}

std::string format_details(const CheckResult& check, const TextOptions& options) {
  std::string text = "\n";
  if (check.target().scenario)
    text += format_answer_line("Setting", describe_setting(check.target(), check.estimate.get()));
  if (!check.answer.runs.empty()) text += format_estimate_details(check, options.show_command);
  return text + format_jobs(check.jobs) + format_search_details(check.target(), *check.search);
}

std::string format_check(const CheckResult& check, const TextOptions& options,
                         const CaseReport& report) {
  const CheckTarget& target = check.target();
  AnswerText answer =
      word_check(check, check.server ? word_servers(check, options.check_command, options.verbose)
                                     : ServerText());
  if (options.quiet) {
    // The properties that a scenario names have verdicts of their own.
    const bool has_table = !has_default_checks(target) && !check.server;
    return format_banners(answer) +
           (has_table ? "\n" + format_verdicts(target, *check.search) : "") +
           (has_table && !check.question.drops_expect
                ? ""
                : format_answer_line("Expected", describe_expected_result(check)));
  }
  // A textbook model has no other summary of its properties, and no story.
  if (!target.scenario) {
    return format_answer_text(answer) + "\n" + format_verdicts_and_run(target, *check.search) +
           (options.verbose ? format_details(check, options) : "");
  }
  std::string text = format_answer_text(answer);
  if (!options.trace.empty() && report.trace && report.trace->driver != sim::kServerDriver &&
      report.trace->driver != sim::kTimedRunDriver) {
    text += fmt::format("Watch      slotlab show {} --open{}\n", quote_path(options.trace),
                        check.tells_timed_run() ? "  # a run of the search that ends alike" : "");
  }
  return options.verbose ? text + format_details(check, options) : text;
}

}  // namespace

CaseReport make_case_report(const CheckResult& check, const TextOptions& options) {
  CaseReport report = check.server ? make_server_report(check, options) : make_search_report(check);
  const CheckAnswer& answer = check.answer;
  if (check.tells_timed_run()) add_timed_run(check, report);
  if (!answer.unchecked.empty() && report.result->status != AnalysisStatus::inconclusive)
    append_if_absent(report.result->unchecked, answer.unchecked);
  if (check.search) {
    report.result->text.insert(0, format_check(check, options, report));
    report.text = answer.status == AnalysisStatus::passed
                      ? format_assumptions(check.search->assumptions)
                      : report.result->text;
    if (answer.status != AnalysisStatus::passed && (!check.server || check.tells_timed_run()))
      summarize_case(check, report);
    if (check.target().scenario) {
      report.result->details["question"] = describe_question(check.target(), answer.scope);
      if (find_expected_outcome(check.question))
        report.result->details["as_expected"] = answer.is_expected;
    }
  }
  if (check.question.drops_expect) {
    report.result->unchecked.emplace_back("the file's 'expect', which the options have dropped");
    report.dropped_expect = describe_expected_result(check);
    if (answer.status == AnalysisStatus::passed)  // A suite prints only this text.
      report.text += format_answer_line("Expected", report.dropped_expect);
  }
  report.brief = answer;
  report.status = to_exit_status(answer.status);
  report.result->status = answer.status;
  report.result->details["answer"] = answer_name(answer.answer);
  report.result->details["headline"] = answer.told() ? Json(describe_headline(answer)) : Json();
  report.result->details.update(outcomes_to_json(check));
  report.result->details["contradiction"] =
      check.contradiction
          ? Json{{"within_assumptions", check.contradiction == run::Departure::none},
                 {"text", describe_contradiction(check)}}
          : Json();
  report.result->details["searched"] = text_or_null(
      check.search && answer.answer != Answer::fail ? describe_scope(check.search->scope) : "");
  report.result->details["client_error"] =
      text_or_null(check.search ? check.search->client_error : "");
  report.result->details["afterwards"] = shards_to_json(check);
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

CommandReport summarize_suite(const Suite& suite, const std::vector<CaseReport>& reports) {
  CommandReport summary{.format = "slotlab-suite/3",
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
