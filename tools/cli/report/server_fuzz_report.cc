#include "tools/cli/report/server_fuzz_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "models/scenario/script.h"
#include "models/scenario/tree.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/time/time_text.h"
#include "tools/cli/report/assumptions.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/test_reports.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

constexpr const char* kBaselineFormat = "slotlab-baseline/1";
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
    text += fmt::format("{:>4}{:>14}  {}\n", i + 1, sim::to_text(event.at.value_or(sim::Instant{})),
                        printable(event.text()));
  }
  return text;
}

// A script that is the whole scenario is shorter than its events.
std::string format_trigger(const fuzz::server::Finding& finding) {
  const scenario::Scenario& scenario = finding.scenario;
  if (!scenario.operators.empty() || !scenario.faults.empty() ||
      !scenario.clients.sessions.empty()) {
    return format_server_events(finding.trace, kMaxReportedServerEvents);
  }
  std::string text;
  std::size_t number = 0;
  for (scenario::ScriptStep step : scenario::script_steps(scenario)) {
    step.background = step.ignores_errors = false;
    text += fmt::format("{:>4}  {}\n", ++number, printable(scenario::format_script_step(step)));
  }
  return text;
}

std::string format_server_finding(const fuzz::server::Finding& finding,
                                  const FindingCommands& commands) {
  std::string text = wrap_text("Violation:  ", finding.signature.check);
  text += wrap_text("Severity:   ", fmt::format("{}: {}", severity_name(finding.signature.severity),
                                                finding.explanation));
  text += wrap_text("Signature:  ", format_server_signature(finding.signature));
  text += wrap_text("Found in:   ", format_occurrences(finding.occurrences));
  if (finding.operations_after < finding.operations_before) {
    text += fmt::format("Shrunk:     from {} to {}\n", finding.operations_before,
                        format_count(finding.operations_after, "operation"));
  }
  text += fmt::format("Reproduce:  {}\n", commands.reproduce);
  if (!commands.replay.empty()) text += fmt::format("Replay:     {}\n", commands.replay);
  return fmt::format("{}\n{}\n", text, format_trigger(finding));
}

std::string describe_campaign_verdict(const fuzz::server::CampaignResult& result) {
  std::string text = result.known.empty() ? "no violation" : "no new violation";
  if (!result.tolerated.empty()) {
    sim::Severity worst = sim::Severity::transient;
    for (const auto& entry : result.tolerated) worst = std::max(worst, entry.first.severity);
    text += fmt::format(" worse than {}", severity_name(worst));
  }
  if (!result.findings.empty()) text = format_count(result.findings.size(), "distinct violation");
  text += " in " + format_count(result.runs, "run");
  if (!result.coverage_gap.empty()) text += ", but " + result.coverage_gap;
  return text + format_early_stop(result.stopped_by);
}

std::string format_frequency_increases(const fuzz::server::CampaignResult& result) {
  std::string text;
  for (const std::string& check : result.more_frequent) {
    const auto format_share = [&](fuzz::server::FailureCounts counts) {
      return format_number(counts.failing_runs[check]) + " of " + format_count(counts.runs, "run");
    };
    text += wrap_text("Regression: ",
                      fmt::format("{} fails in {}, and in the baseline in {}, so its known "
                                  "violations are reported too",
                                  check, format_share(result.counts),
                                  format_share(result.known_counts))) +
            "\n";
  }
  return text;
}

std::string format_campaign_statistics(const fuzz::server::CampaignResult& result) {
  std::string text;
  for (const auto& [signature, occurrences] : result.known) {
    text += wrap_text("Known:      ", fmt::format("{} ({}), in {}", signature.check,
                                                  format_server_signature(signature),
                                                  format_occurrences(occurrences)));
  }
  for (const auto& [signature, occurrences] : result.tolerated) {
    text += wrap_text(
        "Tolerated:  ",
        fmt::format("a {0} violation of {1}, in {2}: {3}; see it with --fail-on {0}",
                    severity_name(signature.severity), signature.check,
                    format_occurrences(occurrences), result.tolerated_outcomes.at(signature)));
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

Json server_signature_to_json(const fuzz::server::Signature& signature) {
  return {{"property", signature.check},
          {"severity", severity_name(signature.severity)},
          {"detail", signature.detail},
          {"operations", signature.operations}};
}

Json occurrences_to_json(Json json, const fuzz::server::Occurrences& occurrences) {
  json["runs"] = occurrences.runs;
  json["seed"] = occurrences.seed;
  return json;
}

Json server_events_to_json(const sim::Trace& trace) {
  Json events = Json::array();
  for (const sim::TraceEvent& event : trace.events) {
    events.push_back({{"at_us", event.at.value_or(sim::Instant{}).us}, {"text", event.text()}});
  }
  return events;
}

Json server_finding_to_json(const fuzz::server::Finding& finding, const FindingCommands& commands) {
  Json json = occurrences_to_json(server_signature_to_json(finding.signature), finding.occurrences);
  json["outcome"] = finding.explanation;
  json["reproduce"] = commands.reproduce;
  json["original"]["operations"] = finding.operations_before;
  json["shrunk"]["operations"] = finding.operations_after;
  json["scenario"] = finding.trace.scenario_text;
  json["events"] = server_events_to_json(finding.trace);
  return json;
}

std::string find_trace_setting(const sim::Trace& trace, const std::string& name) {
  for (const auto& [key, value] : trace.settings) {
    if (key == name) return printable(value);
  }
  return "unknown";
}

// No text of the trace enters the command, because a user pastes it into a shell.
std::string make_reproduce_command(const sim::Trace& trace, const std::string& path) {
  const auto severity = sim::parse_severity(find_trace_setting(trace, "severity"));
  const bool is_mild = severity && severity != sim::Severity::permanent;
  return fmt::format("slotlab fuzz {} --server SERVER{} --seed {} --runs 1",
                     shell_quote(std::filesystem::path(path).replace_extension(".yaml").string()),
                     is_mild ? fmt::format(" --fail-on {}", sim::severity_name(*severity)) : "",
                     trace.seed.value_or(1));
}

}  // namespace

std::string format_campaign_report(const fuzz::server::CampaignResult& result,
                                   const std::vector<FindingCommands>& commands) {
  const std::string verdict = result.status == Status::failed   ? red("VIOLATED")
                              : result.status == Status::passed ? green("PASSED")
                                                                : yellow("INCONCLUSIVE");
  std::string text = fmt::format("{}, {}\n\n{}: {}\n\n", printable(result.title), result.server,
                                 verdict, describe_campaign_verdict(result));
  text += format_frequency_increases(result);
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    text += format_server_finding(result.findings[i], commands[i]);
  }
  return text + format_campaign_statistics(result);
}

Json campaign_to_json(const std::optional<std::string>& file,
                      const fuzz::server::CampaignResult& result,
                      const std::vector<FindingCommands>& commands) {
  Json json;
  json["format"] = "slotlab-fuzz-server/1";
  json["target"] = file ? Json(*file) : Json();
  json["title"] = result.title;
  json["server"] = result.server;
  json["verdict"] = result.status == Status::failed   ? "violated"
                    : result.status == Status::passed ? "no-violation"
                                                      : "inconclusive";
  json["coverage_gap"] = result.coverage_gap.empty() ? Json() : Json(result.coverage_gap);
  json["stopped_by"] = result.stopped_by ? Json(sim::to_text(*result.stopped_by)) : Json();
  json["assumptions"] = assumptions_to_json(result.assumptions);
  json["checks"] = result.checks;
  json["statistics"] = {{"runs", result.runs},
                        {"simulated_us", result.virtual_time.us},
                        {"operations", result.operations}};
  json["more_frequent"] = result.more_frequent;
  for (const char* key : {"unchecked", "tolerated", "known", "findings"}) json[key] = Json::array();
  for (const auto& [reason, runs] : result.unchecked) {
    json["unchecked"].push_back(occurrences_to_json({{"reason", reason}}, runs));
  }
  for (const auto& [signature, runs] : result.tolerated) {
    json["tolerated"].push_back(occurrences_to_json(server_signature_to_json(signature), runs));
    json["tolerated"].back()["outcome"] = result.tolerated_outcomes.at(signature);
  }
  for (const auto& [signature, runs] : result.known) {
    json["known"].push_back(occurrences_to_json(server_signature_to_json(signature), runs));
  }
  for (std::size_t i = 0; i < result.findings.size(); ++i) {
    json["findings"].push_back(server_finding_to_json(result.findings[i], commands[i]));
  }
  return json;
}

std::string format_campaign_junit(const fuzz::server::CampaignResult& result,
                                  const std::vector<FindingCommands>& commands) {
  std::vector<TestReportCase> cases;
  for (const std::string& check : result.checks) {
    TestReportCase& test_case = cases.emplace_back();
    test_case.file = check;
    test_case.dialect = result.server;
    test_case.note = format_frequency_increases(result) + format_campaign_statistics(result);
    if (result.status == Status::inconclusive) {
      test_case.status = ExitStatus::inconclusive;
      test_case.summary = describe_campaign_verdict(result);
    }
    for (std::size_t i = 0; i < result.findings.size(); ++i) {
      if (result.findings[i].signature.check != check) continue;
      test_case.status = ExitStatus::failure;
      if (test_case.summary.empty()) test_case.summary = result.findings[i].explanation;
      test_case.text += format_server_finding(result.findings[i], commands[i]);
    }
  }
  return format_junit_xml(cases);
}

std::string format_server_trace(const sim::Trace& trace, const std::string& path) {
  return fmt::format(
      "Recorded run on {}\n\n{}: {}\n\n{}\n{}Logs:       in the .log files beside this "
      "trace\nReproduce:  {}\n",
      find_trace_setting(trace, "server"), red("VIOLATED"), printable(trace.property),
      format_server_events(trace, SIZE_MAX),
      wrap_text("Severity:   ", find_trace_setting(trace, "severity") + ": " +
                                    find_trace_setting(trace, "outcome")),
      make_reproduce_command(trace, path));
}

Json server_trace_to_json(const sim::Trace& trace, const std::string& path) {
  Json json{{"format", "slotlab-show-server/1"}, {"property", trace.property}};
  for (const char* name : {"server", "severity", "outcome"}) {
    json[name] = find_trace_setting(trace, name);
  }
  json["reproduce"] = make_reproduce_command(trace, path);
  json["events"] = server_events_to_json(trace);
  return json;
}

std::string format_baseline(fuzz::server::Baseline baseline) {
  auto& signatures = baseline.signatures;
  std::ranges::sort(signatures);
  signatures.erase(std::unique(signatures.begin(), signatures.end()), signatures.end());
  Json json{{"format", kBaselineFormat},
            {"runs", baseline.counts.runs},
            {"failing_runs", baseline.counts.failing_runs},
            {"known", Json::array()}};
  for (const auto& signature : signatures)
    json["known"].push_back(server_signature_to_json(signature));
  return format_json(json);
}

fuzz::server::Baseline read_baseline(const std::string& path) {
  const auto make_error = [&](const std::string& problem) {
    return InputError(path, {}, problem + "; expected a baseline.json from fuzz --server --out");
  };
  fuzz::server::Baseline baseline;
  auto& [signatures, counts] = baseline;
  try {
    const auto limit_depth = [&](int depth, Json::parse_event_t, Json&) {
      if (depth > 8) throw make_error("too deeply nested");
      return true;
    };
    const Json json = Json::parse(scenario::read_file(path), limit_depth);
    if (json.at("format") != kBaselineFormat) throw make_error("unknown format");
    const auto read_count = [&](const Json& value, std::uint64_t max) {
      if (value.is_number_unsigned() && value <= max) return value.get<std::uint64_t>();
      throw make_error("invalid number of runs");
    };
    if (json.contains("runs")) {
      counts.runs = read_count(json.at("runs"), UINT32_MAX);
      for (const auto& entry : json.at("failing_runs").items()) {
        counts.failing_runs[entry.key()] = read_count(entry.value(), counts.runs);
      }
    }
    for (const Json& entry : json.at("known")) {
      const auto severity = sim::parse_severity(entry.at("severity").get<std::string>());
      if (!severity)
        throw make_error(fmt::format("entry {}: unknown severity", signatures.size() + 1));
      signatures.push_back({entry.at("property").get<std::string>(), *severity,
                            entry.at("detail").get<std::string>(),
                            entry.at("operations").get<std::vector<std::string>>()});
      std::ranges::sort(signatures.back().operations);
    }
  } catch (const Json::exception& error) {
    const auto* syntax = dynamic_cast<const Json::parse_error*>(&error);
    throw make_error(syntax != nullptr ? fmt::format("invalid JSON at byte {}", syntax->byte)
                                       : "a key is missing or has the wrong type");
  }
  return baseline;
}

}  // namespace slotlab::cli
