#include "tools/cli/commands/report/damage_report.h"

#include <fmt/ranges.h>

#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/cli/options.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

using run::DamageComparison, run::DamageFinding, run::DamageRates;

constexpr std::size_t kMaxListedDoubts = 3;

std::string format_damage_rates(const DamageRates& rates) {
  return fmt::format("in {} of {} of the new build, and {} of the old one",
                     format_number(rates.new_runs), format_count(rates.runs, "run"),
                     format_number(rates.old_runs));
}

std::string format_repeat_command(const DamageFinding& finding, bool is_worse,
                                  const DamageInvocation& invocation) {
  const run::DamageExample& example = finding.example;
  if (example.saved.scenario.empty()) {
    if (invocation.compare_command.empty()) return "";
    return fmt::format("{} --only {}", invocation.compare_command,
                       shell_quote(example.run.empty() ? finding.rates.experiment : example.run));
  }
  std::vector<std::string> servers = {is_worse ? invocation.new_name : invocation.old_name};
  for (const auto& [name, path] : invocation.named_servers)
    servers.push_back(name + "=" + (path == invocation.new_name ? servers.front() : path));
  const std::string command =
      example.finding.source == Finding::Source::timed_run
          ? format_server_command("show /dev/stdin", servers, {})
          : format_server_command("check /dev/stdin", servers, invocation.fail_on) + " --runs 1";
  return fmt::format("{} --seed {} <<'EOF'\n{}EOF", command, example.finding.seed.value_or(0),
                     example.saved.scenario);
}

std::string format_damage_finding(const DamageFinding& finding, bool is_worse,
                                  const DamageInvocation& invocation) {
  const run::DamageExample& example = finding.example;
  std::string text = wrap_text(
      "   ", make_sentence("with varied timing, " + describe_damage_kind(finding.rates.kind) +
                           " occurs " + format_damage_rates(finding.rates)));
  const auto add = [&](const char* label, const std::string& value) {
    if (!value.empty()) text += wrap_text(fmt::format("   {:<10}", label), printable(value));
  };
  text += "\n";
  const char* label = "Run:";
  for (const std::string& step : example.steps) add(std::exchange(label, ""), step);
  add("New:", is_worse ? example.finding.headline : example.other_end);
  add("Old:", is_worse ? example.other_end : example.finding.headline);
  label = "Cause:";
  for (const StoryLine& line : example.finding.story) add(std::exchange(label, ""), line.text);
  if (!finding.similar.empty()) {
    add("Also:",
        fmt::format("perhaps in {}, such as {}", format_count(finding.similar.size(), "other run"),
                    finding.similar.front().experiment));
  }
  const std::string command = printable_lines(format_repeat_command(finding, is_worse, invocation));
  if (command.empty()) return text + "   Repeat:   the same command makes the same runs\n";
  if (example.saved.scenario.empty()) return text + "   Repeat:   " + command + "\n";
  const bool searches = !example.has_script && example.finding.source != Finding::Source::timed_run;
  add("Repeat:",
      fmt::format("this is the run; give either build to --server{}",
                  searches ? ". Its result is in the line Runs, because the command also "
                             "searches for other failures"
                           : ""));
  return text + "\n" + command + "\n";
}

std::string format_compared_endings(const DamageComparison& result) {
  const std::array<EndingColumn, 2> columns = {
      {{"New", result.endings[1]}, {"Old", result.endings[0]}}};
  const bool lacks_old_runs = count_runs(result.endings[0]) < count_runs(result.endings[1]);
  return format_endings(columns) +
         (lacks_old_runs ? "\nThe old build skips runs in which the new one has no damage.\n" : "");
}

Json damage_rates_to_json(const DamageRates& rates) {
  return {{"name", rates.name}, {"kind", rates.kind.name},    {"run", rates.experiment},
          {"runs", rates.runs}, {"new_runs", rates.new_runs}, {"old_runs", rates.old_runs}};
}

}  // namespace

std::string describe_damage_finding(const DamageFinding& finding, bool is_worse) {
  const DamageRates& rates = finding.rates;
  const std::uint64_t own_runs = is_worse ? rates.new_runs : rates.old_runs;
  const std::uint64_t other_runs = is_worse ? rates.old_runs : rates.new_runs;
  const char *own = is_worse ? "new" : "old", *other = is_worse ? "old" : "new";
  const std::string kind = describe_damage_kind(rates.kind);
  const std::string claim =
      other_runs == 0
          ? fmt::format("the {} build has {} where the {} one does not", own, kind, other)
      : own_runs > other_runs
          ? fmt::format("the {} build has {} more often than the {} one", own, kind, other)
          : fmt::format("both builds have {}, but that of the {} one is greater", kind, own);
  const std::string& headline = finding.example.finding.headline;
  return printable(headline.empty() ? claim : claim + ": " + headline);
}

std::vector<std::string> list_damage_doubts(const DamageComparison& result) {
  std::vector<std::string> clauses;
  for (const DamageRates& each : result.undecided) {
    clauses.push_back(fmt::format("{} has {} {}, which may be chance", each.experiment,
                                  describe_damage_kind(each.kind), format_damage_rates(each)));
  }
  append_range(clauses, result.doubts);
  for (const auto& [experiment, reason] : result.unchecked)
    clauses.push_back(experiment + " has no verdict: " + reason);
  if (result.stopped_by) clauses.push_back(format_stop_cause(*result.stopped_by));
  return map_to_vector(clauses, [](const std::string& clause) { return printable(clause); });
}

std::string format_damage_findings(const DamageComparison& result,
                                   const DamageInvocation& invocation) {
  std::string text;
  for (const bool is_worse : {true, false}) {
    for (const DamageFinding& each : is_worse ? result.worse : result.better) {
      text += fmt::format("{}: {}\n{}\n", is_worse ? "Worse" : "Better", printable(each.rates.name),
                          format_damage_finding(each, is_worse, invocation));
    }
  }
  return text;
}

std::string format_damage_scope(const DamageComparison& result) {
  std::map<std::string, std::uint64_t> groups;  // the first part of the family
  for (const auto& [family, runs] : result.runs) groups[family.substr(0, family.find('/'))] += runs;
  const auto format_group = [](const auto& each) {
    return format_number(each.second) + " " +
           (each.first == run::kContinuations ? "from differences" : each.first);
  };
  std::string text;
  for (const auto& [name, runs] : result.accepted)
    text += wrap_text("Accepted:   ", printable(name) + ", in " + format_count(runs, "run"));
  for (const std::string& run : result.accepted_runs)
    text += wrap_text("Accepted:   ", printable(run) + ", which has no verdict");
  if (!groups.empty()) {
    text += wrap_text(
        "Judged:     ",
        fmt::format("{} ({}){}. Builds that do the same damage are called worse in fewer than 1 "
                    "of {} comparisons.",
                    format_count(result.count_runs(), "run"),
                    fmt::join(map_to_vector(groups, format_group), ", "),
                    result.further_runs == 0
                        ? ""
                        : fmt::format(", and {} more where they ended differently",
                                      format_number(result.further_runs)),
                    format_number(run::kComparisonsPerFalseAlarm)));
  }
  std::vector<std::string> shared;
  for (const auto& [kind, runs] : result.shared | std::views::reverse) {
    if (kind.rank != run::DamageKind::Rank::violation || shared.empty())
      shared.push_back(printable(describe_damage_kind(kind)) + " in " + format_count(runs, "run"));
  }
  if (!shared.empty()) text += wrap_text("Not new:    ", "both have " + join_with_and(shared));
  // Once the new build is worse, the other candidates are no news.
  const std::vector<std::string> doubts = list_damage_doubts(
      result.worse.empty() ? result : DamageComparison{.unchecked = result.unchecked});
  for (const std::string& each : doubts | std::views::take(kMaxListedDoubts))
    text += wrap_text("Unknown:    ", each);
  if (doubts.size() <= kMaxListedDoubts) return text;
  return text +
         fmt::format("Unknown:    {} more, which --json lists\n", doubts.size() - kMaxListedDoubts);
}

std::vector<Json> damage_findings_to_json(const std::vector<DamageFinding>& findings, bool is_worse,
                                          const DamageInvocation& invocation) {
  return map_to_vector(findings, [&](const DamageFinding& each) {
    const Finding& finding = each.example.finding;
    Json json = finding_to_json(finding, format_repeat_command(each, is_worse, invocation));
    if (!finding.has_violation()) json["property"] = each.rates.kind.name;
    json["outcome"] = describe_damage_finding(each, is_worse);
    json.update(damage_rates_to_json(each.rates));
    json.update({{"scenario", text_or_null(each.example.saved.scenario)},
                 {"steps", each.example.steps},
                 {"similar", map_to_vector(each.similar, damage_rates_to_json)}});
    return json;
  });
}

Json damage_to_json(const DamageComparison& result, const DamageInvocation& invocation) {
  Json json = {{"worse", damage_findings_to_json(result.worse, true, invocation)},
               {"better", damage_findings_to_json(result.better, false, invocation)},
               {"accepted", result.accepted},
               {"undecided", map_to_vector(result.undecided, damage_rates_to_json)},
               {"shared", Json::object()},
               {"runs", result.runs},
               {"further_runs", result.further_runs},
               {"false_alarm_probability", 1.0 / run::kComparisonsPerFalseAlarm}};
  for (const auto& [kind, runs] : result.shared)
    json["shared"][kind.name] = json["shared"].value(kind.name, std::uint64_t{0}) + runs;
  return json;
}

std::vector<TestReportCase> list_damage_cases(const DamageComparison& result,
                                              const DamageInvocation& invocation) {
  const std::string scope = format_damage_scope(result);
  std::vector<TestReportCase> cases = {{.file = "damage", .text = scope, .note = scope}};
  if (result.status() == AnalysisStatus::inconclusive) {
    cases.front().status = ExitStatus::inconclusive;
    cases.front().summary = list_damage_doubts(result).front();
  }
  for (const bool is_worse : {true, false}) {
    for (const DamageFinding& each : is_worse ? result.worse : result.better) {
      const std::string summary = describe_damage_finding(each, is_worse);
      cases.push_back({.file = (is_worse ? "worse/" : "better/") + each.rates.name,
                       .status = is_worse ? ExitStatus::failure : ExitStatus::success,
                       .summary = summary,
                       .text = format_damage_finding(each, is_worse, invocation),
                       .note = is_worse ? "" : summary});
    }
  }
  return cases;
}

std::string format_comparison_banner(const std::string& word, AnalysisStatus status,
                                     const std::string& text) {
  const auto colour = status == AnalysisStatus::passed   ? green
                      : status == AnalysisStatus::failed ? red
                                                         : yellow;
  // Wrap with the plain word, as colour codes would count as columns.
  return wrap_text(word + ": ", text).replace(0, word.size(), colour(word));
}

CommandReport make_damage_report(const DamageComparison& result,
                                 const DamageInvocation& invocation) {
  const std::vector<std::string> doubts = list_damage_doubts(result);
  std::string word = "NOT WORSE";
  std::string summary = "the new build does no more damage than the old one in " +
                        format_count(result.count_runs(), "run");
  if (!result.worse.empty()) {
    word = "WORSE";
    summary = describe_damage_finding(result.worse.front(), /*is_worse=*/true);
  } else if (!doubts.empty()) {
    word = "INCONCLUSIVE";
    summary = "it is unknown whether the new build is worse: " + doubts.front();
  } else if (!result.better.empty()) {
    word = "BETTER";
    summary = describe_damage_finding(result.better.front(), /*is_worse=*/false);
  }
  return {.format = "slotlab-against/1",
          .status = result.status(),
          .findings = damage_findings_to_json(result.worse, /*is_worse=*/true, invocation),
          .unchecked = doubts,
          .assumptions = {{"sampled", "sampled runs (not exhaustive)"}},
          .details = {{"answer", word},
                      {"headline", summary},
                      {"damage", damage_to_json(result, invocation)}},
          .text = format_comparison_banner(word, result.status(), summary) +
                  wrap_text("  new: ", printable(invocation.new_name)) +
                  wrap_text("  old: ", printable(invocation.old_name)) +
                  format_compared_endings(result) + "\n" +
                  format_damage_findings(result, invocation) + format_damage_scope(result),
          .cases = list_damage_cases(result, invocation)};
}

}  // namespace slotlab::cli
