#include "tools/cli/report/brief_report.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/cli/report/advice_text.h"
#include "tools/cli/report/check_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"

namespace slotlab::cli {

std::size_t find_worst_result(const CheckResults& results) {
  const auto worst = std::ranges::min_element(
      results, [](auto* one, auto* other) { return is_worse(*one, *other); });
  return static_cast<std::size_t>(worst - results.begin());
}

std::string colour_answer(const CheckResult& result) {
  const char* const word = answer_name(result.decision.answer);
  if (result.decision.answer == Answer::fail) return red(word);
  if (result.told || result.decision.status == AnalysisStatus::inconclusive) return yellow(word);
  return result.decision.answer == Answer::pass ? green(word) : word;
}

Json add_brief_answer(const CheckResult& result, Json question, CommandReport& report) {
  if (const Finding* const told = result.told_finding()) {
    report.findings
        .emplace_back(
            finding_to_json({.violation = told->violation, .headline = describe_finding(*told)}))
        .update(question);
  }
  if (const std::string gap = describe_inconclusive(result); !gap.empty())
    append_if_absent(report.unchecked, gap);
  question["answer"] = answer_name(result.decision.answer);
  question["status"] = result_status_name(result.decision.status);
  question["outcome"] = describe_answer(result);
  question["endings"] = endings_to_json(result);
  question["delays"] = value_or_null(count_delays(result));
  question["masters"] = sizes_to_json(result.coverage.scope);
  return question;
}

void conclude_answers(const CheckResults& results, const char* noun, const std::string& subject,
                      CommandReport& report) {
  static const CheckResult kInconclusive;
  const CheckResult* worst = results[find_worst_result(results)];
  if (worst->decision.status != AnalysisStatus::failed && !report.unchecked.empty())
    worst = &kInconclusive;
  const Answer answer = worst->decision.answer;
  std::string scope = format_count(results.size(), noun);
  if (answer == Answer::fail || is_documented(answer))
    scope = fmt::format(
        "{} of {}",
        std::ranges::count(results, answer, [](auto* each) { return each->decision.answer; }),
        scope);
  std::string text = fmt::format("In {} {}.", scope, subject);
  if (answer <= Answer::no_failure_found) text += " " + describe_answer(*worst);
  const auto unknown = std::ranges::count(results, AnalysisStatus::inconclusive,
                                          [](auto* each) { return each->decision.status; });
  if (unknown > 0) text += fmt::format("\nNo answer for {} of them:", unknown);
  for (const std::string& reason : report.unchecked) text += "\n" + make_sentence(reason);
  report.status = worst->decision.status;
  report.details["answer"] = answer_name(answer);
  report.text = format_banner(colour_answer(*worst), text);
}

CommandReport make_dialects_report(const std::vector<std::string>& dialects,
                                   std::span<const CheckResult> results, bool is_quiet) {
  CommandReport report{.format = "slotlab-dialects/3"};
  std::vector<TableRow> lines;
  std::vector<EndingColumn> columns;
  for (const CheckResult& each : results) {
    const std::string& dialect = dialects[lines.size()];
    Json json = add_brief_answer(each, {{"dialect", dialect}}, report);
    const Json whole = make_check_report(each, {.quiet = true}).details;
    for (const char* key : {"timed_runs", "alternatives"}) json[key] = whole.value(key, Json());
    report.details["dialects"].push_back(std::move(json));
    merge_assumptions(each.coverage.assumptions, report.assumptions);
    std::string text = make_sentence(describe_answer(each));
    if (each.decision.answer == Answer::fail && each.decision.is_expected)
      text += " This is as expected.";
    if (const std::string& kept = each.coverage.scope.kept_nodes; !kept.empty())
      text += " " + make_sentence(kept);
    for (const Alternative& other : each.alternatives) {
      if (!other.estimate.runs.empty()) text += "\nWith " + describe_alternative(other) + ".";
    }
    lines.push_back({colour_answer(each), dialect + format_stand_in(dialect), text});
    columns.push_back({dialect, each.endings, &each});
  }
  const std::size_t worst =
      find_worst_result(map_to_vector(results, [](auto& each) { return &each; }));
  const auto worst_line = lines.begin() + static_cast<std::ptrdiff_t>(worst);
  std::rotate(lines.begin(), worst_line, worst_line + 1);  // Moves that line to the top.
  report.status = results[worst].decision.status;
  report.text = format_table(lines) +
                (is_quiet || !results.front().target().scenario ? "" : format_endings(columns)) +
                "\n" +
                format_answer_line("Expected", results[worst].question.drops_expect
                                                   ? describe_expected_result(results[worst])
                                                   : "") +
                format_answer_line(
                    "More", "For the cause, repeat this with --dialect " + dialects[worst] + ".");
  return report;
}

}  // namespace slotlab::cli
