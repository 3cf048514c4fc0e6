#include "tools/cli/report/brief_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/violation.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/verdicts.h"

namespace slotlab::cli {

std::string colour_answer(const CheckAnswer& brief, std::string_view text) {
  if (brief.answer == Answer::fail) return red(text);
  if (brief.told() || brief.status == AnalysisStatus::inconclusive) return yellow(text);
  return brief.answer == Answer::pass ? green(text) : std::string(text);
}

Json add_brief_answer(const CheckAnswer& brief, Json question, CommandReport& report) {
  if (const Finding* const told = brief.told()) {
    report.findings.push_back({.property = told->violation.property,
                               .severity = told->violation.severity,
                               .outcome = describe_headline(brief),
                               .details = question});
  }
  if (!brief.unchecked.empty()) append_if_absent(report.unchecked, brief.unchecked);
  question["answer"] = answer_name(brief.answer);
  question["status"] = result_status_name(brief.status);
  question["outcome"] = describe_answer(brief);
  question["delays"] = value_or_null(brief.count_delays());
  question["masters"] = sizes_to_json(brief.scope);
  return question;
}

void conclude_answers(std::span<const CheckAnswer> answers, const char* noun,
                      const std::string& subject, CommandReport& report) {
  CheckAnswer worst = answers[find_worst_answer(answers)];
  // Without a failure, anything unchecked gives the default answer, which is INCONCLUSIVE.
  if (worst.status != AnalysisStatus::failed && !report.unchecked.empty()) worst = CheckAnswer();
  std::string scope = format_count(answers.size(), noun);
  if (worst.answer == Answer::fail || is_documented(worst.answer)) {
    const auto count = std::ranges::count(answers, worst.answer, &CheckAnswer::answer);
    scope = fmt::format("{} of {}", count, scope);
  }
  std::string text = fmt::format("In {} {}.", scope, subject);
  if (worst.answer <= Answer::no_failure_found)
    text =
        fmt::format("On {}, in {} {}.", describe_sizes(worst.scope, worst.bound), scope, subject);
  worst.scope = {};  // It has been said.
  if (worst.answer == Answer::no_failure_found) text += " " + make_sentence(describe_answer(worst));
  const auto unknown =
      std::ranges::count(answers, AnalysisStatus::inconclusive, &CheckAnswer::status);
  if (unknown > 0) text += fmt::format("\nNo answer for {} of them:", unknown);
  for (const std::string& reason : report.unchecked) text += "\n" + make_sentence(reason);
  const std::string word = answer_name(worst.answer);
  report.status = worst.status;
  report.details["answer"] = word;
  report.text = format_banner(colour_answer(worst, word), text);
}

CommandReport make_dialects_report(std::span<const CaseReport> cases) {
  CommandReport report{.format = "slotlab-dialects/2"};
  std::vector<CheckAnswer> answers;
  std::vector<TableRow> lines;
  for (const CaseReport& each : cases) {
    const CheckAnswer& brief = answers.emplace_back(each.brief);
    report.details["dialects"].push_back(
        add_brief_answer(brief, {{"dialect", each.dialect}}, report));
    report.details["dialects"].back()["timed_runs"] =
        each.result->details.value("timed_runs", Json());
    report.details["dialects"].back()["alternatives"] =
        each.result->details.value("alternatives", Json());
    merge_assumptions(each.result->assumptions, report.assumptions);
    std::string text = describe_answer(brief);
    if (brief.answer == Answer::fail && brief.told() && !brief.names_outcome)
      text = fmt::format("{}: {}", severity_name(brief.told()->violation.severity), text);
    if (brief.answer == Answer::fail && brief.status == AnalysisStatus::passed)
      text += ", as expected";
    if (!brief.scope.kept_nodes.empty()) text += "; " + brief.scope.kept_nodes;
    if (!each.frequency.empty()) text += "\n" + each.frequency;
    lines.push_back({colour_answer(brief, answer_name(brief.answer)),
                     each.dialect + format_stand_in(each.dialect), text});
  }
  const std::size_t worst = find_worst_answer(answers);
  const auto worst_line = lines.begin() + static_cast<std::ptrdiff_t>(worst);
  std::rotate(lines.begin(), worst_line, worst_line + 1);  // Moves that line to the top.
  report.status = answers[worst].status;
  report.text =
      format_table(lines) + "\n" + format_answer_line("Expected", cases[worst].dropped_expect) +
      format_answer_line("More",
                         "For the cause, repeat this with --dialect " + cases[worst].dialect + ".");
  return report;
}

}  // namespace slotlab::cli
