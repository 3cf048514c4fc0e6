#include "tools/cli/report/check_report.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/question/decision_text.h"
#include "tools/cli/report/advice_text.h"
#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/job_report.h"
#include "tools/cli/report/plan_script.h"
#include "tools/cli/report/question_text.h"
#include "tools/cli/report/shard_report.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

// Each violation of an ending is a finding, the told one first, and so is any other unexpected
// verdict. The binaries add those of their random runs.
std::vector<Json> list_findings(const CheckResult& check) {
  std::vector<Json> findings;
  for (std::size_t i = 0; i < check.endings.size(); ++i) {
    const Ending& ending = check.endings[i];
    if (ending.finding().source == Finding::Source::random_run) continue;
    std::vector<Json> own;
    for (const auto& [name, severity] : ending.violated) {
      const bool is_told = name == ending.finding().violation.property;
      if (!is_told && check.coverage.has_default_checks) continue;
      const Example* const example = is_told ? nullptr : find_counterexample({&ending, 1}, name);
      const bool is_expected = check.coverage.has_default_checks
                                   ? check.decision.is_expected
                                   : !contains(check.decision.unexpected, name);
      Json& json = *own.insert(is_told ? own.begin() : own.end(),
                               finding_to_json(example ? example->finding : ending.finding()));
      json.update({{"property", name},
                   {"severity", severity_name(severity)},
                   {"ending", name_ending(check.endings, i)},
                   {"failure", ending.is_failure},
                   {"expected", ending.is_failure && is_expected}});
      if (is_told) json["outcome"] = describe_damage(ending);
      const Example* const asked = name == check.question.property ? check.find_run(name) : nullptr;
      if (asked && check.coverage.has_default_checks)
        json["outcome"] = asked->searched->result.explanation;
      if (check.searched && check.target().is_textbook()) json["severity"] = nullptr;
    }
    findings.insert(i == check.told ? findings.begin() : findings.end(), own.begin(), own.end());
  }
  for (const sim::PropertyResult& each : check.verdicts()) {
    const bool is_unreached =
        is_goal(each) && each.verdict == sim::Verdict::violated && check.target().scenario;
    const bool is_unexpected = contains(check.decision.unexpected, each.name);
    const bool has_ending = each.severity || find_counterexample(check.endings, each.name);
    if (has_ending || !(is_unreached || is_unexpected)) continue;
    findings.emplace_back(finding_to_json({.headline = describe_verdict(check, each)}))
        .update({{"property", each.name},
                 {"ending", nullptr},
                 {"failure", true},
                 {"expected", !is_unexpected}});
  }
  return findings;
}

std::vector<std::string> list_unchecked(const CheckResult& check) {
  const std::string& omission = check.coverage.describe_unmodelled();
  std::vector<std::string> reasons = {check.decision.gap};
  if (check.coverage.server.empty()) reasons.push_back(omission);
  // What the model omits leaves every property open.
  for (const sim::PropertyResult& each : check.verdicts()) {
    const bool is_open =
        each.verdict == sim::Verdict::inconclusive || contains(check.decision.undecided, each.name);
    const bool is_answered = each.explanation == kEndedAtFailure ||
                             (check.coverage.has_default_checks && has_failure(check.endings));
    if (is_open && !is_answered && omission.empty() && check.coverage.server.empty())
      reasons.push_back(fmt::format("{} is {}: {}", each.name, verdict_name(each.verdict),
                                    describe_verdict(check, each)));
  }
  reasons.push_back(check.coverage.unsearched);
  if (check.question.drops_expect)
    reasons.emplace_back("the file's 'expect', which the options have dropped");
  std::erase(reasons, "");
  return reasons;
}

// docs/reference/formats.md defines the keys.
Json check_to_json(const CheckResult& check) {
  const Finding* const told = check.told_finding();
  const bool is_clear =
      check.decision.status == AnalysisStatus::passed && !told && count_runs(check.endings) > 0;
  const bool has_extent = told && told->source != Finding::Source::random_run &&
                          told->outcome.kind() != OutcomeKind::done;
  const bool has_scenario = check.searched && check.target().scenario;
  const Expectation expectation = make_expectation(check.question);
  Json json = check.searched ? make_json_header(check.target(), kCheckFormat) : Json::object();
  json.update(
      {{"answer", answer_name(check.decision.answer)},
       {"headline", text_or_null(describe_headline(check))},
       {"question",
        has_scenario ? Json(describe_question(check.target(), check.coverage.scope)) : Json()},
       {"endings", endings_to_json(check)},
       {"told", told ? Json(name_ending(check.endings, *check.told)) : Json()},
       {"outcome", has_extent ? Json(outcome_name(told->kind()))
                   : is_clear
                       ? Json(outcome_name(find_most_frequent(count_outcomes(check.endings))))
                       : Json()},
       {"extent", has_extent ? extent_to_json(told->outcome) : Json()},
       {"as_expected",
        expectation.is_stated || expectation.outcome ? Json(check.decision.is_expected) : Json()},
       {"unsearched", text_or_null(check.coverage.unsearched)},
       {"searched",
        text_or_null(check.decision.answer != Answer::fail ? describe_scope(check.coverage.scope)
                                                           : "")},
       {"client_error", text_or_null(check.coverage.client_error)},
       {"contradiction", nullptr},
       {"recovery", recoveries_to_json(check.recoveries)},
       {"afterwards", shards_to_json(check)},
       {"plan", has_scenario ? make_plan_script(check.target()) : std::vector<std::string>()},
       {"jobs", jobs_to_json(check.jobs)}});
  if (check.contradiction) {
    json["contradiction"] = {{"within_assumptions", check.contradiction == run::Departure::none},
                             {"text", describe_contradiction(check)}};
  }
  if (check.estimate) json["timed_runs"] = estimate_to_json(*check.estimate);
  for (const Alternative& each : check.alternatives) {
    json["alternatives"].push_back(
        {{"option", text_or_null(each.option)},
         {"documented_steps", each.is_documented},
         {"safer", each.is_safer},
         {"riskier", each.is_riskier},
         {"runs", each.estimate.runs.size()},
         {"outcomes", estimate_to_json(each.estimate).value("outcomes", Json())}});
  }
  if (check.searched) json.update(search_to_json(check));
  return json;
}

std::string format_details(const CheckResult& check, const TextOptions& options) {
  std::string text = "\n";
  if (check.target().scenario)
    text += format_answer_line("Setting", describe_setting(check.target(), check.estimate.get()));
  if (count_runs(check.endings) > 0) text += format_estimate_details(check, options.show_command);
  return text + format_jobs(check.jobs) + format_search_details(check);
}

std::string format_check(const CheckResult& check, const TextOptions& options, bool has_trace) {
  const ServerText servers =
      check.server() ? word_servers(check, options.check_command, options.verbose) : ServerText();
  std::string text = format_banners(list_banners(check, servers));
  if (options.quiet) {
    // The properties that a scenario names have verdicts of their own.
    const bool has_verdicts = !check.coverage.has_default_checks && !check.server();
    if (has_verdicts) text += "\n" + format_verdicts(check);
    if (has_verdicts && !check.question.drops_expect) return text;
    return text + format_answer_line("Expected", describe_expected_result(check));
  }
  const auto add_paragraph = [&](const std::string& lines) {
    text += lines.empty() ? "" : "\n" + lines;
  };
  if (check.target().scenario) text += format_endings(list_ending_columns(check));
  add_paragraph(format_lines(list_table_notes(check)));
  if (check.told) text += format_story(*check.told_finding());
  if (check.told_witness()) text += format_story(check.told_witness()->finding);
  if (const ShardTable shards = make_shard_table(check); !shards.rows.empty())
    add_paragraph(wrap_text("", shards.heading) + format_table(shards.rows, /*indent=*/2));
  std::string lines = format_lines(list_closing_lines(check, servers));
  if (!options.trace.empty() && has_trace && check.target().scenario)
    lines += fmt::format("Watch      slotlab show {} --open\n", quote_path(options.trace));
  add_paragraph(lines);
  if (const std::vector<std::string> plan = make_plan_script(check.target()); !plan.empty())
    add_paragraph(fmt::format("{}\n  {}\n", kPlanHeading, join(plan, "\n  ")));
  // A textbook model has no other summary of its properties, and no story.
  if (!check.target().scenario) add_paragraph(format_verdicts_and_run(check));
  return options.verbose ? text + format_details(check, options) : text;
}

// Returns what a suite has for the case.
TestReportCase make_suite_case(const CheckResult& check, const std::string& text) {
  const Coverage& coverage = check.coverage;
  TestReportCase test{.status = to_exit_status(check.decision.status), .text = text};
  test.statistics = format_count(coverage.search.states, "state") + ", " +
                    format_seconds(coverage.search.seconds);
  if (coverage.bounded &&
      (coverage.has_bounded_verdict() || coverage.search.stopped_by == sim::StopCause::delays)) {
    const std::string extent = "bounded: " + describe_bounded_search(*coverage.bounded);
    test.statistics += ", " + extent;
    test.note = extent + "\n";
  }
  if (coverage.bounded || has_failure(check.endings))
    test.note += strip_colours(format_verdicts(check));
  if (check.decision.status == AnalysisStatus::passed) {
    test.text = format_assumptions(coverage.assumptions);
    if (check.question.drops_expect)
      test.text += format_answer_line("Expected", describe_expected_result(check));
    return test;
  }
  std::vector<std::string> reasons = list_unmet_expectations(check);
  const bool has_unmet = !reasons.empty();
  append_range(reasons, list_doubts(check));
  test.summary = reasons.empty() ? describe_inconclusive(check) : reasons.front();
  // A violation that the scenario expects does not explain why it fails.
  const Ending* failure = find_last_if(check.endings, [](auto& each) { return each.is_failure; });
  if (check.told && check.endings[*check.told].is_failure) failure = &check.endings[*check.told];
  const Finding* const told = failure ? &failure->finding() : nullptr;
  if (check.decision.status != AnalysisStatus::failed || !told ||
      (!coverage.has_default_checks &&
       !contains(check.decision.unexpected, told->violation.property)))
    return test;
  test.severity = told->violation.severity;
  test.line = told->line;
  test.summary = fmt::format("{}{}: {} {}", has_unmet ? test.summary + "; " : "",
                             severity_name(*test.severity), make_sentence(describe_finding(*told)),
                             join_causes(*told));
  return test;
}

}  // namespace

CommandReport make_check_report(const CheckResult& check, const TextOptions& options) {
  CommandReport report{kCheckFormat,          check.decision.status,      list_findings(check),
                       list_unchecked(check), check.coverage.assumptions, check_to_json(check)};
  const Example* const shown = check.told ? check.told_example() : check.asked_witness();
  const bool is_asked = !check.question.property || !check.told ||
                        check.endings[*check.told].violated.contains(*check.question.property);
  if (shown && is_asked && !options.trace.empty()) report.trace = make_example_trace(check, *shown);
  if (check.searched) report.text = format_check(check, options, report.trace.has_value());
  report.cases = {check.searched ? make_suite_case(check, report.text)
                                 : TestReportCase{.status = to_exit_status(report.status)}};
  if (check.server()) add_server_report(check, options, report);
  return report;
}

}  // namespace slotlab::cli
