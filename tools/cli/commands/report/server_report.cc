// The report of `slotlab check --server`: the replays of counterexamples, and the random runs.

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "models/properties/violation_text.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/confirm/server_check.h"
#include "tools/analysis/judge/event_clause.h"
#include "tools/analysis/judge/trace_replay.h"
#include "tools/cli/commands/report/compare_report.h"
#include "tools/cli/commands/report/server_fuzz_report.h"
#include "tools/cli/report/answer_banner.h"
#include "tools/cli/report/check_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/verdicts.h"

namespace slotlab::cli {
namespace {

using replay::ReplayResult;

struct ServerAnswer {
  const CheckResult& check;
  const AnswerParts& parts;
  const ServerEvidence& result = *check.server->evidence;
  const std::optional<SearchResult>& model = check.search;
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

// Returns "redis 8.8.0", or with named binaries "redis 8.8.0 and redis 7.2.11".
std::string describe_binaries(const cluster::ServerBinaries& binaries) {
  std::vector<std::string> names;
  for (const auto& [name, binary] : binaries) append_if_absent(names, binary.description());
  return join_with_and(names);
}

// Returns a clause that says what the binary has done with a run of the model.
std::string describe_confirmation(const Confirmation& confirmation, const std::string& server) {
  const ReplayResult& replay = confirmation.replay;
  const std::string run = confirmation.outcome ? "the model's counterexample" : "the model's run";
  const std::string free_run =
      fmt::format("run freely for {} s",
                  confirmation.free_time.value_or(sim::Duration{}).us / sim::seconds(1).us);
  if (confirmation.verdict == ReplayVerdict::confirmed) {
    return fmt::format(
        "confirmed on {}: unmodified binaries take the same events{}{}", server,
        confirmation.free_time ? ", and the damage remains after they have " + free_run
                               : " with the same result",
        confirmation.is_old ? "; this is not new, since the old binary fails too" : "");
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
std::string format_replays(const ServerAnswer& answer, const Confirmation* shown) {
  std::string text;
  for (const Confirmation& each : answer.result.replays) {
    const bool is_main = &each == (shown ? shown : &answer.result.replays.front());
    if (!is_main && each.verdict == ReplayVerdict::confirmed && !answer.parts.verbose) continue;
    std::vector<std::string> lines = {
        (is_main ? "" : each.property + ": ") +
        describe_confirmation(each, describe_binaries(answer.result.binaries))};
    const ReplayResult& replay = each.replay;
    if (!replay.uncompared_replies.empty())
      lines.push_back("not compared: the contents of the replies to " +
                      printable(fmt::to_string(fmt::join(replay.uncompared_replies, ", "))));
    for (const std::string_view line : select_log_lines(replay.log)) {
      if (each.verdict != ReplayVerdict::confirmed) lines.push_back("log: " + printable(line));
    }
    text += format_answer_line("Server", join(lines, "\n"));
  }
  return text;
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
  const BriefAnswer brief = make_brief_answer(*answer.model);
  if (brief.answer == Answer::fail) return describe_answer(brief);
  const bool is_missed = has_failed && brief.status == Status::passed;
  if (is_missed) return "it has missed this failure; " + describe_answer(brief);
  const char* const prefix = brief.answer == Answer::inconclusive ? "no answer; " : "";
  return prefix + describe_answer(brief);
}

std::string describe_server_sizes(const AnswerScope& scope, const BriefAnswer& verdict) {
  if (scope.masters == 0) return {};
  const std::string larger = scope.other_masters > scope.masters
                                 ? fmt::format(" (and {} on the model)", scope.other_masters)
                                 : "";
  const std::string damage = verdict.violation ? "" : describe_unjudged_damage(verdict);
  const bool is_unfinished = !verdict.violation && verdict.kind() == OutcomeKind::unfinished;
  return fmt::format(
      "{}{}On {}{}, ",
      is_unfinished ? "Unfinished in " + verdict.format_share(verdict.kind()) + " of timed runs. "
                    : "",
      damage.empty() ? "" : damage + " ", format_count(scope.masters, "master"), larger);
}

std::vector<std::string> list_doubts(const ServerAnswer& answer) {
  std::vector<std::string> doubts;
  for (const Confirmation& each : answer.result.replays) {
    if (answer.result.leaves_doubt(each))
      append_if_absent(doubts,
                       describe_confirmation(each, describe_binaries(answer.result.binaries)));
  }
  if (answer.result.is_model_undecided)
    doubts.push_back("the model gives no answer: " + describe_inconclusive(*answer.model));
  return doubts;
}

std::vector<FindingCommands> list_finding_commands(const ServerAnswer& answer) {
  const AnswerParts& parts = answer.parts;
  return map_to_vector(answer.result.runs->findings, [&](const run::Finding& each) {
    const bool is_trace = !answer.model && answer.result.obstacle.empty();  // It has its seed.
    if (is_trace) return FindingCommands{parts.check_command};
    return FindingCommands{
        fmt::format("{} --seed {} --runs 1", parts.check_command, each.occurrences.seed),
        parts.trace.empty() ? "" : "slotlab show " + shell_quote(parts.trace)};
  });
}

// Words the answer if it is a run of the model, or if there are no random runs.
Report make_replay_report(const ServerAnswer& answer, const Confirmation* shown) {
  const ServerEvidence& result = answer.result;
  Report report{.status = result.status(), .unchecked = list_doubts(answer)};
  for (const Confirmation& each : result.replays) {
    if (!each.is_failure) continue;
    const auto& summary = answer.model ? answer.model->violations[*each.index] : std::nullopt;
    report.findings.push_back({each.property, each.outcome->severity,
                               summary ? summary->headline : format_with_excuse(*each.outcome),
                               summary ? join_with_spaces(summary->list_causes()) : ""});
  }
  AnswerParts parts = answer.parts;
  parts.server = format_replays(answer, shown);
  if (result.runs) {
    const Report runs = make_campaign_report(*result.runs, list_finding_commands(answer));
    append_range(report.findings, runs.findings);
    report.details = runs.details;
    const std::string failure = runs.findings.empty()
                                    ? "none fails"
                                    : fmt::format("the one with --seed {} fails too: {}",
                                                  result.runs->findings.front().occurrences.seed,
                                                  runs.findings.front().outcome);
    parts.server += format_answer_line("Runs", describe_campaign(*result.runs) + "; " + failure);
  }
  if (answer.model && (shown || report.unchecked.empty() || result.has_unexpected_goal)) {
    SearchResult model = *answer.model;
    if (shown) model.selected_property = shown->index;
    parts.is_confirmed_failure = shown && shown->is_failure;
    report.text = format_answer(answer.check.target(), model, parts);
  } else if (report.status == Status::passed) {
    report.text = format_banner(green("PASS"), "The binary takes the events of the trace.") + "\n" +
                  parts.server;
  } else {
    const Confirmation* const failure = result.find_failure();
    report.text = format_sample_banner(report.status, failure ? failure->outcome : std::nullopt,
                                       map_to_vector(report.unchecked, make_sentence)) +
                  "\n" + parts.server;
  }
  return report;
}

}  // namespace

CaseReport make_server_report(const CheckResult& check, const AnswerParts& parts) {
  const ServerAnswer answer{check, parts};
  const ServerEvidence& result = answer.result;
  const Confirmation* const shown =
      result.shown_replay ? &result.replays[*result.shown_replay] : nullptr;
  const bool has_failed_run = result.runs && !result.runs->findings.empty();
  const bool has_passed = check.verdict.status == Status::passed;
  CaseReport report;
  Report worded;
  if (!result.shows_runs) {
    worded = make_replay_report(answer, shown);
    if (shown && answer.model)
      report.trace = make_trace(answer.check.target(), *answer.model, *shown->index);
  } else {
    const AnswerScope scope = answer.model ? answer.model->scope : AnswerScope();
    const std::string lines = format_answer_line("Model", describe_model(answer, has_failed_run)) +
                              format_replays(answer, shown);
    worded = make_campaign_report(
        *result.runs, list_finding_commands(answer), lines, list_doubts(answer),
        check.server->has_diverged ? "" : describe_server_sizes(scope, check.verdict));
    if (parts.verbose) worded.text += format_campaign_details(*result.runs);
    if (has_failed_run) {
      report.trace = result.runs->findings.front().trace;
      report.logs = result.runs->findings.front().logs;
    }
  }
  const Report of_model =
      answer.model ? summarize_check(answer.check.target(), *answer.model) : Report{};
  Json details = of_model.details;
  const cluster::ServerBinary& binary = answer.result.binaries.at("");
  details["server"] = {{"path", binary.path},
                       {"product", binary.product},
                       {"version", binary.version()},
                       {"replays", map_to_vector(result.replays, confirmation_to_json)},
                       {"runs", result.runs ? worded.details : Json()}};
  if (result.dialect) details["server"]["rules"] = measured_rules_to_json(*result.dialect);
  merge_assumptions(of_model.assumptions, worded.assumptions);
  report.result = {kCheckFormat,       result.status(), worded.findings, worded.unchecked,
                   worded.assumptions, details,         worded.text};
  report.statistics = format_count(result.replays.size(), "replay") + ", " +
                      format_count(result.runs ? result.runs->runs : 0, "random run");
  if (has_passed) report.note = strip_colours(worded.text);
  if (!has_passed) report.text = worded.text;
  if (!worded.findings.empty()) {
    report.summary = worded.findings.front().outcome;
    report.severity = worded.findings.front().severity;
  } else if (!worded.unchecked.empty()) {
    report.summary = worded.unchecked.front();
  }
  if (result.dialect && parts.verbose)
    report.result->text += format_measured_dialect(*result.dialect);
  if (parts.quiet) {
    report.result->text = format_sample_banner(
        result.status(), {}, {make_sentence(has_passed ? report.statistics : report.summary)});
    if (result.runs) report.result->text += format_unchecked_keys(result.runs->unchecked_keys);
  }
  return report;
}

}  // namespace slotlab::cli
