// A campaign is a series of random runs on binaries. A signature identifies a violation across
// runs: it has the property, the severity, and a detail or the kinds of operation that trigger it.
// A violation is `tolerated` if it is milder than --fail-on.
#include "tools/cli/commands/report/server_fuzz_report.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "models/properties/violation_text.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/script.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/cli/commands/report/trace_report.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cluster/cause/chain.h"
#include "tools/cluster/run/run_request.h"
#include "tools/servers/campaign/failure.h"
#include "tools/servers/run/server_context.h"

namespace slotlab::cli {
namespace {

std::string format_causes(const std::vector<std::string>& causes) {
  std::string text = causes.empty() ? "" : "\n";
  for (std::size_t i = 0; i < causes.size(); ++i)
    text += wrap_text(fmt::format("  {}. ", i + 1), causes[i]);
  return text;
}

constexpr std::size_t kMaxReportedServerEvents = 10;

std::string format_occurrences(const run::Occurrences& occurrences) {
  return fmt::format("{} (seed {}{})", format_count(occurrences.runs, "run"), occurrences.seed,
                     occurrences.runs > 1 ? " and others" : "");
}

// Formats what leads to the violation: a script, which is shorter, or else the end of the run.
std::string format_trigger(const run::ShrunkFailure& finding) {
  const scenario::Scenario& scenario = finding.scenario;
  const bool has_only_script =
      scenario.operators.empty() && scenario.faults.empty() && scenario.clients.sessions.empty();
  if (!has_only_script) return format_trace_events(finding.trace, kMaxReportedServerEvents);
  std::string text;
  std::size_t number = 0;
  for (scenario::Step step : scenario::script_steps(scenario)) {
    step.background = step.is_optional = false;  // Print the step without these modifiers.
    text += fmt::format("{:>4}  {}\n", ++number, printable(scenario::format_script_step(step)));
  }
  return text;
}

// Has the form of a counterexample of the model: the damage, its cause, the run and then details.
std::string format_server_finding(const run::ShrunkFailure& finding, const std::string& server,
                                  const FindingCommands& commands, const std::string& lines) {
  const sim::Severity severity = finding.signature.severity;
  const bool is_named =
      !scenario::has_default_checks(finding.scenario) || severity != sim::Severity::permanent;
  const std::string headline =
      is_named ? fmt::format("{} ({}, {})", format_with_excuse(finding),
                             severity == sim::Severity::documented ? "documented risk"
                                                                   : severity_name(severity),
                             server)
               : fmt::format("{}: {} ({})", outcome_name(finding.violation.outcome()),
                             format_with_excuse(finding), server);
  std::string text =
      format_banner(red("FAIL"), make_sentence(headline)) + format_causes(finding.violation.causes);
  text += "\n" + format_trigger(finding) + "\n" + lines;
  text += format_answer_line("Violates", finding.signature.check);
  text += format_answer_line("Prevent", cause::describe_workaround(finding.violation.entry));
  std::string found = format_occurrences(finding.occurrences);
  if (finding.operations_after < finding.operations_before) {
    found += fmt::format("; shrunk from {} to {}", finding.operations_before,
                         format_count(finding.operations_after, "operation"));
  }
  text += format_answer_line("Found in", found) + "Repeat     " + commands.reproduce + "\n";
  return commands.replay.empty() ? text : text + "Watch      " + commands.replay + "\n";
}

Json occurrences_to_json(const run::Signature& signature, const run::Occurrences& occurrences) {
  return {{"property", signature.check}, {"severity", severity_name(signature.severity)},
          {"detail", signature.detail},  {"operations", signature.operations},
          {"runs", occurrences.runs},    {"seed", occurrences.seed}};
}

Json server_finding_to_json(const run::ShrunkFailure& finding, const FindingCommands& commands) {
  Finding told{.headline = format_with_excuse(finding)};
  run::add_cause(finding.violation, told);
  Json json = finding_to_json(told, commands.reproduce);
  json.update(occurrences_to_json(finding.signature, finding.occurrences));
  json["entry"] =
      told.entry ? Json(fmt::format("docs/findings.md, finding {}", *told.entry)) : Json();
  json["original"]["operations"] = finding.operations_before;
  json["shrunk"]["operations"] = finding.operations_after;
  json["scenario"] = finding.trace.scenario_text;
  json["events"] = trace_events_to_json(finding.trace);
  return json;
}

Json server_campaign_to_json(const run::CampaignResult& result) {
  Json json;
  json["title"] = result.title;
  json["server"] = result.server;
  json["stopped_by"] = result.stopped_by ? Json(sim::to_text(*result.stopped_by)) : Json();
  json["checks"] = result.checks;
  json["statistics"] = {{"runs", result.runs},
                        {"simulated_us", result.virtual_time.us},
                        {"operations", result.operations}};
  json["tolerated"] = Json::array();
  for (const auto& [signature, runs] : result.tolerated) {
    json["tolerated"].push_back(occurrences_to_json(signature, runs));
    json["tolerated"].back()["outcome"] =
        format_with_excuse(result.tolerated_outcomes.at(signature));
  }
  return json;
}

}  // namespace

std::string describe_campaign(const run::CampaignResult& result) {
  return fmt::format("{} with random timing on {}{}", format_count(result.runs, "run"),
                     result.server, format_early_stop(result.stopped_by));
}

std::string format_campaign_details(const run::CampaignResult& result) {
  std::string text;
  for (const auto& [signature, occurrences] : result.tolerated) {
    text += format_answer_line(
        "Also", fmt::format("{}, in {}; see this violation of {} with --fail-on {}",
                            format_with_excuse(result.tolerated_outcomes.at(signature)),
                            format_occurrences(occurrences), signature.check,
                            severity_name(signature.severity)));
  }
  std::vector<std::string> extent = {
      describe_campaign(result),
      format_number(result.virtual_time.us / sim::seconds(1).us) + " s of simulated time"};
  for (const auto& [kind, count] : result.operations)
    extent.push_back(fmt::format("{} ({})", printable(kind), format_number(count)));
  text +=
      format_answer_line("Scenario", printable(result.title)) + wrap_list("Runs       ", extent);
  return text + wrap_list("Checked    ", result.checks) +
         format_answer_line("Assumes", join_assumptions(result.assumptions));
}

std::vector<std::string> list_campaign_doubts(const run::CampaignResult& result) {
  std::vector<std::string> clauses;
  if (!result.coverage_gap.empty()) clauses.push_back(result.coverage_gap);
  if (result.stopped_by) clauses.push_back("only " + describe_campaign(result));
  for (const auto& [reason, occurrences] : result.unchecked) {
    if (result.runs_without_verdict > 0)
      clauses.push_back(reason + ", in " + format_occurrences(occurrences));
  }
  for (const auto& [error, occurrences] : result.errors)  // A script or operator has failed.
    clauses.push_back(error + ", in " + format_occurrences(occurrences));
  return map_to_vector(clauses, [](const std::string& clause) { return printable(clause); });
}

std::vector<LabelledLine> list_campaign_gaps(const run::CampaignResult& result) {
  std::vector<LabelledLine> lines;
  for (const auto& [reason, occurrences] : result.unchecked)
    lines.push_back({"Unchecked", printable(reason) + ", in " + format_occurrences(occurrences)});
  return lines;
}

CommandReport make_campaign_report(const run::CampaignResult& result,
                                   const std::vector<FindingCommands>& commands,
                                   const std::string& lines,
                                   const std::vector<std::string>& doubts) {
  const bool is_in_doubt = result.status == AnalysisStatus::passed && !doubts.empty();
  CommandReport report{.format = "slotlab-fuzz-server/3",
                       .status = is_in_doubt ? AnalysisStatus::inconclusive : result.status,
                       .unchecked = doubts,
                       .assumptions = result.assumptions,
                       .details = server_campaign_to_json(result)};
  if (!result.coverage_gap.empty()) report.unchecked.push_back(result.coverage_gap);
  for (const auto& [reason, occurrences] : result.unchecked)
    report.unchecked.push_back(reason + ", in " + format_occurrences(occurrences));
  const std::string unchecked_keys = add_unchecked_keys(report, result.unchecked_keys);
  for (const auto& [error, occurrences] : result.errors)
    report.unchecked.push_back(error + ", in " + format_occurrences(occurrences));
  std::vector<std::string> clauses = doubts;
  if (report.status == AnalysisStatus::passed)
    clauses = {"no failure in " + describe_campaign(result)};
  append_range(clauses, list_campaign_doubts(result));
  for (std::string& clause : clauses) clause = make_sentence(printable(clause));

  std::vector<std::string> texts;
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    report.findings.push_back(server_finding_to_json(result.findings[i], commands[i]));
    texts.push_back(format_server_finding(result.findings[i], result.server, commands[i],
                                          i == 0 ? unchecked_keys + lines : ""));
  }
  report.text = join(texts, "\n");
  if (result.findings.empty()) {
    report.text =
        format_sample_banner(report.status,
                             find_documented_damage(std::views::values(result.tolerated_outcomes)),
                             clauses) +
        unchecked_keys + "\n" + lines;
  }
  std::string scope;
  for (const auto& [label, line] : list_campaign_gaps(result))
    scope += format_answer_line(label.c_str(), line);
  report.text += scope;
  add_check_cases(report, result.checks, texts,
                  {.dialect = result.server,
                   .summary = join(clauses, " "),
                   .note = scope + format_campaign_details(result)});
  return report;
}

}  // namespace slotlab::cli
