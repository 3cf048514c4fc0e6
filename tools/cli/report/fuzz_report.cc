#include "tools/cli/report/fuzz_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "models/scenario/write.h"
#include "sim/base/quantities.h"
#include "tools/cli/report/assumptions.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

std::size_t count_new_findings(const fuzz::FuzzResult& result) {
  return static_cast<std::size_t>(std::ranges::count_if(
      result.findings, [](const fuzz::Finding& finding) { return finding.known_file.empty(); }));
}

// Counts the failing scenarios for each combination of operations.
std::map<std::string, std::uint64_t> count_combinations(const fuzz::Finding& finding) {
  std::map<std::string, std::uint64_t> counts;
  for (const auto& [seed, operations] : finding.occurrences) ++counts[operations];
  return counts;
}

// Lists the most frequent combinations with their counts.
std::string format_combinations(const fuzz::Finding& finding) {
  constexpr std::size_t kMaxShown = 8;
  std::multimap<std::uint64_t, std::string, std::greater<>> by_count;
  for (const auto& [operations, count] : count_combinations(finding)) {
    by_count.emplace(count, operations);
  }
  std::string text = format_count(finding.occurrences.size(), "scenario");
  std::size_t shown = 0;
  for (const auto& [count, operations] : by_count) {
    if (shown == kMaxShown) return fmt::format("{}; {} more", text, by_count.size() - shown);
    text += fmt::format("{} {} ({})", shown++ == 0 ? ":" : ";", operations, count);
  }
  return text;
}

std::string format_run_cost(const sim::RunCost& cost) {
  return fmt::format("{} and {}", format_count(cost.events, "event"),
                     format_count(cost.faults, "fault"));
}

// Generated scenarios can have many findings, so their events appear only in traces and in JSON.
std::string format_fuzz_finding(const fuzz::Finding& finding, const ReportedFinding& reported) {
  std::string text;
  if (finding.scenario) {
    text += wrap_text("Violation:  ", finding.property);
    text += wrap_text("Scenario:   ", finding.scenario->title);
    text += wrap_list("Signature:  ", finding.signature);
    text += wrap_text("Found in:   ", format_combinations(finding));
  } else {
    text += format_timeline(finding.timeline) + (finding.shrunk ? "\n" : "");
  }
  std::string details;
  if (finding.classification) {
    const std::string delays = fmt::format("{}", fmt::join(finding.delays, "; "));
    details = wrap_text("Delays:     ", delays.empty() ? "none needed" : delays);
  }
  if (const auto& shrunk = finding.shrunk) {
    static constexpr const char* kMinimality[] = {"shrinking stopped early", "locally minimal",
                                                  "minimal"};
    details += fmt::format("Shrunk:     from {} to {} ({})\n", format_run_cost(shrunk->before),
                           format_run_cost(shrunk->after),
                           kMinimality[static_cast<std::size_t>(shrunk->minimality)]);
  }
  return text + format_finding_lines(reported, details);
}

std::string format_found_verdict(const fuzz::FuzzResult& result) {
  const fuzz::Finding& finding = result.findings.front();
  if (finding.scenario) {
    return fmt::format("{}: {}", red("VIOLATED"),
                       format_count(count_new_findings(result), "distinct violation"));
  }
  const std::size_t events = finding.timeline.events.size();
  const std::string when =
      events == 0 ? "in the initial state" : "after " + format_count(events, "event");
  return fmt::format("{}: {}, {}", red("VIOLATED"), finding.property, when);
}

std::string format_fuzz_verdict(const fuzz::FuzzResult& result) {
  if (count_new_findings(result) > 0) return format_found_verdict(result);
  std::string text = result.findings.empty() ? "no violation" : "no new violation";
  if (!result.tolerated.empty()) {
    const auto worst = std::ranges::max(result.tolerated, {}, &fuzz::ToleratedViolation::severity);
    text += fmt::format(" worse than {}", sim::severity_name(worst.severity));
  }
  if (result.statistics) text += " in " + format_count(result.statistics->runs, "run");
  if (!result.coverage_gap.empty()) text += ", but " + result.coverage_gap;
  return fmt::format("{}: {}", format_fuzz_status(result.status), text);
}

std::string format_run_statistics(const fuzz::RunStatistics& statistics, bool found) {
  std::string text = "Explored:   ";
  if (statistics.scenarios > 0) text += format_count(statistics.scenarios, "scenario") + ", ";
  text += fmt::format("{}, {}\n", format_count(statistics.runs, "run"),
                      format_count(statistics.events, "event"));
  std::string warnings;
  const char* label = "Faults:";
  for (const fuzz::FaultCount& fault : statistics.faults) {
    text += fmt::format("{:<12}{}: {}\n", label, fault.name, format_count(fault.injected, "run"));
    label = "";
    if (fault.injected == 0 && !found) {
      warnings += wrap_text("Warning:    ", "never injected, so not tested: " + fault.name);
    }
  }
  if (statistics.unsettled_runs > 0) {
    warnings += fmt::format("Warning:    liveness was not checked in {}: no state repeated\n",
                            format_count(statistics.unsettled_runs, "run"));
  }
  return text + warnings;
}

Json run_cost_to_json(const sim::RunCost& cost) {
  return {{"faults", cost.faults}, {"events", cost.events}, {"switches", cost.switches}};
}

Json run_statistics_to_json(const fuzz::RunStatistics& statistics) {
  Json json{{"scenarios", statistics.scenarios},
            {"runs", statistics.runs},
            {"unsettled_runs", statistics.unsettled_runs},
            {"events", statistics.events},
            {"faults", Json::array()}};
  for (const fuzz::FaultCount& fault : statistics.faults) {
    json["faults"].push_back({{"name", fault.name}, {"injected", fault.injected}});
  }
  return json;
}

Json fuzz_details_to_json(const fuzz::Finding& finding) {
  const auto& shrunk = finding.shrunk;
  Json json;
  json["delays"] = finding.classification ? Json(finding.delays) : Json();
  json["original"] = shrunk ? run_cost_to_json(shrunk->before) : Json();
  json["shrunk"] = shrunk ? run_cost_to_json(shrunk->after) : Json();
  json["minimal"] = shrunk ? Json(shrunk->minimality == fuzz::Minimality::global) : Json();
  json["cycle_start"] = value_or_null(finding.timeline.cycle_start);
  json["events"] = timeline_to_json(finding.timeline);
  if (!finding.scenario) return json;
  json["signature"] = finding.signature;
  json["known"] = text_or_null(finding.known_file);
  json["operations"] = count_combinations(finding);
  json["scenario"] = scenario::to_yaml(*finding.scenario);
  return json;
}

ReportedFinding report_fuzz_finding(const fuzz::Finding& finding, const FindingCommands& commands) {
  ReportedFinding reported{.property = finding.property,
                           .seed = finding.seed,
                           .commands = commands,
                           .details = fuzz_details_to_json(finding)};
  if (finding.classification) {
    reported.severity = finding.classification->severity;
    reported.outcome = finding.classification->outcome;
    reported.cause = finding.cause;
  }
  if (finding.known_file.empty()) reported.text = format_fuzz_finding(finding, reported);
  return reported;
}

std::string format_fuzz_scope(const fuzz::FuzzResult& result) {
  std::string text;
  for (const fuzz::Finding& finding : result.findings) {
    if (finding.known_file.empty()) continue;
    text += fmt::format("Known:      {}, in {}\n", finding.known_file,
                        format_count(finding.occurrences.size(), "scenario"));
  }
  for (const fuzz::ToleratedViolation& violation : result.tolerated) {
    text += wrap_text("Tolerated:  ",
                      fmt::format("a {0} violation of {1} (see it with --fail-on {0})",
                                  sim::severity_name(violation.severity), violation.property));
  }
  const bool found = count_new_findings(result) > 0;
  if (result.statistics) text += format_run_statistics(*result.statistics, found);
  return text + format_assumptions(result.assumptions);
}

}  // namespace

Report make_fuzz_report(const std::optional<std::string>& file, const fuzz::FuzzResult& result,
                        const std::vector<FindingCommands>& commands) {
  Report report{
      .format = "slotlab-fuzz/3", .status = result.status, .assumptions = result.assumptions};
  if (!result.coverage_gap.empty()) report.unchecked.push_back(result.coverage_gap);
  const std::string verdict = format_fuzz_verdict(result) + format_early_stop(result.stopped_by);
  report.text = fmt::format("{}{}\n\n{}\n\n", result.title,
                            result.dialect.empty() ? "" : ", " + result.dialect, verdict);
  std::vector<std::string> checks;
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    const ReportedFinding& finding =
        report.findings.emplace_back(report_fuzz_finding(result.findings[i], commands[i]));
    report.text += finding.text;
    if (std::ranges::count(checks, finding.property) == 0) checks.push_back(finding.property);
  }
  const std::string scope = format_fuzz_scope(result);
  report.text += scope;
  if (checks.empty()) checks.push_back(result.title);
  add_check_cases(report, checks,
                  {.file = {},
                   .dialect = result.dialect,
                   .summary = strip_colours(verdict),
                   .text = {},
                   .note = scope});

  Json& json = report.details;
  json["target"] = value_or_null(file);
  json["title"] = result.title;
  json["dialect"] = text_or_null(result.dialect);
  json["stopped_by"] = result.stopped_by ? Json(sim::to_text(*result.stopped_by)) : Json();
  json["statistics"] = result.statistics ? run_statistics_to_json(*result.statistics) : Json();
  json["tolerated"] = tolerated_to_json(result.tolerated);
  return report;
}

}  // namespace slotlab::cli
