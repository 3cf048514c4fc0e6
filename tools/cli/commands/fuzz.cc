// `slotlab fuzz`: searches random runs of a scenario or of generated scenarios, on the model or on
// server binaries. A violation on the model is reported in the same form as by `slotlab check`.
#include "tools/analysis/fuzz/fuzz.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "models/protocol/dialect.h"
#include "models/scenario/load.h"
#include "sim/base/atomic_file.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/analysis/check/violation.h"
#include "tools/analysis/fuzz/server/counterexample.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/mpi_context.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/check_summary.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/server_fuzz_report.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

// Generated scenarios are small and numerous, so each gets fewer and shorter runs by default.
constexpr std::uint64_t kRunsPerGeneratedScenario = 64;
constexpr std::uint64_t kEventsPerGeneratedRun = 200;
constexpr std::uint64_t kGeneratedScenarios = 300;

struct FuzzOptions {
  std::optional<std::string> file;  // A scenario. If unset, scenarios are generated.
  std::optional<std::string> property, dialect;
  std::optional<sim::Severity> fail_on;
  std::optional<std::uint64_t> runs, seed, events, count;
  std::optional<std::string> trace;    // Output file.
  std::optional<std::string> out;      // Output directory.
  std::vector<std::string> servers;    // If not empty, binaries run instead of the model.
  std::optional<std::string> against;  // An older binary; its violations are not reported.
  std::optional<std::size_t> stop_at;  // Waits for a debugger at this event (1-based).
  unsigned threads = 1;
  sim::Budget budget;
  ReportOptions report;
};

fuzz::RunOptions make_fuzz_run_options(const FuzzOptions& options) {
  fuzz::RunOptions run{.threads = options.threads, .budget = options.budget};
  run.seed = options.seed.value_or(run.seed);
  run.runs = options.runs.value_or(options.file ? run.runs : kRunsPerGeneratedScenario);
  run.max_events = options.events.value_or(options.file ? run.max_events : kEventsPerGeneratedRun);
  if (options.fail_on) run.fail_on = *options.fail_on;
  return run;
}

// Returns "DIRECTORY/violation-N" for the lowest N that has neither a scenario nor a trace.
std::string find_unused_stem(const std::string& directory) {
  for (std::size_t number = 1;; ++number) {
    std::string stem = fmt::format("{}/violation-{}", directory, number);
    if (!sim::path_exists(stem + ".yaml") && !sim::path_exists(stem + ".trace")) {
      return stem;
    }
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
  require_writable("--out", find_unused_stem(directory) + ".yaml");
}

fuzz::FuzzResult compute_fuzz_result(const FuzzOptions& options) {
  const Interrupt interrupt;
  ProgressLine progress;
  fuzz::RunOptions run = make_fuzz_run_options(options);
  if (!options.file) {
    const std::string dialect = options.dialect.value_or(protocol::kDefaultDialect);
    require_dialect(dialect);
    if (options.out) create_output_directory(*options.out);
    return fuzz::fuzz_generated_scenarios(dialect, options.count.value_or(kGeneratedScenarios), run,
                                          progress.make_context());
  }
  CheckTarget target = load_target(*options.file, options.dialect, SearchKind::exact);
  if (options.property) {
    run.property = find_property_index(*target.space, *options.property, "--property");
  }
  return fuzz::fuzz_scenario(std::move(target), run, progress.make_context());
}

std::string format_fuzz_command(const FuzzOptions& options, std::uint64_t seed) {
  std::string text =
      options.file ? fmt::format("slotlab fuzz {} --seed {}", shell_quote(*options.file), seed)
                   : fmt::format("slotlab fuzz --seed {} --count 1", seed);
  if (options.runs) text += fmt::format(" --runs {}", *options.runs);
  if (options.events) text += fmt::format(" --events {}", *options.events);
  if (options.fail_on) text += fmt::format(" --fail-on {}", severity_name(*options.fail_on));
  if (options.property) text += " --property " + shell_quote(*options.property);
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  return text;
}

// Writes the files that --trace or --out requests. Returns the path of the trace, or "".
std::string save_fuzz_finding(const FuzzOptions& options, const fuzz::Finding& finding) {
  sim::Trace trace = make_trace(finding.target, finding.result, *finding.result.selected_property);
  std::string path = options.trace.value_or("");
  if (options.out) {
    const std::string stem = find_unused_stem(*options.out);
    path = stem + ".trace";
    trace.scenario_path = stem + ".yaml";
    write_file("--out", trace.scenario_path, finding.scenario);
  }
  if (!path.empty() && is_root_rank()) sim::write_trace(trace, path);  // Only one MPI rank writes.
  return path;
}

std::string format_affected_scenarios(const fuzz::Finding& finding) {
  constexpr std::size_t kMaxListed = 5;
  std::vector<std::string> listed;
  for (const auto& [seed, operations] : finding.occurrences) {
    if (listed.size() < kMaxListed) listed.push_back(fmt::format("seed {} ({})", seed, operations));
  }
  if (finding.occurrences.size() > kMaxListed) listed.emplace_back("...");
  return fmt::format("{}: {}", format_count(finding.occurrences.size(), "scenario"),
                     fmt::join(listed, ", "));
}

// Returns the report of `check`, with the command that repeats the search.
ReportedFinding report_fuzz_finding(const FuzzOptions& options, const fuzz::Finding& finding,
                                    const std::string& trace_path) {
  Report check = summarize_check(finding.target, finding.result);
  ReportedFinding reported = check.findings.front();
  reported.seed = finding.seed;
  reported.commands.reproduce = format_fuzz_command(options, finding.seed);
  reported.details = check.details["properties"][*finding.result.selected_property];
  const AnswerParts parts{.trace = trace_path, .suggests_trace = options.file.has_value()};
  reported.text = format_answer(finding.target, finding.result, parts);
  reported.text += "Repeat:   " + reported.commands.reproduce + "\n";
  if (!options.file) {
    reported.text += wrap_text("Found in: ", format_affected_scenarios(finding));
    reported.details["scenario"] = finding.scenario;
    for (const auto& [seed, operations] : finding.occurrences) {
      reported.details["found_in"].push_back({{"seed", seed}, {"operations", operations}});
    }
  }
  return reported;
}

std::string summarize_search_without_findings(const fuzz::FuzzResult& result) {
  std::string text = "no violation";
  if (!result.tolerated.empty()) {  // These violations are milder than --fail-on.
    const auto worst = std::ranges::max(result.tolerated, {}, &properties::Violation::severity);
    text += fmt::format(" worse than {}", sim::severity_name(worst.severity));
  }
  text += " in " + format_count(result.statistics.runs, "run");
  if (!result.coverage_gap.empty()) text += ", but " + result.coverage_gap;
  return text + format_early_stop(result.stopped_by);
}

std::string describe_documented_loss(const fuzz::FuzzResult& result) {
  const auto* loss = find_first_if(result.tolerated, &properties::Violation::is_documented_loss);
  return loss ? format_headline(*loss) : "";
}

std::string format_search_extent(const fuzz::FuzzResult& result) {
  std::string text;
  for (const properties::Violation& each : result.tolerated) {
    text +=
        wrap_text("Also:     ", fmt::format("a {0} violation of {1} (see it with --fail-on {0})",
                                            sim::severity_name(each.severity), each.property));
  }
  const fuzz::RunStatistics& counts = result.statistics;
  std::string checked = format_count(counts.runs, "random run");
  if (counts.scenarios > 0)
    checked += " of " + format_count(counts.scenarios, "generated scenario");
  checked += ", " + format_count(counts.events, "event") + format_early_stop(result.stopped_by);
  if (counts.unsettled_runs > 0) {
    checked += fmt::format("; liveness was not checked in {}, because no state repeated",
                           format_count(counts.unsettled_runs, "run"));
  }
  text += wrap_text("Checked:  ", checked);
  return text + wrap_text("Assumes:  ", join_assumptions(result.assumptions));
}

Json fuzz_result_to_json(const FuzzOptions& options, const fuzz::FuzzResult& result) {
  const fuzz::RunStatistics& counts = result.statistics;
  return {{"target", value_or_null(options.file)},
          {"title", result.title},
          {"dialect", result.dialect},
          {"stopped_by", result.stopped_by ? Json(sim::to_text(*result.stopped_by)) : Json()},
          {"statistics",
           {{"scenarios", counts.scenarios},
            {"runs", counts.runs},
            {"unsettled_runs", counts.unsettled_runs},
            {"events", counts.events}}},
          {"tolerated", map_to_vector(result.tolerated, tolerated_to_json)}};
}

Report run_model_fuzz(const FuzzOptions& options) {
  if (options.file && options.out) {
    throw InputError("fuzz: FILE excludes --out unless --server is given");
  }
  if (options.trace) require_writable("--trace", *options.trace);
  const fuzz::FuzzResult result = compute_fuzz_result(options);
  Report report{.format = "slotlab-fuzz/4",
                .status = result.status,
                .assumptions = result.assumptions,
                .details = fuzz_result_to_json(options, result)};
  if (!result.coverage_gap.empty()) report.unchecked.push_back(result.coverage_gap);
  std::vector<std::string> checks;  // the JUnit cases
  for (const fuzz::Finding& finding : result.findings) {
    const std::string trace_path = save_fuzz_finding(options, finding);
    const ReportedFinding reported = report_fuzz_finding(options, finding, trace_path);
    report.findings.push_back(reported);
    report.text += reported.text + "\n";
    append_if_absent(checks, reported.property);
  }
  const std::string summary = summarize_search_without_findings(result);
  const std::string scope = format_search_extent(result);
  if (result.findings.empty()) {
    checks.push_back(result.title);
    report.text = format_sample_banner(result.status, describe_documented_loss(result), {summary});
    report.text += "\n" + wrap_text("Scenario: ", result.title);
    if (options.trace) {
      write_err(
          fmt::format("slotlab: nothing was found, so '{}' was not written\n", *options.trace));
    }
  }
  report.text += scope;
  add_check_cases(report, checks, {.dialect = result.dialect, .summary = summary, .note = scope});
  return report;
}

fuzz::server::CampaignOptions make_campaign_options(const FuzzOptions& options) {
  fuzz::server::CampaignOptions campaign;
  if (options.file) campaign.scenario = scenario::load_file(*options.file);
  campaign.binaries = load_servers(options.servers);
  if (options.against) {
    campaign.old_binaries = campaign.binaries;
    // Replace only the default binary, which has the empty name.
    campaign.old_binaries[""] = cluster::validate_server(*options.against, &Interrupt::flag());
  }
  campaign.seed = options.seed.value_or(campaign.seed);
  const bool has_time_limit = options.budget.max_seconds > 0;
  campaign.runs = options.runs.value_or(has_time_limit ? UINT64_MAX : campaign.runs);
  if (options.fail_on) campaign.fail_on = *options.fail_on;
  if (options.stop_at) {
    if (options.runs != 1u) throw InputError("fuzz: --stop-at requires --runs 1");
    campaign.breakpoint = {*options.stop_at, std::bind_front(wait_for_debugger, *options.stop_at)};
  }
  campaign.threads = options.threads;
  campaign.budget = options.budget;
  return campaign;
}

// Returns the command that repeats a finding. `seed` is unset if the finding comes from a replay of
// the model's counterexample, not from a random run.
std::string format_server_command(const FuzzOptions& options,
                                  const std::optional<std::string>& file,
                                  std::optional<std::uint64_t> seed) {
  std::string text = "slotlab fuzz" + (file ? " " + shell_quote(*file) : "");
  for (const std::string& server : options.servers) text += " --server " + shell_quote(server);
  if (options.fail_on) text += fmt::format(" --fail-on {}", severity_name(*options.fail_on));
  return seed ? fmt::format("{} --seed {} --runs 1", text, *seed) : text;
}

// With --out, saves the scenario, trace and logs. Returns the commands to repeat and show the run.
FindingCommands save_server_finding(const FuzzOptions& options,
                                    const fuzz::server::Finding& finding) {
  if (!options.out) {
    std::optional<std::uint64_t> seed;
    if (finding.occurrences.runs > 0) seed = finding.occurrences.seed;
    return {format_server_command(options, options.file, seed), ""};
  }
  const std::string stem = find_unused_stem(*options.out);
  sim::Trace trace = finding.trace;
  trace.scenario_path = stem + ".yaml";
  const std::string reproduce = format_server_command(options, trace.scenario_path, trace.seed);
  write_file("--out", trace.scenario_path, trace.scenario_text);
  if (is_root_rank()) sim::write_trace(trace, stem + ".trace");
  for (const auto& [name, log] : finding.logs) {
    write_file("--out", fmt::format("{}.{}.log", stem, name), log);
  }
  return {reproduce, "slotlab show " + shell_quote(stem + ".trace")};
}

// Makes the random runs. With a scenario file, also replays the model's counterexample.
fuzz::server::CampaignResult run_server_campaign(const FuzzOptions& options,
                                                 const fuzz::server::CampaignOptions& campaign) {
  const Interrupt interrupt;
  ProgressLine progress;
  const AnalysisContext context = progress.make_context();
  const bool wants_particular_runs = options.seed || options.stop_at;
  if (!options.file || wants_particular_runs) return fuzz::server::fuzz_servers(campaign, context);
  // A failing replay of the model's counterexample skips the random runs, so --runs puts it last.
  const bool is_replay_first = !options.runs;
  return fuzz::server::fuzz_with_counterexample(campaign, is_replay_first, context);
}

Report run_server_fuzz(const FuzzOptions& options) {
  const fuzz::server::CampaignOptions campaign = make_campaign_options(options);
  if (options.out) create_output_directory(*options.out);
  const fuzz::server::CampaignResult result = run_server_campaign(options, campaign);
  const std::vector<FindingCommands> commands = map_to_vector(
      result.findings, [&](const auto& finding) { return save_server_finding(options, finding); });
  return make_server_fuzz_report(options.file, result, commands);
}

ExitStatus run_fuzz(const FuzzOptions& options) {
  options.report.check_files();
  if (options.file && (is_textbook(*options.file) || is_trace_file(*options.file))) {
    throw InputError(fmt::format("fuzz: '{}' is a {}, expected a scenario file", *options.file,
                                 is_textbook(*options.file) ? "textbook model" : "trace"));
  }
  return write_report(options.servers.empty() ? run_model_fuzz(options) : run_server_fuzz(options),
                      options.report);
}

void declare_random_search_options(CLI::App& command, FuzzOptions& options) {
  add_count(command, "--runs", options.runs, {.min = 1, .max = 1'000'000'000'000},
            "Runs per scenario (default: 10000; 64 without FILE); with --server, in "
            "total (default: 1000, or until --max-time)");
  add_count(command, "--seed", options.seed, {.min = 0}, "First seed (default: 1)");
  add_count(command, "--events", options.events, {.min = 1, .max = 1'000'000},
            "Maximum random events per run (default: 600; 200 without FILE)");
  add_fail_on(command, options.fail_on);
  move_to_group(command, "Random search", {"--runs", "--seed", "--events", "--fail-on"});
}

void declare_generator_options(CLI::App& command, FuzzOptions& options) {
  add_count(command, "--count", options.count, {.min = 1, .max = 1'000'000'000},
            "Number of scenarios to generate (default: 300)");
  add_value(command, "--out", "DIR", options.out,
            "Write a scenario and a trace for each violation to DIR; with --server, also the "
            "logs");
  command.get_option("--count")->group("Generated scenarios (without FILE)")->excludes("FILE");
  command.get_option("--out")->group("Violations (without FILE, or with --server)");
}

void declare_server_options(CLI::App& command, FuzzOptions& options) {
  CLI::Option* const server =
      add_server(command, options.servers, "Run this server binary instead of the model");
  server->excludes("--property", "--dialect", "--trace", "--events", "--count");
  add_value(command, "--against", "PATH", options.against,
            "Report only the violations that this older binary does not have")
      ->needs(server);
  add_stop_at(command, options.stop_at)->needs(server);
  move_to_group(command, "Server binaries", {"--server", "--against", "--stop-at"});
}

void declare_fuzz_options(CLI::App& command, FuzzOptions& options) {
  command.add_option("FILE", options.file,
                     "Scenario to search (default: generate scenarios with concurrent operations)");
  add_property(command, options.property, "Check only this property")->needs("FILE");
  add_dialect(command, options.dialect,
              fmt::format("Server version to model (default: from the scenario, or {})",
                          protocol::kDefaultDialect));
  add_trace(command, options.trace)->needs("FILE");
  add_json(command, options.report.json);
  add_junit(command, options.report.junit);
  declare_random_search_options(command, options);
  declare_generator_options(command, options);
  declare_server_options(command, options);
  add_threads(command, options.threads);
  add_time(command, options.budget);
}

}  // namespace

void add_fuzz(Program& program) {
  program.add({.name = "fuzz",
               .group = kExploreGroup,
               .description = "Search random schedules and concurrent operations for violations",
               .examples = "  slotlab fuzz manual/wrong-order\n"
                           "  slotlab fuzz --count 10 --out violations\n"
                           "  slotlab fuzz --server redis-server --runs 10 --out violations"},
              declare_fuzz_options, run_fuzz);
}

}  // namespace slotlab::cli
