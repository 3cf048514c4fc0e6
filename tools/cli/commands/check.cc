// `slotlab check`: model-checks the documented migration or scenarios. A single scenario gets an
// answer with its cause and run. Several files or a directory run as a regression suite, with one
// case per scenario and listed dialect, and a counterexample for each failing case.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "tools/analysis/cause/run_summary.h"
#include "tools/analysis/cause/variants.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/cli/commands/command.h"
#include "tools/cli/commands/options.h"
#include "tools/cli/commands/server_check.h"
#include "tools/cli/commands/variation_options.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/check_summary.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/suite_report.h"
#include "tools/cli/report/verdicts.h"
#include "tools/cli/report/wrap.h"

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
  bool all_nodes = false;  // Do not prune the masters that the scenario does not involve.
  ServerCheckOptions server_options;
  std::shared_ptr<const ServerCheck> server;  // Made from `server_options`; may be null.
};

void save_reported_trace(const std::string& path, const CheckTarget& target,
                         const CheckResult& result) {
  if (const auto reported = find_reported_property_or_witness(result)) {
    sim::write_trace(make_trace(target, result, *reported), path);
  } else {
    write_err(fmt::format("slotlab: no counterexample; '{}' was not written\n", path));
  }
}

std::optional<std::size_t> select_checked_property(const CheckOptions& options,
                                                   const CheckTarget& target) {
  if (options.goal) return 0;  // The goal is then the only property.
  if (!options.property) return std::nullopt;
  return find_property_index(*target.space, *options.property, "--property");
}

ServerReport replay_counterexamples(const CheckOptions& options, const CheckTarget& target,
                                    const CheckResult& result) {
  if (!options.server) return {};
  const Interrupt interrupt;
  return options.server->replay_counterexamples(target, result);
}

ExitStatus replay_trace_and_report(const CheckOptions& options) {
  const Interrupt interrupt;
  const CaseReport report = options.server->replay_trace(options.paths.front());
  write_out(options.report.json ? format_json(report_to_json(*report.result))
                                : report.text + (options.quiet ? "" : report.server->method));
  return report.status;
}

// Formats the results of --server. Unless `is_verbose`, one line suffices if all are confirmed.
std::string format_replays(const ServerReport& server, bool is_verbose) {
  if (server.verdicts.empty()) return {};
  if (is_verbose || server.confirmed == 0 || !server.problem.empty()) {
    return server.verdicts + server.method + "\n";  // `method` says what the verdicts mean.
  }
  return wrap_text("Server:   ",
                   "confirmed on " + server.release +
                       ": unmodified binaries run the same events with the same result");
}

// Adds what would avoid the violation, and how the procedure differs from the documented one.
void add_advice(const CheckTarget& target, const SearchOptions& search, CheckResult& result,
                AnswerParts& answer) {
  const auto reported = find_reported_property(result);
  if (reported && result.violations[*reported]) {  // A counterexample, and not a witness.
    answer.fixes = find_fixes(target, result, *reported, search);
  }
  answer.comparison = compare_with_documented(target, result, search);
  // A comparison that was cut short may have missed a difference, so the check has not passed.
  if (answer.comparison.cancelled_by && result.status == Status::passed) {
    result.status = Status::inconclusive;
    result.search.stopped_by = answer.comparison.cancelled_by;
  }
}

// Runs the search, and those further analyses whose results the chosen output shows.
CheckResult search_and_analyze(const CheckOptions& options, CheckTarget& target,
                               AnswerParts& answer) {
  const std::optional<std::size_t> selected = select_checked_property(options, target);
  const Interrupt interrupt;  // In this scope, SIGINT only sets the flag that stops the search.
  ProgressLine progress(!options.quiet);
  AnalysisContext context = progress.make_context();
  if (!options.quiet) {
    context.on_violation = [&](const sim::PropertyResult& property) {
      progress.clear();
      write_err(fmt::format(
          "slotlab: found a {} violation of {}; Ctrl-C ends the search and reports it\n",
          sim::severity_name(*property.severity), property.name));
    };
  }
  CheckResult result = check_target(target, options.search, context);
  result.selected_property = selected;
  const bool prints_answer = !options.quiet && !options.report.json;
  const bool shows_causes = prints_answer || options.report.json;
  if (shows_causes) explain_violations(target, options.search.budget, result);
  if (prints_answer) add_advice(target, options.search, result, answer);
  return result;
}

ExitStatus check_and_report(const CheckOptions& options, CheckTarget target) {
  AnswerParts answer{.trace = options.trace.value_or(""), .verbose = options.verbose};
  const CheckResult result = search_and_analyze(options, target, answer);
  if (options.property && !find_reported_property(result)) {
    write_err(fmt::format("slotlab: '{}' has no counterexample or witness\n", *options.property));
  }
  if (options.trace) save_reported_trace(*options.trace, target, result);
  const ServerReport server = replay_counterexamples(options, target, result);
  if (options.report.json) {
    Report report = summarize_check(target, result);
    if (options.server) add_server_result(report, server);
    write_out(format_json(report_to_json(report)));
  } else if (options.quiet) {
    write_out(format_verdicts(target, result) + server.verdicts);
  } else {
    answer.server = format_replays(server, options.verbose);
    answer.server_problem = server.problem;
    write_out(format_answer(target, result, answer));
  }
  return server.problem.empty() ? to_exit_status(result.status) : ExitStatus::inconclusive;
}

// Without a `path`, checks the documented migration.
ExitStatus check_one(const CheckOptions& options, const std::optional<std::string>& path) {
  if (options.trace) require_writable("--trace", *options.trace);
  const bool is_trace = path && is_trace_file(*path);
  if (is_trace && (options.variation != Variation{} || options.out || options.goal)) {
    throw InputError("a trace records its scenario; omit the options that vary or save it");
  }
  if (options.server && is_trace) return replay_trace_and_report(options);
  CheckTarget target =
      load_varied_target(path, options.variation, options.dialect, options.search.kind);
  save_scenario(options.out, target, options.search.max_delays);
  // Pruning removes uninvolved masters. A goal may name any node, so it needs them all.
  if (options.goal) set_reachability_goal(*options.goal, target);
  if (!options.all_nodes && !options.goal) prune_bystanders(target);
  return check_and_report(options, std::move(target));
}

CaseReport check_suite_scenario(const SuiteCase& test_case, CheckOptions options) {
  if (Interrupt::flag())
    return make_unchecked_case(test_case, ExitStatus::inconclusive, "not checked: interrupted");
  options.search.budget.stopwatch = {};  // The time limit applies per case.
  ProgressLine progress(!options.quiet);
  const AnalysisContext context = progress.make_context(test_case.file + ": ");
  CheckTarget target = load_target(test_case.file, test_case.dialect, options.search.kind);
  if (!options.all_nodes) prune_bystanders(target);
  CheckResult result = check_target(target, options.search, context);
  const bool shows_causes = options.report.json || result.status != Status::passed;
  if (shows_causes) explain_violations(target, options.search.budget, result);
  const AnswerParts answer{.suggests_trace = false, .verbose = options.verbose};
  CaseReport report = make_case_report(test_case, target, result, answer);
  if (options.server)
    add_server_report(report, options.server->replay_counterexamples(target, result));
  return report;
}

CaseReport run_suite_case(const SuiteCase& test_case, const CheckOptions& options) {
  try {
    return options.server && is_trace_file(test_case.file)
               ? options.server->replay_trace(test_case.file)
               : check_suite_scenario(test_case, options);
  } catch (const InputError& error) {
    return make_unchecked_case(test_case, ExitStatus::bad_input, error.what(), error.at().line);
  }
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

void validate_suite_options(const CheckOptions& options) {
  if (options.paths.empty() || options.variation != Variation{} || options.out) {
    throw InputError(
        "check: a suite, --junit and --sarif check files as they are; save a variant with --out "
        "first");
  }
  for (const auto& [flag, given] :
       {std::pair("--trace", options.trace), std::pair("--property", options.property),
        std::pair("--goal", options.goal)}) {
    if (!given) continue;
    throw InputError(
        fmt::format("check: {} requires a single scenario file and cannot be combined with "
                    "--junit or --sarif",
                    flag));
  }
  options.report.check_files();
}

ExitStatus check_as_suite(const CheckOptions& options) {
  validate_suite_options(options);
  const Interrupt interrupt;
  const Suite suite = make_suite(options.paths, options.dialect);
  validate_report_path("--junit", options.report.junit, suite);
  validate_report_path("--sarif", options.report.sarif, suite);
  std::size_t columns = 0;
  for (const SuiteCase& test_case : suite.cases) columns = std::max(columns, test_case.file.size());

  std::vector<CaseReport> reports;
  for (const SuiteCase& test_case : suite.cases) {
    const CaseReport& report = reports.emplace_back(run_suite_case(test_case, options));
    const bool should_print = !options.quiet || report.status != ExitStatus::success;
    if (should_print && !options.report.json) write_out(format_case_report(report, columns));
  }
  write_report(summarize_suite(suite, reports), options.report);
  return combine_case_statuses(reports);
}

void validate_server_options(const CheckOptions& options, bool is_single) {
  if (options.server_options.stop_at && !is_single) {
    throw InputError(
        "--stop-at requires a single file and cannot be combined with --junit or --sarif");
  }
  if (std::ranges::any_of(options.paths, is_textbook)) {
    throw InputError("--server: a textbook model cannot run on a server; omit the option");
  }
  const bool selects_run =
      options.dialect || options.property || options.trace || options.search.max_delays;
  if (selects_run && std::ranges::any_of(options.paths, is_trace_file)) {
    throw InputError(
        "--server: a trace is replayed as recorded; omit --dialect, --delays, --property and "
        "--trace");
  }
}

// Checks one scenario on each dialect of a list, and prints one line for each.
ExitStatus check_each_dialect(const CheckOptions& options, const std::optional<std::string>& path) {
  if (options.out || options.trace || options.property || options.goal || options.verbose) {
    throw InputError(
        "--dialect: a list gives one line for each; name one dialect to use --goal, "
        "--out, --property, --trace or --verbose");
  }
  const std::vector<std::string> dialects = split_dialects(*options.dialect);
  std::vector<CheckTarget> targets;  // All are loaded first, so that bad input is reported at once.
  for (const std::string& dialect : dialects) {
    targets.push_back(load_varied_target(path, options.variation, dialect, options.search.kind));
  }
  const Interrupt interrupt;
  std::vector<CheckResult> results;
  for (CheckTarget& loaded : targets) {
    CheckTarget target = std::move(loaded);  // Frees the memory of its search before the next one.
    if (!options.all_nodes) prune_bystanders(target);
    ProgressLine progress(!options.quiet);
    results.push_back(
        check_target(target, options.search, progress.make_context(target.dialect + ": ")));
  }
  return write_report(make_dialects_report(dialects, results), options.report);
}

ExitStatus run_check(const CheckOptions& given) {
  CheckOptions options = given;
  options.search.allow_bounded = true;  // Permits delay bounding and random walks.
  const bool is_single = options.paths.size() <= 1 && !options.report.junit &&
                         !options.report.sarif &&
                         std::ranges::none_of(options.paths, is_scenario_directory);
  const bool has_dialect_list = options.dialect && contains(*options.dialect, ',');
  if (!options.server_options.servers.empty()) {
    if (has_dialect_list) throw InputError("--server: a binary has one dialect; omit the list");
    validate_server_options(options, is_single);
    const bool has_only_traces =  // A trace records its dialect.
        !options.paths.empty() && std::ranges::all_of(options.paths, is_trace_file);
    options.server_options.measures_dialect = !options.dialect && !has_only_traces;
    options.server = make_server_check(options.server_options);
    if (!options.dialect) options.dialect = options.server->dialect();
  }
  if (!is_single) return check_as_suite(options);
  const auto path = options.paths.empty() ? std::nullopt : std::optional(options.paths.front());
  return has_dialect_list ? check_each_dialect(options, path) : check_one(options, path);
}

void declare(CLI::App& command, CheckOptions& options) {
  command.add_option(
      "PATH", options.paths,
      "Scenario files, directories or names from slotlab list; with "
      "--server, also a trace. Default: the documented migration of slot 7 from A to "
      "B on three masters and three replicas of Redis 8, with a crash of any node");
  add_dialect(command, options.dialect,
              "Server version to model, or a list such as redis-8,valkey-9");
  add_server_check(command, options.server_options);
  add_count(command, "--delays", options.search.max_delays, {.max = sim::kMaxDelays},
            "Check only the runs in which a link, timer or node is held back at most K "
            "times (default: as many as the budget allows)")
      ->type_name("K");
  add_trace(command, options.trace);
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
                {"--property", "--goal", "--junit", "--sarif", "--all-nodes", "--stop-at",
                 "--max-depth", "--search"});
}

}  // namespace

void add_check(Program& program) {
  program.add({.name = "check",
               .group = kExploreGroup,
               .description = "Find out whether a migration can lose a slot or a key",
               .examples = "  slotlab check --crash B --between 4,5\n"
                           "  slotlab check --order 1,2,3,5,4,6 --out mine.yaml\n"
                           "  slotlab check --masters 4 --slots 0-99\n"
                           "  slotlab check epochs/collision\n"
                           "  slotlab check redirections/moved-ask-tryagain\n"
                           "  slotlab check demo/wrong-order --server redis-server"},
              declare, run_check);
}

}  // namespace slotlab::cli
