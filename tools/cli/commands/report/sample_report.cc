#include "tools/cli/commands/report/sample_report.h"

#include <fmt/ranges.h>

#include "models/properties/violation_text.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/cli/commands/report/trace_report.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"

namespace slotlab::cli {
namespace {

std::string describe_failure(const Ending& ending, const std::string& server) {
  const std::string& headline = ending.finding().headline;
  if (ending.severity == sim::Severity::permanent)
    return make_sentence(
        fmt::format("{}: {} ({})", outcome_name(ending.outcome), headline, server));
  const bool is_documented = ending.severity == sim::Severity::documented;
  return make_sentence(fmt::format("{} ({}, {})", headline,
                                   is_documented ? "documented risk" : "transient", server));
}

std::string format_failure(const Ending& ending, const char* noun,
                           const FindingCommands& commands) {
  const Example& example = ending.examples.front();
  std::string found = format_count(example.finding.runs, noun);
  if (example.shrunk_size.value_or(example.size) < example.size) {
    found += fmt::format("; shrunk from {} to {}", example.size,
                         format_count(*example.shrunk_size, "operation"));
  }
  return format_story(example.finding) + "\n" +
         format_answer_line("Setting", example.searched ? example.searched->target->title : "") +
         format_answer_line("Violates", ending.property) +
         format_answer_line("Prevent", cause::describe_workaround(example.finding.entry)) +
         format_answer_line("Found in", found) + "Repeat     " + commands.reproduce + "\n" +
         (commands.replay.empty() ? "" : "Watch      " + commands.replay + "\n");
}

Json sampled_ending_to_json(const Ending& ending, const std::string& reproduce) {
  const Example& example = ending.examples.front();
  Json json = finding_to_json(example.finding, reproduce);
  json.update({{"detail", ending.cause}, {"runs", example.finding.runs}});
  if (example.finding.chain.empty() && !example.searched)
    json["cause"] = nullptr;  // Its story has only the steps.
  if (!ending.is_failure) return json;
  const std::optional<int>& entry = example.finding.entry;
  json["entry"] = entry ? Json(fmt::format("docs/findings.md, finding {}", *entry)) : Json();
  json["scenario"] = text_or_null(example.saved.scenario);
  if (example.saved.trace) json["events"] = trace_events_to_json(*example.saved.trace);
  if (!example.shrunk_size) return json;
  json["original"]["operations"] = example.size;
  json["shrunk"]["operations"] = *example.shrunk_size;
  return json;
}

// A row cannot tell causes apart, so it has an example of each.
std::string format_sample_table(const Sample& sample, const char* noun) {
  std::vector<Ending> rows;
  std::map<EndingKind, std::vector<std::uint64_t>> seeds;
  for (Ending each : sample.endings) {
    each.cause.clear();
    seeds[each].push_back(each.finding().seed.value());
    count_run(std::move(each), rows);
  }
  const auto select = [&](const Ending& row) {
    const std::vector<std::uint64_t>& own = seeds.at(row);
    return fmt::format("--seed {}{}", fmt::join(own, ", "),
                       own.size() > 1 ? " (different causes)" : "");
  };
  const std::vector<EndingColumn> columns = {
      {fmt::format("{}{}s", to_upper({noun, 1}), noun + 1), rows, nullptr, select}};
  return sample.runs > 1 ? format_endings(columns) : "";
}

}  // namespace

void add_sample_report(const Sample& sample, const SampleText& text, CommandReport& report) {
  std::vector<std::string> clauses = text.doubts;
  if (report.status == AnalysisStatus::passed || clauses.empty())
    clauses.insert(clauses.begin(), "no failure in " + text.extent);
  for (std::string& clause : clauses) clause = make_sentence(printable(clause));
  TestReportCase common{
      .dialect = text.server, .summary = join(clauses, " "), .note = text.lines + text.details};
  if (report.status == AnalysisStatus::inconclusive) common.status = ExitStatus::inconclusive;
  std::map<std::string, TestReportCase> cases;
  for (const std::string& check : text.checks) cases.emplace(check, common);
  std::vector<properties::Violation> tolerated;
  report.details["tolerated"] = Json::array();
  for (const Ending& each : sample.endings) {
    if (each.is_failure || !each.finding().has_violation()) continue;
    tolerated.push_back(each.finding().violation);
    report.details["tolerated"].push_back(sampled_ending_to_json(each, {}));
  }
  std::string banner =
      format_sample_banner(report.status, find_documented_damage(tolerated), clauses);
  std::string stories;
  for (const Ending* failure : list_worst_first(sample.endings)) {
    const FindingCommands commands = text.make_commands(failure->examples.front());
    const std::string summary = describe_failure(*failure, text.server);
    const std::string story = format_failure(*failure, text.noun, commands);
    report.findings.push_back(sampled_ending_to_json(*failure, commands.reproduce));
    if (stories.empty()) {
      banner = format_banner(red("FAIL"),
                             summary + (sample.runs > 1 ? "\nFound in " + text.extent + "." : ""));
      stories = story;
    } else if (sample.runs == 1) {  // Otherwise the table says how to select it.
      stories += "\n" + format_banner(red("FAIL"), summary) + story;
    }
    TestReportCase& own = cases.try_emplace(failure->property, common).first->second;
    if (own.text.empty()) own.summary = failure->finding().headline;
    own.status = ExitStatus::failure;
    own.text += format_banner("FAIL", summary) + story;
  }
  report.text = banner + text.warning + format_sample_table(sample, text.noun) +
                (stories.empty() ? "\n" : stories) + text.lines;
  for (const auto& [check, own] : cases) report.cases.emplace_back(own).file = check;
}

}  // namespace slotlab::cli
