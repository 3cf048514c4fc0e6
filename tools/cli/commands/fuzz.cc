// `slotlab fuzz`: generates scenarios and runs them at random, on the model or on server binaries.
// It ranks the kinds of failure. Those of a single scenario are reported as by `slotlab check`.
#include "tools/check/fuzz/fuzz.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "models/protocol/dialect.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/counterexample/violation.h"
#include "tools/check/question/decision_text.h"
#include "tools/cli/commands/report/server_fuzz_report.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/verdicts.h"
#include "tools/cluster/cause/chain.h"
#include "tools/servers/campaign/scenario_experiment.h"
#include "tools/servers/campaign/script_generator.h"

namespace slotlab::cli {
namespace {

constexpr std::uint64_t kGeneratedScenarios = 300;

struct FuzzOptions {
  std::optional<std::string> dialect;
  std::optional<sim::Severity> fail_on;
  std::optional<std::uint64_t> runs, seed, events, count;
  std::optional<std::string> out;      // Output directory.
  std::vector<std::string> servers;    // If not empty, binaries run instead of the model.
  std::optional<std::string> against;  // An older binary to compare with.
  unsigned threads = 1;
  sim::Budget budget;
  ReportOptions report;
};

// Returns "DIRECTORY/violation-N" for the lowest N that has no file, whatever its extension.
std::string find_unused_stem(const std::string& directory) {
  std::set<std::string> used;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
    const std::string name = entry.path().filename().string();
    used.insert(name.substr(0, name.find('.')));
  }
  if (error)
    throw InputError(fmt::format("--out: cannot list '{}': {}", directory, error.message()));
  for (std::size_t number = 1;; ++number) {
    const std::string stem = fmt::format("violation-{}", number);
    if (!used.contains(stem)) return directory + "/" + stem;
  }
}

void create_output_directory(const std::string& directory) {
  std::error_code error;
  const std::string without_slash = directory.substr(0, directory.find_last_not_of('/') + 1);
  if (std::filesystem::is_symlink(without_slash, error)) {  // SECURITY.md forbids writing there.
    throw InputError(
        fmt::format("--out: '{}' is a symbolic link; give the path that it points to", directory));
  }
  std::filesystem::create_directories(directory, error);
  if (error) {
    throw InputError(fmt::format("--out: cannot create '{}': {}; expected a writable directory",
                                 directory, error.message()));
  }
  require_writable("--out", find_unused_stem(directory) + ".yaml", kScenarioFile);
}

fuzz::FuzzResult compute_fuzz_result(const FuzzOptions& options, const AnalysisContext& context) {
  fuzz::FuzzRequest run{.threads = options.threads, .budget = options.budget};
  run.seed = options.seed.value_or(run.seed);
  run.runs = options.runs.value_or(run.runs);
  run.max_events = options.events.value_or(run.max_events);
  run.fail_on = options.fail_on.value_or(run.fail_on);
  run.needs_all_runs = options.count || options.runs;
  const std::string dialect = options.dialect.value_or(protocol::kDefaultDialect);
  require_dialect(dialect);
  return fuzz::fuzz_generated_scenarios(dialect, options.count.value_or(kGeneratedScenarios), run,
                                        context);
}

std::string format_fuzz_command(const FuzzOptions& options, std::uint64_t seed) {
  std::string text = fmt::format("slotlab fuzz --seed {} --count 1", seed);
  if (options.runs) text += fmt::format(" --runs {}", *options.runs);
  if (options.events) text += fmt::format(" --events {}", *options.events);
  if (options.fail_on) text += fmt::format(" --fail-on {}", severity_name(*options.fail_on));
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  return text;
}

// Writes the scenario, the trace and any logs. Returns their path without an extension.
std::string save_finding(const std::string& directory, const std::string& scenario,
                         std::optional<sim::Trace> trace,
                         const std::map<std::string, std::string>& logs = {}) {
  const std::string stem = find_unused_stem(directory);
  write_file("--out", stem + ".yaml", kScenarioFile, scenario);
  if (!trace) return stem;
  trace->scenario_path = stem + ".yaml";
  save_run(stem + ".trace", *trace, logs);
  return stem;
}

struct FoundFailure {
  properties::Violation violation;
  OutcomeKind outcome;
  std::string headline;
  std::string condition;          // " (no fault)" or ""
  std::uint64_t seed = 0;         // of its example
  std::set<std::uint64_t> seeds;  // of the scenarios that have it, as far as they are known
  std::size_t other_scenarios = 0;
};

// `extent` is like "generated scenarios on Redis 8".
std::string summarize_failures(const std::vector<FoundFailure>& failures,
                               const CommandReport& report, const std::string& extent,
                               const std::function<std::string(std::uint64_t)>& make_command) {
  std::map<std::tuple<sim::Severity, OutcomeKind, std::string>, FoundFailure, std::greater<>>
      groups;
  for (const FoundFailure& each : failures) {
    const std::string name = fmt::format("{}: {}{}", outcome_name(each.outcome),
                                         each.violation.detected_by(), each.condition);
    const auto [entry, is_new] =
        groups.try_emplace({each.violation.severity, each.outcome, name}, each);
    entry->second.seeds.insert(each.seeds.begin(), each.seeds.end());
    if (!is_new) entry->second.other_scenarios += each.other_scenarios;
  }
  const auto kinds = map_to_vector(groups, [](const auto& each) {
    const auto& [key, group] = each;
    return FailureKind{std::get<2>(key), group.seeds.size() + group.other_scenarios,
                       fmt::format("--seed {}", group.seed)};
  });
  const FoundFailure& worst = groups.begin()->second;
  const std::string headline =
      fmt::format("At worst, {}: {}.", outcome_name(worst.outcome), worst.headline);
  return format_sample_banner(report.status, {}, {headline, "Found in " + extent + "."}) +
         format_failure_kinds(kinds, "scenarios") + "\nDetails    " +
         make_command(groups.begin()->second.seed) + "\n";
}

// Saves the finding if --out is given, adds it to `report`, and returns its text.
std::string report_fuzz_finding(const FuzzOptions& options, const fuzz::ViolationGroup& finding,
                                CommandReport& report) {
  const CheckResult& check = finding.result;
  const Example& example = *check.told_example();
  const Finding& run = example.finding;
  std::string command = format_fuzz_command(options, finding.seed);
  if (options.out) {
    const std::string stem =
        save_finding(*options.out, finding.scenario, *make_example_trace(check, example));
    command = "slotlab check " + quote_path(stem + ".yaml");
  }
  Json& json = report.findings.emplace_back(finding_to_json(run, command));
  json.update(verdict_to_json(check, example.searched->result));
  json.update({{"seed", finding.seed}, {"scenario", finding.scenario}});
  for (const auto& [seed, operations] : finding.occurrences)
    json["found_in"].push_back({{"seed", seed}, {"operations", operations}});
  return format_failed_run(check.target(), run) +
         format_answer_line("Prevent", cause::describe_workaround(run.entry)) +
         format_answer_line("Setting", check.target().title) + "Repeat     " + command + "\n";
}

std::string summarize_search_without_findings(const fuzz::FuzzResult& result) {
  if (!result.coverage_gap.empty()) return result.coverage_gap;
  std::string text = "no violation";
  if (!result.tolerated.empty()) {  // These violations are milder than --fail-on.
    const auto worst = std::ranges::max(result.tolerated, {}, &properties::Violation::severity);
    text += fmt::format(" worse than {}", sim::severity_name(worst.severity));
  }
  text += " in " + format_count(result.statistics.runs, "run");
  return text + format_early_stop(result.stopped_by);
}

std::string format_search_extent(const fuzz::FuzzResult& result) {
  std::string text;
  std::set<std::string> milder;
  for (const properties::Violation& each : result.tolerated)
    milder.insert(severity_name(each.severity));
  if (!milder.empty())
    text = format_answer_line(
        "Also", fmt::format("{} violations; see --fail-on", fmt::join(milder, " and ")));
  const fuzz::RunStatistics& counts = result.statistics;
  std::string checked = format_count(counts.runs, "random run");
  if (counts.scenarios > 0)
    checked += " of " + format_count(counts.scenarios, "generated scenario");
  checked += ", " + format_count(counts.events, "event") + format_early_stop(result.stopped_by);
  if (counts.unsettled_runs > 0) {
    checked += fmt::format("; liveness was not checked in {}, because no state repeated",
                           format_count(counts.unsettled_runs, "run"));
  }
  text += format_answer_line("Searched", checked);
  if (!result.findings.empty()) text += format_answer_line("Unchecked", result.coverage_gap);
  return text + format_answer_line("More", "--json has every failure and the assumptions.");
}

Json fuzz_result_to_json(const fuzz::FuzzResult& result) {
  const fuzz::RunStatistics& counts = result.statistics;
  return {{"title", result.title},
          {"dialect", result.dialect},
          {"stopped_by", result.stopped_by ? Json(sim::to_text(*result.stopped_by)) : Json()},
          {"statistics",
           {{"scenarios", counts.scenarios},
            {"runs", counts.runs},
            {"unsettled_runs", counts.unsettled_runs},
            {"events", counts.events}}},
          {"tolerated", map_to_vector(result.tolerated, tolerated_to_json)}};
}

CommandReport run_model_fuzz(const FuzzOptions& options, const AnalysisContext& context) {
  const fuzz::FuzzResult result = compute_fuzz_result(options, context);
  CommandReport report{.format = "slotlab-fuzz/6",
                       .status = result.status,
                       .assumptions = result.assumptions,
                       .details = fuzz_result_to_json(result)};
  if (!result.coverage_gap.empty()) report.unchecked.push_back(result.coverage_gap);
  std::vector<FoundFailure> failures;
  std::vector<std::string> checks, texts;  // The checks are the JUnit cases.
  for (const fuzz::ViolationGroup& finding : result.findings) {
    report.text += texts.emplace_back(report_fuzz_finding(options, finding, report)) + "\n";
    const Finding& example = *finding.result.told_finding();
    append_if_absent(checks, example.violation.property);
    const bool has_fault = example.faults > 0;
    const auto seeds = std::views::keys(finding.occurrences);
    failures.push_back({example.violation,
                        std::max(example.kind(), OutcomeKind::unfinished),
                        example.headline,
                        has_fault ? "" : " (no fault)",
                        finding.seed,
                        {seeds.begin(), seeds.end()}});
  }
  if (!failures.empty() && options.count != 1) {
    report.text = summarize_failures(failures, report,
                                     "generated scenarios on " + format_dialect(result.dialect),
                                     std::bind_front(format_fuzz_command, options));
  }
  const std::string summary = summarize_search_without_findings(result);
  const std::string scope = format_search_extent(result);
  if (result.findings.empty()) {
    checks.push_back(result.title);
    report.text =
        format_sample_banner(result.status, find_documented_damage(result.tolerated), {summary});
    report.text += "\n" + format_answer_line("Setting", result.title);
  }
  report.text += scope;
  add_check_cases(report, checks, texts,
                  {.dialect = result.dialect, .summary = summary, .note = scope});
  return report;
}

std::string format_run_command(const FuzzOptions& options, const std::string& words,
                               std::uint64_t seed) {
  return fmt::format("{} --seed {} --runs 1",
                     format_server_command(words, options.servers, options.fail_on), seed);
}

// Saves the finding if --out is given, and returns the commands that repeat and show its run.
FindingCommands save_server_finding(const FuzzOptions& options, const run::ShrunkFailure& finding) {
  if (!options.out) return {format_run_command(options, "fuzz", finding.occurrences.seed)};
  const std::string stem =
      save_finding(*options.out, finding.trace.scenario_text, finding.trace, finding.logs);
  return {format_run_command(options, "check " + quote_path(stem + ".yaml"), *finding.trace.seed),
          "slotlab show " + quote_path(stem + ".trace")};
}

run::CampaignOptions make_campaign(const FuzzOptions& options, cluster::ServerBinaries binaries) {
  run::CampaignOptions campaign{std::move(binaries)};
  campaign.seed = options.seed.value_or(campaign.seed);
  const bool has_time_limit = options.budget.max_seconds > 0;
  campaign.runs = options.runs.value_or(has_time_limit ? UINT64_MAX : campaign.runs);
  campaign.generate = fuzz::generate_script;
  campaign.fail_on = options.fail_on;
  campaign.threads = options.threads;
  campaign.budget = options.budget;
  return campaign;
}

CommandReport run_compared_fuzz(const FuzzOptions& options, const AnalysisContext& context) {
  const run::DamageOptions builds = load_compared_servers(options.servers, *options.against);
  const run::DamageComparison result =
      compare_campaign(make_campaign(options, builds.new_binaries), builds.old_binaries, context);
  for (const run::DamageFinding& each : result.worse) {
    if (options.out && !each.example.scenario.empty())
      save_finding(*options.out, each.example.scenario, each.example.trace, each.example.logs);
  }
  return make_damage_report(
      result, describe_compared_servers(options.servers, *options.against, options.fail_on));
}

CommandReport run_server_fuzz(const FuzzOptions& options, const AnalysisContext& context) {
  if (options.against) return run_compared_fuzz(options, context);
  const run::CampaignOptions campaign = make_campaign(options, load_servers(options.servers));
  const run::CampaignResult result = run::fuzz_servers(campaign, context);
  CommandReport report = make_campaign_report(
      result, map_to_vector(result.findings, std::bind_front(save_server_finding, options)));
  if (result.findings.size() < 2 || campaign.runs == 1) return report;
  const auto failures = map_to_vector(result.findings, [](const run::ShrunkFailure& each) {
    return FoundFailure{
        each.violation,        each.violation.outcome(), format_violation(each.violation), "",
        each.occurrences.seed, {each.occurrences.seed},  each.occurrences.runs - 1};
  });
  report.text = summarize_failures(failures, report, describe_campaign(result),
                                   std::bind_front(format_run_command, options, "fuzz"));
  if (!report.unchecked.empty())
    report.text += wrap_list("Unchecked  ", report.unchecked, /*limit=*/3);
  return report;
}

ExitStatus run_fuzz(const FuzzOptions& options) {
  options.report.check_files();
  if (options.out) create_output_directory(*options.out);
  const Interrupt interrupt;
  ProgressLine progress;
  const auto run = options.servers.empty() ? run_model_fuzz : run_server_fuzz;
  CommandReport report = run(options, progress.make_context());
  progress.clear();
  // A limit can end the shrinking of a run of --against before it has a scenario.
  const auto has_scenario = [](const Json& each) { return !each.at("reproduce").is_null(); };
  if (options.out && std::ranges::any_of(report.findings, has_scenario))
    report.text +=
        format_answer_line("Saved", "in " + *options.out + ", as scenarios for slotlab check");
  return write_report(report, options.report);
}

void declare_fuzz_options(CLI::App& command, FuzzOptions& options) {
  add_dialect(command, options.dialect,
              fmt::format("Server version to model (default: {})", protocol::kDefaultDialect));
  add_count(command, "--count", options.count, {.min = 1, .max = 1'000'000'000},
            "Number of scenarios to generate (default: 300)");
  add_count(command, "--runs", options.runs, {.min = 1, .max = 1'000'000'000'000},
            "Runs per scenario (default: 64); with --server, in total (default: 1000, or until "
            "--max-time)");
  add_count(command, "--seed", options.seed, {.min = 0}, "First seed (default: 1)");
  add_count(command, "--events", options.events, {.min = 1, .max = 1'000'000},
            "Maximum random events per run (default: 200)");
  add_fail_on(command, options.fail_on);
  add_value(command, "--out", "DIR", options.out,
            "Write each failure to DIR, as a scenario for 'slotlab check' and a trace; with "
            "--server, also the logs");
  CLI::Option* const server =
      add_server(command, options.servers, "Run this server binary instead of the model");
  server->excludes("--dialect", "--events", "--count");
  add_against(command, options.against)->needs(server);
  add_json(command, options.report.json);
  add_junit(command, options.report.junit);
  add_threads(command, options.threads);
  add_time(command, options.budget);
}

}  // namespace

void add_fuzz(CommandRegistry& program) {
  program.add(
      {.name = "fuzz",
       .group = kExploreGroup,
       .description = "Generate scenarios with concurrent operations, and look for failures",
       .examples = "  slotlab fuzz --count 10 --out violations\n"
                   "  slotlab fuzz --server redis-server --runs 10 --out violations"},
      declare_fuzz_options, run_fuzz);
}

}  // namespace slotlab::cli
