// A campaign is a series of random runs on binaries. A signature identifies a violation across
// runs: it has the property, the severity, and a detail or the kinds of operation that trigger it.
// A violation is `tolerated` if it is milder than --fail-on, and `known` if --against also has it.
#include "tools/cli/report/server_fuzz_report.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "models/properties/violation_text.h"
#include "models/scenario/script.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/time/time_text.h"
#include "tools/analysis/fuzz/server/run_violation.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxReportedServerEvents = 60;

std::string format_server_signature(const fuzz::server::Signature& signature) {
  const char* separator = signature.detail.empty() || signature.operations.empty() ? "" : "; ";
  return printable(
      fmt::format("{}{}{}", fmt::join(signature.operations, " + "), separator, signature.detail));
}

std::string format_occurrences(const fuzz::server::Occurrences& occurrences) {
  return fmt::format("{} (seed {}{})", format_count(occurrences.runs, "run"), occurrences.seed,
                     occurrences.runs > 1 ? " and others" : "");
}

std::string format_server_events(const sim::Trace& trace, std::size_t max_count) {
  const std::size_t first = trace.events.size() - std::min(trace.events.size(), max_count);
  std::string text =
      first == 0 ? "" : fmt::format("  ({})\n", format_count(first, "earlier event"));
  for (std::size_t i = first; i < trace.events.size(); ++i) {
    const sim::TraceEvent& event = trace.events[i];
    const std::string time = event.at ? fmt::format("{:>14}", sim::to_text(*event.at)) : "";
    text += fmt::format("{:>4}{}  {}\n", i + 1, time, printable(event.text()));
  }
  return text;
}

// Formats what leads to the violation: a script, which is shorter, or else the end of the run.
std::string format_trigger(const fuzz::server::Finding& finding) {
  const scenario::Scenario& scenario = finding.scenario;
  const bool has_only_script =
      scenario.operators.empty() && scenario.faults.empty() && scenario.clients.sessions.empty();
  if (!has_only_script) return format_server_events(finding.trace, kMaxReportedServerEvents);
  std::string text;
  std::size_t number = 0;
  for (scenario::ScriptStep step : scenario::script_steps(scenario)) {
    step.background = step.ignores_errors = false;  // Print the step without these modifiers.
    text += fmt::format("{:>4}  {}\n", ++number, printable(scenario::format_script_step(step)));
  }
  return text;
}

std::string format_server_finding(const fuzz::server::Finding& finding,
                                  const FindingCommands& commands) {
  const std::string severity = severity_name(finding.signature.severity);
  std::string text = wrap_text("Violation:  ", finding.signature.check);
  text += wrap_text("Severity:   ", severity + ": " + format_outcome(finding));
  text += format_labelled_paragraph("Cause:", fuzz::server::format_cause(finding.violation.cause));
  text += wrap_text("Signature:  ", format_server_signature(finding.signature));
  if (finding.occurrences.runs > 0) {
    text += wrap_text("Found in:   ", format_occurrences(finding.occurrences));
  }
  if (finding.operations_after < finding.operations_before) {
    text += fmt::format("Shrunk:     from {} to {}\n", finding.operations_before,
                        format_count(finding.operations_after, "operation"));
  }
  text += "Reproduce:  " + commands.reproduce + "\n";
  if (!commands.replay.empty()) text += "Replay:     " + commands.replay + "\n";
  return text + "\n" + format_trigger(finding) + "\n";
}

std::string describe_campaign_verdict(const fuzz::server::CampaignResult& result) {
  std::string text = result.known.empty() ? "no violation" : "no new violation";
  if (!result.tolerated.empty()) {
    sim::Severity worst = sim::Severity::transient;
    for (const auto& entry : result.tolerated) worst = std::max(worst, entry.first.severity);
    text += fmt::format(" worse than {}", severity_name(worst));
  }
  if (!result.findings.empty()) text = format_count(result.findings.size(), "distinct violation");
  // A finding that occurred in no random run comes from a replay of the model's counterexample.
  const bool is_replay = !result.findings.empty() && result.findings[0].occurrences.runs == 0;
  text += " in " + (is_replay ? "a run of the model" : format_count(result.runs, "run"));
  if (!result.coverage_gap.empty()) text += ", but " + result.coverage_gap;
  return text + format_early_stop(result.stopped_by);
}

// Describes the first finding, or else the first documented loss, or returns "".
std::string describe_campaign_damage(const fuzz::server::CampaignResult& result) {
  if (!result.findings.empty()) return format_outcome(result.findings.front());
  for (const auto& [signature, violation] : result.tolerated_outcomes) {
    if (violation.is_documented_loss()) return format_outcome(violation);
  }
  return "";
}

std::string format_campaign_statistics(const fuzz::server::CampaignResult& result) {
  std::string text = format_labelled_paragraph("Replayed:", printable(result.counterexample));
  if (result.runs == 0 && !result.findings.empty()) return text;  // only a replay has run
  for (const auto& [signature, occurrences] : result.known) {
    const std::string detail = format_server_signature(signature);
    text += wrap_text(
        "Not new:    ",
        fmt::format("{}{}, in {}; the old binary also violates it", signature.check,
                    detail.empty() ? "" : " (" + detail + ")", format_occurrences(occurrences)));
  }
  for (const auto& [signature, occurrences] : result.tolerated) {
    text += wrap_text("Tolerated:  ",
                      fmt::format("a {0} violation of {1}, in {2}: {3}; see it with --fail-on {0}",
                                  severity_name(signature.severity), signature.check,
                                  format_occurrences(occurrences),
                                  format_outcome(result.tolerated_outcomes.at(signature))));
  }
  text += fmt::format("Explored:   {}, {} s of simulated time\n", format_count(result.runs, "run"),
                      format_number(result.virtual_time.us / sim::seconds(1).us));
  std::vector<std::string> operations;
  for (const auto& [kind, count] : result.operations) {
    operations.push_back(fmt::format("{} ({})", printable(kind), format_number(count)));
  }
  if (!operations.empty()) text += wrap_list("Operations: ", operations);
  text += wrap_list("Checks:     ", result.checks);
  for (const auto& [reason, occurrences] : result.unchecked) {
    text +=
        wrap_text("Unchecked:  ", printable(reason) + ", in " + format_occurrences(occurrences));
  }
  return text + format_assumptions(result.assumptions);
}

Json occurrences_to_json(const fuzz::server::Signature& signature,
                         const fuzz::server::Occurrences& occurrences) {
  return {{"property", signature.check}, {"severity", severity_name(signature.severity)},
          {"detail", signature.detail},  {"operations", signature.operations},
          {"runs", occurrences.runs},    {"seed", occurrences.seed}};
}

Json server_event_to_json(const sim::TraceEvent& event) {
  return {{"at_us", event.at.value_or(sim::Instant{}).us}, {"text", event.text()}};
}

ReportedFinding report_server_finding(const fuzz::server::Finding& finding,
                                      const FindingCommands& commands) {
  ReportedFinding reported{.property = finding.signature.check,
                           .severity = finding.signature.severity,
                           .outcome = format_outcome(finding),
                           .cause = finding.violation.cause.text,
                           .commands = commands};
  reported.text = format_server_finding(finding, commands);
  Json& json = reported.details;
  json = occurrences_to_json(finding.signature, finding.occurrences);
  json["entry"] = text_or_null(finding.violation.cause.entry);  // in docs/findings.md
  json["original"]["operations"] = finding.operations_before;
  json["shrunk"]["operations"] = finding.operations_after;
  json["scenario"] = finding.trace.scenario_text;
  json["events"] = map_to_vector(finding.trace.events, server_event_to_json);
  return reported;
}

Json server_campaign_to_json(const std::optional<std::string>& file,
                             const fuzz::server::CampaignResult& result) {
  Json json;
  json["target"] = value_or_null(file);
  json["title"] = result.title;
  json["server"] = result.server;
  json["stopped_by"] = result.stopped_by ? Json(sim::to_text(*result.stopped_by)) : Json();
  json["checks"] = result.checks;
  json["statistics"] = {{"runs", result.runs},
                        {"simulated_us", result.virtual_time.us},
                        {"operations", result.operations}};
  json["counterexample"] = text_or_null(result.counterexample);
  for (const char* key : {"tolerated", "known"}) json[key] = Json::array();
  for (const auto& [signature, runs] : result.tolerated) {
    json["tolerated"].push_back(occurrences_to_json(signature, runs));
    json["tolerated"].back()["outcome"] = format_outcome(result.tolerated_outcomes.at(signature));
  }
  for (const auto& [signature, runs] : result.known) {
    json["known"].push_back(occurrences_to_json(signature, runs));
  }
  return json;
}

std::string find_trace_setting(const sim::Trace& trace, const std::string& name) {
  const auto* found = find_first_if(trace.settings, [&](auto& each) { return each.first == name; });
  return found ? printable(found->second) : "unknown";
}

// A user pastes the command into a shell, so it contains no text from the untrusted trace.
std::string make_reproduce_command(const sim::Trace& trace, const std::string& path) {
  const auto severity = sim::parse_severity(find_trace_setting(trace, "severity"));
  const bool is_mild = severity && severity != sim::Severity::permanent;
  return fmt::format("slotlab fuzz {} --server SERVER{} --seed {} --runs 1",
                     shell_quote(std::filesystem::path(path).replace_extension(".yaml").string()),
                     is_mild ? fmt::format(" --fail-on {}", sim::severity_name(*severity)) : "",
                     trace.seed.value_or(1));
}

}  // namespace

Report make_server_fuzz_report(const std::optional<std::string>& file,
                               const fuzz::server::CampaignResult& result,
                               const std::vector<FindingCommands>& commands) {
  Report report{.format = "slotlab-fuzz-server/2",
                .status = result.status,
                .assumptions = result.assumptions};
  if (!result.coverage_gap.empty()) report.unchecked.push_back(result.coverage_gap);
  for (const auto& [reason, occurrences] : result.unchecked) {
    report.unchecked.push_back(reason + ", in " + format_occurrences(occurrences));
  }
  const std::string unchecked_keys = add_unchecked_keys(report, result.unchecked_keys);
  const std::string verdict = describe_campaign_verdict(result);
  std::vector<std::string> clauses = {verdict};
  for (const auto& [error, occurrences] : result.errors) {  // A script or operator has failed.
    report.unchecked.push_back(error + ", in " + format_occurrences(occurrences));
    if (result.findings.empty()) clauses.push_back(printable(report.unchecked.back()));
  }
  report.text = format_sample_banner(result.status, describe_campaign_damage(result), clauses) +
                unchecked_keys + "\n" +
                wrap_text("Scenario:   ", printable(result.title) + ", " + result.server);
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    report.findings.push_back(report_server_finding(result.findings[i], commands[i]));
    report.text += report.findings.back().text;
  }
  const std::string scope = format_campaign_statistics(result);
  report.text += scope;
  add_check_cases(report, result.checks,
                  {.dialect = result.server, .summary = verdict, .note = scope});
  report.details = server_campaign_to_json(file, result);
  return report;
}

std::string format_server_trace(const sim::Trace& trace, const std::string& path) {
  const auto setting = [&](const char* name) { return find_trace_setting(trace, name); };
  std::string text = "Recorded run on " + setting("server") + "\n\n";
  text += red("VIOLATED") + ": " + printable(trace.property) + "\n\n";
  text += format_server_events(trace, /*max_count=*/SIZE_MAX) + "\n";
  text += wrap_text("Severity:   ", setting("severity") + ": " + setting("outcome"));
  text += wrap_text("Cause:      ", setting("cause"));
  text += "Logs:       in the .log files beside this trace\n";
  return text + "Reproduce:  " + make_reproduce_command(trace, path) + "\n";
}

Json server_trace_to_json(const sim::Trace& trace, const std::string& path) {
  Json json{{"format", "slotlab-show-server/1"}, {"property", trace.property}};
  for (const char* name : {"server", "severity", "outcome", "cause"}) {
    json[name] = find_trace_setting(trace, name);
  }
  json["reproduce"] = make_reproduce_command(trace, path);
  json["events"] = map_to_vector(trace.events, server_event_to_json);
  return json;
}

}  // namespace slotlab::cli
