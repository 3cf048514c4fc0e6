// `slotlab fuzz`: generates scenarios and runs them at random, on the model or on server binaries.
#include "tools/check/fuzz/fuzz.h"

#include <fmt/ranges.h>

#include <filesystem>
#include <set>

#include "models/protocol/dialect.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/cli/commands/report/campaign_report.h"
#include "tools/cli/commands/report/sample_report.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/shell_quote.h"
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

std::string format_fuzz_command(const FuzzOptions& options, std::uint64_t seed) {
  std::string text = fmt::format("slotlab fuzz --seed {} --count 1", seed);
  if (options.runs) text += fmt::format(" --runs {}", *options.runs);
  if (options.events) text += fmt::format(" --events {}", *options.events);
  if (options.fail_on) text += fmt::format(" --fail-on {}", severity_name(*options.fail_on));
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  return text;
}

// If --out is given, writes the scenario, the trace and any logs. Returns their path without an
// extension, or "".
std::string save_finding(const FuzzOptions& options, SavedRun saved) {
  if (!options.out || saved.scenario.empty()) return {};
  const std::string stem = find_unused_stem(*options.out);
  write_file("--out", stem + ".yaml", kScenarioFile, saved.scenario);
  if (!saved.trace) return stem;
  saved.trace->scenario_path = stem + ".yaml";
  save_run(stem + ".trace", *saved.trace, saved.logs);
  return stem;
}

FindingCommands save_model_finding(const FuzzOptions& options, const Example& example) {
  const std::string stem = save_finding(options, example.saved);
  return {stem.empty() ? format_fuzz_command(options, example.finding.seed.value())
                       : "slotlab check " + quote_path(stem + ".yaml")};
}

CommandReport run_model_fuzz(const FuzzOptions& options, const AnalysisContext& context) {
  const std::string title = "Random combinations of cluster operations";
  const std::string dialect = options.dialect.value_or(protocol::kDefaultDialect);
  require_dialect(dialect);
  SearchOptions search;
  search.budget = options.budget;
  search.fail_on = options.fail_on.value_or(sim::Severity::permanent);
  search.sample = {options.runs.value_or(WalkSample().walks),
                   options.events.value_or(WalkSample().max_events)};
  const SeedPlan seeds{.first = options.seed.value_or(1),
                       .count = options.count.value_or(kGeneratedScenarios),
                       .noun = "scenario",
                       .workers = {options.threads, context.communicator},
                       .budget = options.budget};
  const fuzz::FuzzResult result = fuzz::check_generated_scenarios(dialect, seeds, search, context);
  const bool is_cut_short = result.stopped_by && (result.stopped_by != sim::StopCause::time ||
                                                  options.count || options.runs);
  CommandReport report{
      .format = "slotlab-fuzz/7",
      .status = result.decide_status(is_cut_short || result.walks == 0 || !result.gap.empty()),
      .assumptions = result.assumptions,
      .details = {
          {"title", title},
          {"dialect", dialect},
          {"stopped_by", result.stopped_by ? Json(sim::to_text(*result.stopped_by)) : Json()},
          {"statistics",
           {{"scenarios", result.runs},
            {"runs", result.walks},
            {"unsettled_runs", result.unsettled_walks}}}}};
  if (!result.gap.empty()) report.unchecked = {result.gap};
  const std::vector<std::string> doubts = report.unchecked;
  if (result.unsettled_walks > 0)
    report.unchecked.push_back(fmt::format("liveness in {}, because no state repeats",
                                           format_count(result.unsettled_walks, "run")));
  add_sample_report(
      result,
      {.noun = seeds.noun,
       .server = format_dialect(dialect),
       .extent = fmt::format("{} of {}{}", format_count(result.walks, "random run"),
                             format_count(result.runs, "generated scenario"),
                             format_early_stop(result.stopped_by)),
       .doubts = doubts,
       .checks = has_failure(result.endings) ? std::vector<std::string>() : std::vector{title},
       .lines = format_answer_line("Unchecked", join(report.unchecked, "; ")) +
                format_answer_line("More", "--json has every failure and the assumptions."),
       .make_commands = std::bind_front(save_model_finding, std::cref(options))},
      report);
  return report;
}

std::string format_run_command(const FuzzOptions& options, const std::string& words,
                               std::uint64_t seed) {
  return fmt::format("{} --seed {} --runs 1",
                     format_server_command(words, options.servers, options.fail_on), seed);
}

// Saves the finding if --out is given, and returns the commands that repeat and show its run.
FindingCommands save_server_finding(const FuzzOptions& options, const Example& example) {
  const std::string stem = save_finding(options, example.saved);
  if (stem.empty()) return {format_run_command(options, "fuzz", example.finding.seed.value())};
  return {format_run_command(options, "check " + quote_path(stem + ".yaml"),
                             *example.saved.trace->seed),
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
  for (const run::DamageFinding& each : result.worse) save_finding(options, each.example.saved);
  return make_damage_report(
      result, describe_compared_servers(options.servers, *options.against, options.fail_on));
}

CommandReport run_server_fuzz(const FuzzOptions& options, const AnalysisContext& context) {
  if (options.against) return run_compared_fuzz(options, context);
  const run::CampaignOptions campaign = make_campaign(options, load_servers(options.servers));
  return make_campaign_report(run::fuzz_servers(campaign, context),
                              std::bind_front(save_server_finding, std::cref(options)));
}

ExitStatus run_fuzz(const FuzzOptions& options) {
  options.report.check_files();
  if (options.out) create_output_directory(*options.out);
  const Interrupt interrupt;
  ProgressLine progress;
  const auto run = options.servers.empty() ? run_model_fuzz : run_server_fuzz;
  CommandReport report = run(options, progress.make_context());
  progress.clear();
  // A limit can end the shrinking of a run before it has a scenario.
  const auto has_scenario = [](const Json& each) { return !each.at("scenario").is_null(); };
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
