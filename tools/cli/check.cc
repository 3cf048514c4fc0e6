// `slotlab check`: answers a question about the documented migration or a scenario. Each case,
// which is one scenario in one dialect, goes through check_case(). A single case gets a full
// report. A list of dialects gets one line for each, and several files run as a regression suite.
#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "tools/check/question/check.h"
#include "tools/check/saved/trace_file.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/check_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/web/server/browser.h"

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
  std::optional<std::string> ending;    // The row of the table whose run to report.
  std::optional<std::string> goal;      // A state to reach; replaces the properties.
  std::optional<std::uint64_t> runs, seed;
  ReportOptions report;
  bool quiet = false;
  bool verbose = false;
  bool open = false;
  bool skips_frequency = false;
  bool is_unreduced = false;
  ServerCheckOptions server_options;
  std::shared_ptr<Servers> server;  // Made from `server_options`; may be null.
};

// How much of a case is shown: a suite has only verdicts, and a list of dialects one line for each.
enum class Detail : std::uint8_t { verdict, line, full };

WantedEvidence select_evidence(const CheckOptions& options, Detail detail) {
  const bool prints_all = detail == Detail::full && !options.quiet && !options.report.json;
  return {.causes = true,
          .expected_causes =
              prints_all || options.report.json || options.server || options.open || options.ending,
          .joined_runs = options.report.json || options.verbose || options.server,
          .story = !options.quiet || options.trace,
          .all_stories = detail == Detail::full && (options.report.json || options.open),
          .plot = options.open,
          .comparison = detail == Detail::full};
}

// Returns the option that leaves out the timed runs, or null. --stop-at and --goal ask about one
// run.
const char* find_option_without_timed_runs(const CheckOptions& options) {
  if (options.server_options.stop_at) return "--stop-at";
  if (options.goal) return "--goal";
  return options.skips_frequency ? "--no-frequency" : nullptr;
}

// Rejects an option for a stage that does not run.
void require_effective_options(const CheckOptions& options) {
  const auto reject = [](bool is_given, const char* option, const char* cause) {
    if (is_given && cause != nullptr)
      throw InputError(fmt::format("{}: it has no effect with {}; omit it", option, cause));
  };
  const bool has_scenario =
      options.paths.empty() || !std::ranges::all_of(options.paths, is_textbook);
  const char* const textbook = has_scenario ? nullptr : "a textbook model";
  const char* const untimed = textbook ? textbook : find_option_without_timed_runs(options);
  const bool has_random_runs = !options.server_options.servers.empty() && !options.goal;
  reject(options.runs && !has_random_runs, "--runs", untimed);
  reject(options.seed && !has_random_runs, "--seed", untimed);
  reject(options.variation.traffic && !options.out, "--traffic", untimed);
  const char* const against = options.server_options.against ? "--against" : nullptr;
  reject(options.open, "--open", against);
  reject(options.ending.has_value(), "--ending", against ? against : textbook);
  reject(options.goal.has_value(), "--goal", against);
  reject(options.property.has_value(), "--property", against);
  reject(options.server_options.stop_at.has_value(), "--stop-at", against);
  reject(options.is_unreduced, "--no-reduction", textbook);
  reject(options.search.fail_on.has_value(), "--fail-on", options.goal ? "--goal" : textbook);
}

// Loads the case, which is the documented migration if it has no file, and saves it for --out
// if its size is known.
Question make_question(const CheckOptions& options, SuiteCase given, Detail detail) {
  Question question{.search = options.search,
                    .property = options.property,
                    .ending = options.ending,
                    .goal = options.goal,
                    .is_unreduced = options.is_unreduced,
                    .has_open_size = given.file.empty() && !options.variation.states_size(),
                    .runs = options.runs,
                    .seed = options.seed,
                    .servers = options.server.get(),
                    .wants = select_evidence(options, detail)};
  if (detail != Detail::verdict && (options.report.json || !options.quiet)) {
    question.wants.recoveries = detail == Detail::full;
    question.wants.alternatives = {
        given.file.empty() ? std::optional(options.variation) : std::nullopt,
        /*varies_server=*/detail == Detail::full, options.seed.value_or(1)};
  }
  if (find_option_without_timed_runs(options)) question.timed_runs = TimedRuns::none;
  // In a suite, each case has its own time limit, and the measurement that all share has none.
  const bool is_suite = detail == Detail::verdict;
  if (is_suite) question.search.budget.stopwatch = {};
  const auto file = given.file.empty() ? std::nullopt : std::optional(given.file);
  if (options.server && file && options.server->skips_search(*file)) {
    if (options.variation != Variation{} || options.out || options.goal || options.property ||
        options.ending || options.open || options.search.max_delays || options.is_unreduced ||
        options.search.kind || options.search.max_depth || options.search.max_states ||
        (options.dialect && is_trace_file(*file))) {
      throw InputError(
          *file +
          ": it runs on the binary as it is; omit the options that vary, open, save or "
          "search a scenario");
    }
    if (options.trace && !is_trace_file(*file))
      require_writable_logs(*options.trace, scenario::load_file(*file).node_names());
    question.file = *file;
    return question;
  }
  if (options.server && !options.dialect) {
    given.dialect = options.server->measure_dialect(
        is_suite ? sim::Budget{.interrupt = &Interrupt::flag()} : options.search.budget);
    if (is_suite) question.search.budget.stopwatch = {};
  }
  question.target = load_varied_target(file, options.variation, given.dialect, options.search.kind);
  if (options.goal && options.variation.nodes)
    question.goal = replace_addresses("--goal", *options.goal, question.target->whole());
  if (options.open && question.target->is_textbook())
    throw InputError("--open: a textbook model has no nodes to show; omit the option");
  if (options.server && options.trace)
    require_writable_logs(*options.trace, question.target->scenario->node_names());
  if (options.out) require_writable("--out", *options.out, kScenarioFile);
  if (!question.has_open_size)
    save_scenario(options.out, *question.target, options.search.max_delays);
  return question;
}

TextOptions make_text_options(const CheckOptions& options, const std::string& file, bool is_full) {
  const std::vector<std::string>& servers = options.server_options.servers;
  const bool is_file = !file.empty() && options.variation == Variation{};
  std::string unused = "run.yaml";
  for (int number = 2; sim::path_exists(unused); ++number)
    unused = fmt::format("run-{}.yaml", number);
  std::string show = "show " + quote_path(is_file ? file : options.out.value_or(unused));
  if (options.dialect) show += " --dialect " + shell_quote(*options.dialect);
  std::string check = "check " + quote_path(file);
  if (options.dialect) check += " --dialect " + shell_quote(*options.dialect);
  if (options.search.max_delays) check += fmt::format(" --delays {}", *options.search.max_delays);
  return {.verbose = options.verbose,
          .quiet = options.quiet && is_full,
          .trace = options.trace.value_or(""),
          .check_command = is_file ? format_server_command(check, servers, options.search.fail_on)
                                   : "the same command with",
          .show_command = (is_file || options.out ? "To see it: "
                                                  : "To see it, add --out " + unused + ", then: ") +
                          format_server_command(show, servers, {})};
}

AnalysisContext make_case_context(ProgressLine& progress, const SuiteCase& given, Detail detail) {
  return progress.make_context(
      detail == Detail::full ? "" : given.file + " " + given.dialect.value_or("") + ": ");
}

CommandReport check_case(const CheckOptions& options, const SuiteCase& given, Detail detail) {
  const TextOptions text = make_text_options(options, given.file, detail == Detail::full);
  ProgressLine progress(!options.quiet);
  const bool prints_all = detail == Detail::full && !options.quiet && !options.report.json;
  const Question question = make_question(options, given, detail);
  if (options.server_options.against) {
    if (question.has_open_size)
      save_scenario(options.out, *question.target, options.search.max_delays);
    return compare_case(question, options.server_options,
                        make_case_context(progress, given, detail));
  }
  const CheckResult result = answer_question(question, make_case_context(progress, given, detail));
  progress.clear();
  if (result.question.has_open_size)
    save_scenario(options.out, result.target(), options.search.max_delays);
  const auto violates_it = [&](const Ending& each) {
    return each.is_failure && each.violated.contains(*options.property);
  };
  if (options.property && !result.asked_witness() &&
      std::ranges::none_of(result.endings, violates_it))
    write_err(fmt::format("slotlab: '{}' has no counterexample or witness\n", *options.property));
  CommandReport report = make_check_report(result, text);
  if (prints_all && options.out && !sim::is_stream(*options.out))
    report.text +=
        "Saved      To check the file, run: slotlab check " + quote_path(*options.out) + "\n";
  if (options.open) open_answer_page(result);
  return report;
}

// In a suite, an invalid file or an interrupt fails only its own case.
CommandReport check_suite_case(const CheckOptions& options, const SuiteCase& question) try {
  if (Interrupt::flag())
    return make_unchecked_case(ExitStatus::inconclusive, "not checked: interrupted");
  return check_case(options, question, Detail::verdict);
} catch (const InputError& error) {
  return make_unchecked_case(ExitStatus::bad_input, error.what(), error.at().line);
} catch (const sim::BudgetExceeded& stop) {
  const std::string reason = format_stop_cause(stop.reason);
  return {.cases = {{.status = ExitStatus::inconclusive, .summary = reason, .statistics = reason}}};
}

ExitStatus check_dialects(const CheckOptions& options, const std::string& file) {
  if (options.verbose)
    throw InputError("--verbose: a list of dialects gives one line for each; name one dialect");
  const std::vector<std::string> dialects = split_dialects(*options.dialect);
  const auto results = map_to_vector(dialects, [&](const std::string& dialect) {
    ProgressLine progress(!options.quiet);
    return answer_question(make_question(options, {file, dialect}, Detail::line),
                           make_case_context(progress, {file, dialect}, Detail::line));
  });
  return write_report(make_dialects_report(dialects, results, options.quiet), options.report);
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
  std::vector<CommandReport> reports;
  for (const SuiteCase& question : suite.cases) {
    TestReportCase& report =
        reports.emplace_back(check_suite_case(options, question)).cases.front();
    report.file = question.file;
    report.dialect = question.dialect.value_or("");
    const bool should_print = !options.quiet || report.status != ExitStatus::success;
    if (should_print && !options.report.json) write_out(format_suite_case(report, columns));
  }
  write_report(summarize_suite(suite, reports), options.report);
  return combine_case_statuses(reports);
}

ExitStatus run_check(const CheckOptions& given) {
  CheckOptions options = given;
  const bool is_suite = options.paths.size() > 1 || options.report.junit || options.report.sarif ||
                        std::ranges::any_of(options.paths, is_scenario_directory);
  const bool has_dialect_list = options.dialect && contains(*options.dialect, ',');
  const bool selects_run = options.open || options.out || options.trace || options.property ||
                           options.ending || options.goal || options.server_options.stop_at;
  if (selects_run && (is_suite || has_dialect_list)) {
    throw InputError(
        "check: --ending, --goal, --open, --out, --property, --stop-at and --trace require a "
        "single "
        "scenario and dialect, without --junit or --sarif");
  }
  require_effective_options(options);
  if (options.trace) require_writable("--trace", *options.trace, sim::kTraceFile);
  const Interrupt interrupt;  // In this scope, SIGINT only sets the flag that stops the work.
  if (!options.server_options.servers.empty()) {
    if (has_dialect_list) throw InputError("--server: a binary has one dialect; omit the list");
    options.server = load_checked_servers(options.server_options);
  }
  if (is_suite) return check_as_suite(options);

  const std::string file = options.paths.empty() ? "" : options.paths.front();
  if (has_dialect_list) return check_dialects(options, file);
  const CommandReport report = check_case(options, {file, options.dialect}, Detail::full);
  if (options.trace && report.trace) save_run(*options.trace, *report.trace, report.logs);
  if (options.trace && !report.trace)
    write_err(fmt::format("slotlab: no counterexample; '{}' was not written\n", *options.trace));
  return write_report(report, options.report);
}

void add_ending(CLI::App& command, std::optional<std::string>& ending) {
  add_value(command, "--ending", "ROW", ending,
            "Row of the table whose run to tell, save and open: its outcome, such as data-loss, or "
            "outage-2 for the second with one (default: the worst failure)")
      ->excludes("--property")
      ->check([](const std::string& name) {
        const auto begins_it = [&](const char* outcome) { return name.starts_with(outcome); };
        return std::ranges::any_of(std::array{"done", "unfinished", "outage", "data-loss"},
                                   begins_it)
                   ? ""
                   : "expected done, unfinished, outage or data-loss, with -2 for the second such "
                     "row";
      });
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
  add_count(command, "--runs", options.runs, {.min = 1, .max = timed::kMaxRuns},
            "Number of timed runs that estimate each outcome's share (default: 200, on a binary "
            "20, fewer if large), and of the runs of a binary with random timing (default: 50)");
  command.add_flag("--no-frequency", options.skips_frequency,
                   "Do not estimate how often each outcome occurs");
  add_count(command, "--seed", options.seed, {.min = 0}, "Seed of the first run (default: 1)");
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
  auto* quiet = command.add_flag("--quiet", options.quiet,
                                 "Print only the answer, and the verdicts of named properties");
  command
      .add_flag("--verbose", options.verbose,
                "Also print each event of a searched run, the method and all assumptions")
      ->excludes(quiet);
  command.add_flag("--open", options.open, "Also show the answer and a plot in a browser")
      ->excludes(quiet);
  add_json(command, options.report.json);
  add_fault_options(command, options.variation);
  add_scenario_options(command, options.variation, options.out);
  add_property(command, options.property,
               "Property whose trace to print and save (default: a violated property)");
  add_ending(command, options.ending);
  add_junit(command, options.report.junit);
  add_file_option(command, "--sarif", options.report.sarif, "Write the failures to FILE as SARIF");
  add_enum<SearchKind>(
      command, "--search", "KIND", options.search.kind, kSearchKinds,
      "Search the reduced (exact) or unreduced (full) state space; verdicts are equal "
      "(default: exact, full for textbook models)");
  command.add_flag("--no-reduction", options.is_unreduced,
                   fmt::format("Search with all nodes and, if there are at most {} moving slots "
                               "and {} keys, with all of those",
                               scenario::kMaxSearchedSlots, scenario::kMaxExtraKeys));
  add_threads(command, options.search.threads);
  add_count(command, "--max-depth", options.search.max_depth, {.max = UINT32_MAX - 1},
            "Limit the search depth to N events");
  add_limits(command, options.search);
  add_value(command, "--goal", "GOAL", options.goal,
            "Instead of checking the properties, find a run that reaches a state, such "
            "as 'A.owner(7) = B and B.state = down'")
      ->excludes("--property", "--ending", "--out");
  move_to_group(command, kExpertGroup,
                {"--property", "--goal", "--fail-on", "--junit", "--sarif", "--no-reduction",
                 "--stop-at", "--max-depth", "--search", "--delays", "--no-frequency", "--trace",
                 "--quiet", "--shard", "--traffic", "--persistence"});
}

}  // namespace

void add_check(CommandRegistry& program) {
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
