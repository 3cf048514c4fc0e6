// The report of several cases of `slotlab check`; see check_report.h.
#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "tools/cli/report/check_report.h"
#include "tools/cli/report/colour.h"

namespace slotlab::cli {
namespace {

std::size_t count_cases(const std::vector<CommandReport>& reports, ExitStatus status) {
  return static_cast<std::size_t>(
      std::ranges::count(reports, status, [](auto& each) { return each.cases.front().status; }));
}

std::string indent_details(const std::string& text) {
  std::string indented;
  for (const char c : text) {
    if (c != '\n' && (indented.empty() || indented.back() == '\n')) indented += "    ";
    indented += c;
  }
  return indented;
}

const char* case_label(const TestReportCase& report) {
  if (report.status == ExitStatus::success) return "ok";
  if (report.status == ExitStatus::failure) return "FAIL";
  return report.status == ExitStatus::bad_input ? "BAD INPUT" : "INCONCLUSIVE";
}

AnalysisStatus to_status(ExitStatus status) {
  if (status == ExitStatus::success) return AnalysisStatus::passed;
  return status == ExitStatus::inconclusive ? AnalysisStatus::inconclusive : AnalysisStatus::failed;
}

std::string format_suite_totals(const Suite& suite, const std::vector<CommandReport>& reports) {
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
void add_case_result(const CommandReport& result, CommandReport& summary) {
  const TestReportCase& report = result.cases.front();
  summary.cases.push_back(report);
  summary.cases.back().text = strip_colours(report.text);
  if (report.status == ExitStatus::success) return;
  if (report.status != ExitStatus::failure) {
    summary.unchecked.push_back(report.file + ": " + report.summary);
    return;
  }
  for (const Json& finding : result.findings) {
    summary.findings.emplace_back(finding).update(
        {{"file", report.file}, {"dialect", text_or_null(report.dialect)}});
  }
}

}  // namespace

CommandReport make_unchecked_case(ExitStatus status, const std::string& reason,
                                  std::uint32_t line) {
  return {.cases = {{.status = status, .summary = reason, .text = reason, .line = line}}};
}

std::string format_suite_case(const TestReportCase& report, std::size_t file_columns) {
  const std::string status = fmt::format("{:<12}", case_label(report));
  if (report.status == ExitStatus::bad_input) return red(status) + "  " + report.summary + "\n";
  if (report.statistics.empty()) return "";  // Cases after an interrupt appear only in the totals.
  return fmt::format("{}  {:<{}}  {:<10}  {}\n{}",
                     report.status == ExitStatus::success ? green(status) : red(status),
                     report.file, file_columns, report.dialect, report.statistics,
                     indent_details(report.text));
}

ExitStatus combine_case_statuses(const std::vector<CommandReport>& reports) {
  using enum ExitStatus;
  if (count_cases(reports, bad_input) > 0) return bad_input;
  if (count_cases(reports, failure) > 0) return failure;
  return count_cases(reports, inconclusive) > 0 ? inconclusive : success;
}

CommandReport summarize_suite(const Suite& suite, const std::vector<CommandReport>& reports) {
  CommandReport summary{.format = "slotlab-suite/4",
                        .status = to_status(combine_case_statuses(reports)),
                        .assumptions = {{"cases", "those of each case"}},
                        .text = format_suite_totals(suite, reports)};
  for (const CommandReport& report : reports) add_case_result(report, summary);
  for (const std::string& file : suite.omitted) summary.unchecked.push_back(file + ": too large");
  Json& json = summary.details;
  json["as_expected"] = count_cases(reports, ExitStatus::success) == reports.size();
  json["totals"] = {{"passed", count_cases(reports, ExitStatus::success)},
                    {"failed", count_cases(reports, ExitStatus::failure)},
                    {"inconclusive", count_cases(reports, ExitStatus::inconclusive)},
                    {"bad_input", count_cases(reports, ExitStatus::bad_input)}};
  json["cases"] = Json::array();
  for (const CommandReport& result : reports) {
    const TestReportCase& report = result.cases.front();
    json["cases"].push_back(
        {{"file", report.file},
         {"dialect", text_or_null(report.dialect)},
         {"status", case_label(report)},
         {"error", report.status == ExitStatus::bad_input ? Json(report.summary) : Json()},
         {"check", *result.format ? report_to_json(result) : Json()}});
  }
  return summary;
}

}  // namespace slotlab::cli
