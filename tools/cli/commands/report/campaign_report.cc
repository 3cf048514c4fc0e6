#include "tools/cli/commands/report/campaign_report.h"

#include <fmt/format.h>

#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "tools/cli/commands/report/sample_report.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

std::string format_occurrences(const run::Occurrences& occurrences) {
  return fmt::format("{} (seed {}{})", format_count(occurrences.runs, "run"), occurrences.seed,
                     occurrences.runs > 1 ? " and others" : "");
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
  return json;
}

}  // namespace

std::string describe_campaign(const run::CampaignResult& result) {
  return fmt::format("{} with random timing on {}{}", format_count(result.runs, "run"),
                     result.server, format_early_stop(result.stopped_by));
}

std::string format_campaign_details(const run::CampaignResult& result) {
  std::vector<std::string> extent = {
      describe_campaign(result),
      format_number(result.virtual_time.us / sim::seconds(1).us) + " s of simulated time"};
  for (const auto& [kind, count] : result.operations)
    extent.push_back(fmt::format("{} ({})", printable(kind), format_number(count)));
  return format_answer_line("Scenario", printable(result.title)) +
         wrap_list("Runs       ", extent) + wrap_list("Checked    ", result.checks) +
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
                                   std::function<FindingCommands(const Example&)> make_commands,
                                   const std::string& lines,
                                   const std::vector<std::string>& doubts) {
  const bool is_in_doubt = result.status == AnalysisStatus::passed && !doubts.empty();
  CommandReport report{.format = "slotlab-fuzz-server/4",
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
  SampleText text{.server = result.server,
                  .extent = describe_campaign(result),
                  .doubts = doubts,
                  .checks = result.checks,
                  .warning = unchecked_keys,
                  .lines = lines + format_lines(list_campaign_gaps(result)),
                  .details = format_campaign_details(result),
                  .make_commands = std::move(make_commands)};
  append_range(text.doubts, list_campaign_doubts(result));
  add_sample_report(result, text, report);
  return report;
}

}  // namespace slotlab::cli
