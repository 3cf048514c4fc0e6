// `slotlab check`: answers a question about the documented migration or a scenario. Each case,
// which is one scenario in one dialect, goes through check_case(). A single case gets a full
// report. A list of dialects gets one line for each, and several files run as a regression suite.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "tools/analysis/cause/run_summary.h"
#include "tools/analysis/cause/variants.h"
#include "tools/analysis/search/trace_replay.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/suite_report.h"
#include "tools/cli/report/verdicts.h"
#include "tools/cli/server_check.h"

namespace slotlab::cli {
namespace {

struct CheckOptions {
  std::vector<std::string> paths;  // Scenario files, directories, textbook:SPEC or one trace.
  Variation variation;             // Changes to the scenario, such as --crash and --order.
  std::optional<std::string> out;  // Output path for the scenario.
  SearchOptions search;
  std::optional<std::string> dialect;   // Overrides the scenario's dialects.
  std::optional<std::string> trace;     // Output path for the trace.
  std::optional<std::string> property;  // Property whose trace to report.
  std::optional<std::string> goal;      // A state to reach; replaces the properties.
  ReportOptions report;
  bool quiet = false;
  bool verbose = false;
  bool skips_frequency = false;
  bool all_nodes = false;  // Do not prune the masters that the scenario does not involve.
  ServerCheckOptions server_options;
  std::shared_ptr<ServerCheck> server;  // Made from `server_options`; may be null.
};

// Without a file, returns the documented migration.
CheckTarget load_case(const CheckOptions& options, const std::optional<std::string>& file,
                      std::optional<std::string> dialect) {
  if (options.server && !options.dialect) dialect = options.server->measure_dialect();
  CheckTarget target = load_varied_target(file, options.variation, dialect, options.search.kind);
  if (options.server && options.trace)
    require_writable_logs(*options.trace, target.scenario->node_names());
  save_scenario(options.out, target, options.search.max_delays);
  // Pruning removes uninvolved masters. A goal may name any node, so it needs them all.
  if (options.goal) set_reachability_goal(*options.goal, target);
  if (!options.all_nodes && !options.goal) prune_bystanders(target);
  if (options.search.fail_on) target.has_expectations = false;  // They count every violation.
  return target;
}

// How much of a case is shown: a suite has only verdicts, and a list of dialects one line for each.
enum class Detail : std::uint8_t { verdict, line, full };

// A scenario with its own properties asks for their verdicts, and gets timed runs only on request.
// With --server, --seed and --stop-at select a run with random timing, and --against a difference.
bool wants_timed_runs(const CheckOptions& options, const CheckTarget& target) {
  const ServerCheckOptions& given = options.server_options;
  if (!target.scenario || options.goal || options.skips_frequency) return false;
  if (options.server && (given.seed || given.stop_at || given.against)) return false;
  if (has_default_checks(target)) return true;
  return target.scenario->timing != scenario::TimingSpec() || (given.runs && !options.server);
}

// Completes the report of the search. Its failure is printed first, since no run can change it.
CaseReport add_timed_runs(CaseReport report, const CheckOptions& options, const CheckTarget& target,
                          Detail detail, const AnalysisContext& context) {
  const BriefAnswer searched = report.brief;
  const bool has_failed = searched.answer == Answer::fail;
  const bool is_shown = options.report.json || (detail != Detail::verdict && !options.quiet);
  if (!wants_timed_runs(options, target) || (has_failed && !is_shown)) return report;
  if (has_failed && detail == Detail::full && !options.report.json)
    write_out(std::exchange(report.result->text, ""));
  frequency::EstimateOptions timed{options.server_options.runs,
                                   options.server_options.seed.value_or(1)};
  if (options.server) timed.backend = options.server->make_backend();
  const auto estimate = frequency::estimate_frequency(target, timed, options.search, context);
  const BriefAnswer answer = frequency::combine_answers(searched, estimate, options.search.fail_on);
  report = apply_estimate(std::move(report), estimate, answer);
  if (!is_shown) return report;
  const auto example =
      frequency::find_example(target, estimate, searched, answer, options.search.budget);
  report.result->text += "\n" + format_estimate(estimate, searched, example);
  return report;
}

CaseReport check_case(CheckOptions options, const SuiteCase& question, Detail detail) {
  const bool is_single = detail == Detail::full;  // Some analyses are only for the full report.
  if (detail == Detail::verdict) options.search.budget.stopwatch = {};  // Each case of a suite.
  const auto file = question.file.empty() ? std::nullopt : std::optional(question.file);
  const bool is_varied = options.variation != Variation{};
  AnswerParts parts{.trace = options.trace.value_or(""),
                    .suggests_trace = is_single,
                    .verbose = options.verbose,
                    .quiet = options.quiet};
  ProgressLine progress(!options.quiet);
  const AnalysisContext context = progress.make_context(
      is_single ? "" : question.file + " " + question.dialect.value_or("") + ": ");
  if (options.server && file && options.server->skips_search(*file)) {
    if (is_varied || options.out || options.goal || options.property || options.search.max_delays ||
        (options.dialect && is_trace_file(*file))) {
      throw InputError(*file +
                       ": it runs on the binary as it is; omit the options that vary, save or "
                       "search a scenario");
    }
    return options.server->check_file(*file, parts, context);
  }

  CheckTarget target = load_case(options, file, question.dialect);
  std::optional<std::size_t> selected;
  if (options.goal) selected = 0;  // The goal is then the only property.
  if (options.property)
    selected = find_property_index(*target.space, *options.property, "--property");
  SearchResult result = search_target(target, options.search, context);
  result.selected_property = selected;
  const std::optional<std::size_t> reported = find_reported_property(result);
  if (options.property && !reported)
    write_err(fmt::format("slotlab: '{}' has no counterexample or witness\n", *options.property));

  const bool prints_answer = is_single && !options.quiet && !options.report.json;
  if (prints_answer || options.report.json || options.server || result.status != Status::passed)
    explain_violations(target, options.search.budget, result);
  if (prints_answer && reported && result.violations[*reported])
    parts.fixes = find_fixes(target, result, *reported, options.search);
  if (prints_answer) parts.comparison = compare_with_documented(target, result, options.search);
  CaseReport report = options.server
                          ? options.server->check_model(
                                target, result, is_varied ? std::nullopt : file, parts, context)
                          : make_case_report(target, result, parts);
  if (!options.server) {
    report.result->text =
        prints_answer ? format_answer(target, result, parts) : format_verdicts(target, result);
  }
  progress.clear();
  return add_timed_runs(std::move(report), options, target, detail, context);
}

// In a suite, an invalid file or an interrupt fails only its own case.
CaseReport check_suite_case(const CheckOptions& options, const SuiteCase& question) try {
  if (Interrupt::flag())
    return make_unchecked_case(ExitStatus::inconclusive, "not checked: interrupted");
  return check_case(options, question, Detail::verdict);
} catch (const InputError& error) {
  return make_unchecked_case(ExitStatus::bad_input, error.what(), error.at().line);
}

// Rejects a report path that names a scenario in an input directory. The general check,
// require_distinct_files(), compares only the arguments themselves.
void validate_report_path(std::string_view flag, const std::optional<std::string>& path,
                          const Suite& suite) {
  std::vector<std::string> files = map_to_vector(suite.cases, &SuiteCase::file);
  append_range(files, suite.omitted);
  for (const std::string& file : files) {
    std::error_code ignored;
    if (!path || !std::filesystem::equivalent(*path, file, ignored)) continue;
    throw InputError(
        fmt::format("{}: {}: this file is also an input; choose another path", flag, *path));
  }
}

ExitStatus check_as_suite(const CheckOptions& options) {
  if (options.paths.empty() || options.variation != Variation{}) {
    throw InputError(
        "check: a suite, --junit and --sarif check files as they are; save a variant with --out "
        "first");
  }
  // With --server, each file is checked once, with the rules of the binary.
  const Suite suite =
      make_suite(options.paths, options.dialect, /*uses_listed_dialects=*/!options.server);
  validate_report_path("--junit", options.report.junit, suite);
  validate_report_path("--sarif", options.report.sarif, suite);
  options.report.check_files();
  std::size_t columns = 0;
  for (const SuiteCase& question : suite.cases) columns = std::max(columns, question.file.size());
  std::vector<CaseReport> reports;
  for (const SuiteCase& question : suite.cases) {
    CaseReport& report = reports.emplace_back(check_suite_case(options, question));
    report.file = question.file;
    report.dialect = question.dialect.value_or("");
    const bool should_print = !options.quiet || report.status != ExitStatus::success;
    if (should_print && !options.report.json) write_out(format_case_report(report, columns));
  }
  write_report(summarize_suite(suite, reports), options.report);
  return combine_case_statuses(reports);
}

ExitStatus run_check(const CheckOptions& given) {
  CheckOptions options = given;
  const bool is_suite = options.paths.size() > 1 || options.report.junit || options.report.sarif ||
                        std::ranges::any_of(options.paths, is_scenario_directory);
  const bool has_dialect_list = options.dialect && contains(*options.dialect, ',');
  const bool selects_run = options.out || options.trace || options.property || options.goal ||
                           options.server_options.stop_at;
  if (selects_run && (is_suite || has_dialect_list)) {
    throw InputError(
        "check: --goal, --out, --property, --stop-at and --trace require a single scenario and "
        "dialect, without --junit or --sarif");
  }
  if (options.trace) require_writable("--trace", *options.trace, sim::kTraceFile);
  const Interrupt interrupt;  // In this scope, SIGINT only sets the flag that stops the work.
  if (!options.server_options.servers.empty()) {
    if (has_dialect_list) throw InputError("--server: a binary has one dialect; omit the list");
    options.server = make_server_check(options.server_options, options.search);
  }
  if (is_suite) return check_as_suite(options);

  const std::string file = options.paths.empty() ? "" : options.paths.front();
  if (has_dialect_list) {
    if (options.verbose)
      throw InputError("--verbose: a list of dialects gives one line for each; name one dialect");
    std::vector<CaseReport> reports;
    for (const std::string& dialect : split_dialects(*options.dialect))
      reports.emplace_back(check_case(options, {file, dialect}, Detail::line)).dialect = dialect;
    return write_report(make_dialects_report(reports), options.report);
  }
  const CaseReport report = check_case(options, {file, options.dialect}, Detail::full);
  if (options.trace && report.trace) save_run(*options.trace, *report.trace, report.logs);
  if (options.trace && !report.trace)
    write_err(fmt::format("slotlab: no counterexample; '{}' was not written\n", *options.trace));
  return write_report(*report.result, options.report);
}

void declare(CLI::App& command, CheckOptions& options) {
  command.add_option(
      "PATH", options.paths,
      "Scenario files, directories or names from slotlab list; with "
      "--server, also a script or a trace. Default: the documented migration of slot 7 from A to "
      "B on three masters and three replicas of Redis 8, with a crash of any node");
  add_dialect(command, options.dialect,
              "Server version to model, or a list such as redis-8,valkey-9");
  add_server_check(command, options.server_options);
  add_count(command, "--runs", options.server_options.runs, {.min = 1, .max = frequency::kMaxRuns},
            "Number of timed runs that estimate how often damage occurs (default: 200, on a binary "
            "20), and of the runs of a binary with random timing (default: 50)");
  command.add_flag("--no-frequency", options.skips_frequency, "Make no such estimate");
  add_count(command, "--seed", options.server_options.seed, {.min = 0},
            "Seed of the first run (default: 1)");
  add_count(command, "--delays", options.search.max_delays, {.max = sim::kMaxDelays},
            "Check only the runs in which a link, timer or node is held back at most K "
            "times (default: as many as the budget allows)")
      ->type_name("K");
  add_fail_on(command, options.search.fail_on)
      ->description(
          "Mildest violation that fails: transient, documented or permanent (default: permanent, "
          "or any of a property that the scenario names)");
  add_trace(command, options.trace)
      ->description(
          "Save the trace to FILE, for replay with slotlab show, and the logs of a failing "
          "binary next to it");
  auto* quiet = command.add_flag("--quiet", options.quiet, "Print only verdicts and assumptions");
  command.add_flag("--verbose", options.verbose, "Also print every verdict, event and bound")
      ->excludes(quiet);
  add_json(command, options.report.json);
  add_fault_options(command, options.variation);
  add_scenario_options(command, options.variation, options.out);
  add_property(command, options.property,
               "Property whose trace to print and save (default: a violated property)");
  add_junit(command, options.report.junit);
  add_file_option(command, "--sarif", options.report.sarif, "Write the failures to FILE as SARIF");
  add_enum<SearchKind>(
      command, "--search", "KIND", options.search.kind, kSearchKinds,
      "Search the reduced (exact) or unreduced (full) state space; verdicts are equal "
      "(default: exact, full for textbook models)");
  command.add_flag("--all-nodes", options.all_nodes,
                   "Search the nodes that the scenario does not involve like all others");
  add_threads(command, options.search.threads);
  add_count(command, "--max-depth", options.search.max_depth, {.max = UINT32_MAX - 1},
            "Limit the search depth to N events");
  add_limits(command, options.search);
  add_value(command, "--goal", "GOAL", options.goal,
            "Instead of checking the properties, find a run that reaches a state, such "
            "as 'A.owner(7) = B and B.state = down'")
      ->excludes("--property", "--out");
  move_to_group(command, kExpertGroup,
                {"--property", "--goal", "--fail-on", "--junit", "--sarif", "--all-nodes",
                 "--stop-at", "--max-depth", "--search"});
}

}  // namespace

void add_check(Program& program) {
  program.add({.name = "check",
               .group = kExploreGroup,
               .description = "Find out whether a migration can lose a slot or a key",
               .examples = "  slotlab check --crash B --between 4,5\n"
                           "  slotlab check --order 1,2,3,5,4,6 --out mine.yaml\n"
                           "  slotlab check --masters 4 --slots 0-99 --keys 100\n"
                           "  slotlab check epochs/collision\n"
                           "  slotlab check redirections/moved-ask-tryagain\n"
                           "  slotlab check --crash B --between 3,4 --server redis-server"},
              declare, run_check);
}

}  // namespace slotlab::cli
