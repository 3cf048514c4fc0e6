// The report of `slotlab check --server`: the replays of counterexamples, and the random runs.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/properties/violation_text.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/question/decision_text.h"
#include "tools/cli/commands/report/campaign_report.h"
#include "tools/cli/commands/report/compare_report.h"
#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/check_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/verdicts.h"
#include "tools/servers/confirm/server_check.h"

namespace slotlab::cli {
namespace {

using replay::ReplayResult;

struct ServerAnswer {
  const CheckResult& check;
  const TextOptions& options;
  const ServerEvidence& result = *check.server()->evidence;
  const CheckResult* model = check.jobs.back().model.get();
};

constexpr std::array kVerdictNames = {"confirmed", "recovered", "diverged", "inconclusive"};

std::string format_replay_position(const ReplayResult& replay) {
  if (replay.event == 0) return "in the initial state";
  return replay.event > replay.run_length ? "after the last event"
                                          : fmt::format("at event {}", replay.event);
}

// Returns the first lines after the banner of a crash report, or else the last lines of the log.
std::vector<std::string_view> select_log_lines(std::string_view log) {
  constexpr std::size_t kMaxLines = 4;
  const std::size_t banner = log.rfind("BUG REPORT START");
  const bool has_crashed = banner != log.npos;
  std::vector<std::string_view> lines = split(has_crashed ? log.substr(banner) : log, '\n');
  std::erase(lines, "");
  if (lines.size() <= kMaxLines) return lines;
  const auto first = has_crashed ? lines.begin() + 1 : lines.end() - kMaxLines;
  return {first, first + kMaxLines};
}

// Returns a clause that says what the binary has done with a run of the model.
std::string describe_confirmation(const Confirmation& confirmation, const std::string& server) {
  const ReplayResult& replay = confirmation.replay;
  const std::string run = confirmation.outcome ? "the model's counterexample" : "the model's run";
  const std::string free_run =
      fmt::format("run freely for {} s",
                  confirmation.free_time.value_or(sim::Duration{}).us / sim::seconds(1).us);
  if (confirmation.verdict == ReplayVerdict::confirmed) {
    return fmt::format("confirmed on {}: unmodified binaries take the same events{}", server,
                       confirmation.free_time
                           ? ", and the damage remains after they have " + free_run
                           : " with the same result");
  }
  if (confirmation.verdict == ReplayVerdict::recovered) {
    return fmt::format("the binaries of {} take the events of {} ({}), but recover when they {}",
                       server, run, format_violation(*confirmation.outcome), free_run);
  }
  if (replay.status != replay::ReplayStatus::diverged) {
    return printable(fmt::format("the replay of {} on {} gives no result {}: {}", run, server,
                                 format_replay_position(replay), replay.reason));
  }
  const replay::Difference& difference = replay.difference;
  return printable(fmt::format(
      "the binary of {} leaves {} {}{}: on {}, {} is {} in the model and {} on the binary", server,
      run, format_replay_position(replay), replay.event > 0 ? " (" + replay.label.text() + ")" : "",
      difference.node, difference.field.name, difference.model, difference.server));
}

// `shown` is the replay that the report is about. The others appear if they add something.
std::vector<LabelledLine> list_replays(const ServerAnswer& answer, const Confirmation* shown) {
  std::vector<LabelledLine> all;
  for (const Confirmation& each : answer.result.replays) {
    const bool is_main = &each == (shown ? shown : &answer.result.replays.front());
    if (!is_main && each.verdict == ReplayVerdict::confirmed && !answer.options.verbose) continue;
    std::vector<std::string> lines = {
        (!is_main ? each.property + ": "
         : answer.check.told && answer.check.told_example()->timed &&
                 each.verdict == ReplayVerdict::confirmed
             ? "a run of the model is also "
             : "") +
        describe_confirmation(each, describe_binaries(answer.result.binaries))};
    const ReplayResult& replay = each.replay;
    if (!replay.uncompared_replies.empty())
      lines.push_back("not compared: the contents of the replies to " +
                      printable(fmt::to_string(fmt::join(replay.uncompared_replies, ", "))));
    for (const std::string_view line : select_log_lines(replay.log)) {
      if (each.verdict != ReplayVerdict::confirmed) lines.push_back("log: " + printable(line));
    }
    all.push_back({"Server", join(lines, "\n")});
  }
  return all;
}

Json confirmation_to_json(const Confirmation& confirmation) {
  const ReplayResult& replay = confirmation.replay;
  Json json = {
      {"property", text_or_null(confirmation.property)},
      {"counterexample", confirmation.outcome.has_value()},
      {"status", kVerdictNames.at(static_cast<std::size_t>(confirmation.verdict))},
      {"events", replay.run_length},
      {"compared",
       {{"states", replay.states}, {"replies", replay.replies}, {"packets", replay.packets}}},
      {"uncompared_replies", replay.uncompared_replies},
      {"free_run_us", confirmation.free_time ? Json(confirmation.free_time->us) : Json()}};
  if (confirmation.verdict == ReplayVerdict::inconclusive) json["reason"] = replay.reason;
  if (replay.status == replay::ReplayStatus::confirmed) return json;
  json["event"] = replay.event;
  json["event_text"] = replay.label.text();
  if (replay.status != replay::ReplayStatus::diverged) return json;
  json["node"] = replay.difference.node;
  json["field"] = replay.difference.field.name;
  json["model"] = replay.difference.model;
  json["server"] = replay.difference.server;
  json["log"] = replay.log;
  return json;
}

std::string describe_model(const ServerAnswer& answer, bool has_failed) {
  const std::string& obstacle = answer.result.obstacle;
  if (!answer.model)
    return obstacle.empty() ? "" : "it cannot run this scenario, since " + obstacle;
  const Decision& decision = answer.model->decision;
  const bool is_missed =
      has_failed && decision.answer != Answer::fail && decision.status == AnalysisStatus::passed;
  return (is_missed                                 ? "It has missed this failure. "
          : decision.answer == Answer::inconclusive ? "no answer; "
                                                    : "") +
         describe_answer(*answer.model);
}

std::vector<std::string> list_server_doubts(const ServerAnswer& answer) {
  std::vector<std::string> doubts;
  for (const Confirmation& each : answer.result.replays) {
    if (answer.result.leaves_doubt(each))
      append_if_absent(doubts,
                       describe_confirmation(each, describe_binaries(answer.result.binaries)));
  }
  if (answer.result.is_model_undecided)
    doubts.push_back("the model gives no answer: " + describe_inconclusive(answer.model->coverage));
  return doubts;
}

FindingCommands make_finding_commands(const ServerAnswer& answer, const Example& example) {
  const TextOptions& parts = answer.options;
  const bool is_trace = !answer.model && answer.result.obstacle.empty();  // It has its seed.
  if (is_trace) return {parts.check_command};
  return {fmt::format("{} --seed {} --runs 1", parts.check_command, example.finding.seed.value()),
          parts.trace.empty() ? "" : "slotlab show " + quote_path(parts.trace)};
}

const Confirmation* find_shown_replay(const ServerEvidence& result) {
  return result.shown_replay ? &result.replays[*result.shown_replay] : nullptr;
}

// For a trace of the model.
std::string format_replay(const ServerAnswer& answer, const std::vector<std::string>& doubts) {
  const AnalysisStatus status = answer.check.decision.status;
  const Confirmation* const failure = answer.result.find_failure();
  return (status == AnalysisStatus::passed
              ? format_banner(green("PASS"), "The binary takes the events of the trace.")
              : format_sample_banner(status, failure ? failure->outcome : std::nullopt,
                                     map_to_vector(doubts, make_sentence))) +
         "\n" + format_lines(list_replays(answer, find_shown_replay(answer.result)));
}

}  // namespace

ServerText word_servers(const CheckResult& check, const std::string& command, bool verbose) {
  const TextOptions options{.verbose = verbose, .check_command = command};
  const ServerAnswer answer{check, options};
  const ServerEvidence& result = answer.result;
  ServerText text{.lines = list_replays(answer, find_shown_replay(result))};
  if (check.decision.status == AnalysisStatus::inconclusive)
    text.doubts = list_server_doubts(answer);
  // The answer of a binary that has left a counterexample says nothing about that run.
  if (check.server()->has_diverged)
    text.warning = "The model has a failure, but the binary diverges from that run.";
  if (!result.runs) return text;
  const run::CampaignResult& runs = *result.runs;
  if (check.decision.status == AnalysisStatus::inconclusive)
    append_range(text.doubts, list_campaign_doubts(runs));
  if (result.shows_runs) {
    text.lines.insert(text.lines.begin(),
                      {"Model", describe_model(answer, has_failure(runs.endings))});
    text.coverage = fmt::format("There is no failure in a sample of {}.", describe_campaign(runs));
  }
  if (has_failure(runs.endings)) {
    const Example& worst = list_worst_first(runs.endings).front()->examples.front();
    const std::uint64_t count = worst.finding.runs;
    text.lines.push_back(
        {"Runs",
         fmt::format("Of {}, {} like --seed {}. To repeat it: {}", describe_campaign(runs),
                     count == 1 ? "one fails," : format_number(count) + " fail",
                     worst.finding.seed.value(), make_finding_commands(answer, worst).reproduce)});
  } else if (!result.shows_runs) {
    text.lines.push_back({"Runs", describe_campaign(runs) + "; none fails"});
  }
  append_range(text.lines, list_campaign_gaps(runs));
  if (!runs.unchecked_keys.empty())
    text.warning +=
        (text.warning.empty() ? "" : "\n") + describe_unchecked_keys(runs.unchecked_keys);
  return text;
}

void add_server_report(const CheckResult& check, const TextOptions& options,
                       CommandReport& report) {
  const ServerAnswer answer{check, options};
  const ServerEvidence& result = answer.result;
  CommandReport runs{.unchecked = list_server_doubts(answer)};
  if (result.runs) {
    const std::string model = describe_model(answer, has_failure(result.runs->endings));
    runs = make_campaign_report(*result.runs,
                                std::bind_front(make_finding_commands, std::cref(answer)),
                                format_answer_line("Model", model), runs.unchecked);
  }
  report.findings.insert(result.shows_runs ? report.findings.begin() : report.findings.end(),
                         runs.findings.begin(), runs.findings.end());
  report.unchecked.insert(report.unchecked.begin(), runs.unchecked.begin(), runs.unchecked.end());
  merge_assumptions(runs.assumptions, report.assumptions);
  if (const Example* const told = check.told_example(); told && !report.trace)
    std::tie(report.trace, report.logs) = std::tie(told->saved.trace, told->saved.logs);
  const cluster::ServerBinary& binary = result.binaries.at("");
  Json& json =
      report.details["server"] = {{"path", binary.path},
                                  {"product", binary.product},
                                  {"version", binary.version()},
                                  {"replays", map_to_vector(result.replays, confirmation_to_json)},
                                  {"runs", result.runs ? runs.details : Json()}};
  if (result.dialect) json["rules"] = measured_rules_to_json(*result.dialect);

  TestReportCase& test = report.cases.front();
  const bool has_passed = report.status == AnalysisStatus::passed;
  const std::string text = result.shows_runs ? runs.text : format_replay(answer, runs.unchecked);
  test.statistics = format_count(result.replays.size(), "replay") + ", " +
                    format_count(result.runs ? result.runs->runs : 0, "random run");
  test.note = has_passed ? strip_colours(text) : "";
  if (report.status == AnalysisStatus::failed && !report.findings.empty()) {
    const Json& first = report.findings.front();
    test.summary = first.at("outcome");
    test.severity =
        check.told ? std::optional(check.told_finding()->violation.severity) : std::nullopt;
  } else if (!report.unchecked.empty()) {
    test.summary = report.unchecked.front();
  }
  if (!answer.model) report.text = text;
  if (!answer.model && !has_passed) test.text = text;
  if (result.shows_runs && options.verbose) report.text += format_campaign_details(*result.runs);
  if (result.dialect && options.verbose) report.text += format_measured_dialect(*result.dialect);
  if (!options.quiet || answer.model) return;
  report.text = format_sample_banner(report.status, {},
                                     {make_sentence(has_passed ? test.statistics : test.summary)});
  if (result.runs && !result.runs->unchecked_keys.empty())
    report.text += describe_unchecked_keys(result.runs->unchecked_keys) + "\n";
}

}  // namespace slotlab::cli
