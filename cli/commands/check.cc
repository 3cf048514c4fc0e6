// `slotlab check`: model-checks scenarios. A single scenario or model gets a full report with the
// shortest counterexample. Several files or a directory run as a regression suite, with one case
// per scenario and listed dialect, and a counterexample for each failing case.
#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/commands/scenario_files.h"
#include "cli/interrupt.h"
#include "cli/report/assumptions.h"
#include "cli/report/check_report.h"
#include "cli/report/colour.h"
#include "cli/report/explanation_report.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "cli/report/test_reports.h"
#include "cli/report/verdicts.h"
#include "models/analysis/check/make_trace.h"
#include "models/analysis/check/trace_replay.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

struct CheckOptions {
  std::vector<std::string> paths;  // Scenario files, directories or textbook:SPEC.
  SearchOptions search;
  std::optional<std::string> dialect;       // Overrides the scenario's dialects.
  std::optional<std::string> trace;         // Output path for the trace.
  std::optional<std::string> show;          // Property whose trace to report.
  std::optional<std::string> junit, sarif;  // Output paths.
  bool json = false;
  bool quiet = false;
  bool verbose = false;
  bool all_nodes = false;  // Disables the bystander reduction.
};

// Returns the shell command that replays the reported trace; empty if there is no trace.
std::string make_replay_command(const CheckOptions& options, const CheckResult& result) {
  if (!find_reported_property(result)) return "";
  if (options.trace) return "slotlab show " + shell_quote(*options.trace);
  std::string text = "slotlab check " + shell_quote(options.paths.front());
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  if (options.show) text += " --show " + shell_quote(*options.show);
  return text + " --trace run.trace; slotlab show run.trace";
}

// Explains the reported violation if the state space is small enough for this to be cheap.
std::optional<ExplanationReport> explain_if_cheap(const CheckTarget& target,
                                                  const CheckResult& result,
                                                  const sim::Budget& budget) {
  constexpr std::uint64_t kMaxStates = 20'000;
  const sim::ExploreResult& search = result.search;
  const auto reported = find_reported_property(result);
  if (!reported || search.properties[*reported].verdict != sim::Verdict::violated ||
      !search.complete || search.states > kMaxStates ||
      (target.system && target.search != SearchKind::exact)) {
    return std::nullopt;
  }
  ExplanationReport report =
      explain_search_result(target.reduced ? *target.reduced : target, search, *reported, budget);
  return report.explanation ? std::optional(std::move(report)) : std::nullopt;
}

// Returns a summary such as "'slot-has-owner' violated; expected holds".
std::string describe_unexpected_result(const CheckTarget& target, const CheckResult& result) {
  const auto& properties = result.search.properties;
  for (std::size_t i = 0; i < properties.size(); ++i) {
    const bool unexpected =
        result.unexpected[i] ||
        (!target.has_expectations && properties[i].verdict == sim::Verdict::violated);
    if (!unexpected) continue;
    const auto format_verdict = [&](sim::Verdict verdict) {
      return to_lower(verdict_label(properties[i].modality, verdict));
    };
    return fmt::format(
        "'{}' {}; expected {}", properties[i].name, format_verdict(properties[i].verdict),
        format_verdict(target.has_expectations ? target.expected[i] : sim::Verdict::holds));
  }
  const auto inconclusive =
      std::ranges::find(properties, sim::Verdict::inconclusive, &sim::PropertyResult::verdict);
  SIM_ASSERT(inconclusive != properties.end());
  return fmt::format("'{}' is inconclusive: {}", inconclusive->name, inconclusive->explanation);
}

// Returns the shell command that explains the reported violation; empty if there is none.
std::string make_explain_command(const CheckOptions& options, const CheckResult& result) {
  const auto reported = find_reported_property(result);
  if (!reported || result.search.properties[*reported].verdict != sim::Verdict::violated) return "";
  std::string text = "slotlab explain " + shell_quote(options.paths.front());
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  return text + " --property " + shell_quote(result.search.properties[*reported].name);
}

// If the search hit its state limit, returns the shell command that raises the limit tenfold.
std::string make_retry_command(const CheckOptions& options, const CheckTarget& target,
                               const CheckResult& result) {
  if (result.search.stopped_by != "states" || !target.system) return "";
  std::string text = "slotlab check " + shell_quote(options.paths.front());
  if (options.dialect) text += " --dialect " + shell_quote(*options.dialect);
  return text + fmt::format(" --max-states {}", 10 * result.search.states);
}

ExitStatus check_one(const CheckOptions& options) {
  if (options.trace) require_writable("--trace", *options.trace);
  if (options.search.checkpoint && options.search.checkpoint != options.search.resume) {
    require_writable("--checkpoint", *options.search.checkpoint);
  }
  CheckTarget target = load_target(options.paths.front(), options.dialect, options.search.kind);
  if (!options.all_nodes) prune_bystanders(target);
  const auto selected =
      options.show ? std::optional(find_property_index(*target.space, *options.show, "--show"))
                   : std::nullopt;
  CheckResult result;
  std::optional<ExplanationReport> report;
  {
    const Interrupt interrupt;
    ProgressLine progress(!options.quiet);
    result = check_target(target, options.search, progress.make_context());
    result.selected_property = selected;
    if (!options.quiet && !options.json)
      report = explain_if_cheap(target, result, options.search.budget);
  }
  if (selected && !result.search.properties[*selected].run) {
    write_err(
        fmt::format("slotlab: --show: '{}' has no counterexample or witness\n", *options.show));
  }
  if (options.trace) {
    if (const auto trace = make_trace(target, result)) {
      sim::write_trace(*trace, *options.trace);
    } else {
      write_err(fmt::format("slotlab: no counterexample; '{}' was not written\n", *options.trace));
    }
  }
  if (options.json) {
    write_out(format_json(check_result_to_json(target, result)));
  } else if (options.quiet) {
    write_out(format_verdicts(target, result));
  } else {
    write_out(
        format_check_report(target, result,
                            {.cause = report ? format_cause_section(target, *report) : "",
                             .explain_command = report ? "" : make_explain_command(options, result),
                             .replay_command = make_replay_command(options, result),
                             .retry_command = make_retry_command(options, target, result),
                             .verbose = options.verbose}));
  }
  return to_exit_status(result.status);
}

// The result of checking one scenario in one dialect.
struct CaseResult {
  std::string file;
  std::string dialect;
  ExitStatus status = ExitStatus::success;
  std::string error;       // Set if `status` is bad_input.
  std::uint32_t line = 0;  // Source line of the error or violation; 0 if unknown.
  Json json;               // From check_result_to_json(), or null.
  std::string summary;     // One-line description of the failure.
  std::string details;     // Assumptions; on failure also verdicts and counterexample.
  sim::ExploreResult search;
};

// Returns the dialects to check `file` in. A textbook model has the single entry nullopt.
std::vector<std::optional<std::string>> select_dialects(const std::string& file,
                                                        const CheckOptions& options) {
  if (options.dialect || is_textbook(file)) return {options.dialect};
  const std::vector<std::string> named = read_scenario_dialects(file);
  return {named.begin(), named.end()};
}

CaseResult run_case(const std::string& file, const std::optional<std::string>& dialect,
                    const CheckOptions& options) {
  SearchOptions search = options.search;
  search.budget.stopwatch = {};  // The time limit applies per case.
  CaseResult test_case;
  test_case.file = file;
  test_case.dialect = dialect.value_or("");
  CheckTarget target = load_target(file, dialect, options.search.kind);
  if (!options.all_nodes) prune_bystanders(target);
  ProgressLine progress(!options.quiet);
  const CheckResult result = check_target(target, search, progress.make_context(file + ": "));
  test_case.status = to_exit_status(result.status);
  test_case.search = result.search;
  test_case.json = check_result_to_json(target, result);
  test_case.details = format_assumptions(result.assumptions);
  if (result.status != Status::passed) {
    const auto report = explain_if_cheap(target, result, search.budget);
    const std::string verdicts = format_verdicts(target, result);
    test_case.summary =
        report ? summarize_explanation(*report) : describe_unexpected_result(target, result);
    if (report && !report->steps.empty()) test_case.line = report->steps.front().second;
    test_case.details = verdicts + (report ? format_cause_section(target, *report) : "") +
                        format_counterexample(result);
  }
  return test_case;
}

CaseResult make_interrupted_case(const std::string& file,
                                 const std::optional<std::string>& dialect) {
  CaseResult result;
  result.file = file;
  result.dialect = dialect.value_or("");
  result.status = ExitStatus::inconclusive;
  result.summary = "not checked: interrupted";
  return result;
}

const char* case_status_label(ExitStatus status) {
  switch (status) {
    case ExitStatus::success:
      return "ok";
    case ExitStatus::failure:
      return "FAIL";
    case ExitStatus::bad_input:
      return "BAD INPUT";
    case ExitStatus::inconclusive:
      return "INCONCLUSIVE";
    case ExitStatus::internal:
      break;
  }
  return "INTERNAL ERROR";
}

std::string indent_lines(const std::string& text) {
  std::string out = "    ";
  for (const char c : text) {
    out += c;
    if (c == '\n') out += "    ";
  }
  return out.substr(0, out.find_last_not_of(' ') + 1);
}

std::string format_case_result(const CaseResult& test_case, std::size_t file_columns) {
  if (test_case.status == ExitStatus::bad_input) {
    return fmt::format("{:<15}  {}\n", case_status_label(test_case.status), test_case.error);
  }
  const std::string status = fmt::format("{:<15}", case_status_label(test_case.status));
  std::string text = fmt::format(
      "{}  {:<{}}  {:<10}  {}, {}\n",
      test_case.status == ExitStatus::success ? green(status) : red(status), test_case.file,
      file_columns, test_case.dialect, format_count(test_case.search.states, "state"),
      format_seconds(test_case.search.seconds));
  if (!test_case.details.empty()) text += indent_lines(test_case.details);
  return text;
}

std::size_t count_cases(const std::vector<CaseResult>& cases, ExitStatus status) {
  return static_cast<std::size_t>(
      std::count_if(cases.begin(), cases.end(),
                    [&](const CaseResult& test_case) { return test_case.status == status; }));
}

ExitStatus combine_statuses(const std::vector<CaseResult>& cases) {
  for (const ExitStatus worst :
       {ExitStatus::bad_input, ExitStatus::failure, ExitStatus::inconclusive}) {
    if (count_cases(cases, worst) > 0) return worst;
  }
  return ExitStatus::success;
}

std::string format_totals(const std::vector<CaseResult>& cases) {
  const std::string passed = format_count(count_cases(cases, ExitStatus::success), "case");
  std::string text =
      fmt::format("\n{} passed, {} failed", passed, count_cases(cases, ExitStatus::failure));
  if (const auto n = count_cases(cases, ExitStatus::inconclusive)) {
    text += fmt::format(", {} inconclusive", n);
  }
  if (const auto n = count_cases(cases, ExitStatus::bad_input))
    text += fmt::format(", {} bad input", n);
  return text + "\n";
}

Json suite_to_json(const std::vector<CaseResult>& cases, const std::vector<std::string>& omitted) {
  Json json;
  json["format"] = "slotlab-suite/2";
  json["as_expected"] = combine_statuses(cases) == ExitStatus::success;
  json["totals"] = {{"passed", count_cases(cases, ExitStatus::success)},
                    {"failed", count_cases(cases, ExitStatus::failure)},
                    {"inconclusive", count_cases(cases, ExitStatus::inconclusive)},
                    {"bad_input", count_cases(cases, ExitStatus::bad_input)}};
  json["not_checked"] = omitted;
  json["cases"] = Json::array();
  for (const CaseResult& test_case : cases) {
    json["cases"].push_back(
        {{"file", test_case.file},
         {"dialect", test_case.dialect.empty() ? Json() : Json(test_case.dialect)},
         {"status", case_status_label(test_case.status)},
         {"error", test_case.error.empty() ? Json() : Json(test_case.error)},
         {"check", test_case.json}});
  }
  return json;
}

std::vector<TestReportCase> make_report_cases(const std::vector<CaseResult>& cases) {
  std::vector<TestReportCase> results;
  for (const CaseResult& test_case : cases) {
    results.push_back(
        {.file = test_case.file,
         .dialect = test_case.dialect,
         .status = test_case.status,
         .summary = test_case.error.empty() ? test_case.summary : test_case.error,
         .text = test_case.error.empty() ? strip_colours(test_case.details) : test_case.error,
         .line = test_case.line});
  }
  return results;
}

ExitStatus check_all(const CheckOptions& options) {
  const SearchOptions& search = options.search;
  for (const auto& [flag, given] :
       {std::pair("--trace", options.trace), std::pair("--show", options.show),
        std::pair("--checkpoint", search.checkpoint), std::pair("--resume", search.resume)}) {
    if (!given) continue;
    throw InputError(
        fmt::format("check: {} requires a single scenario file and cannot be combined with "
                    "--junit or --sarif",
                    flag));
  }
  if (options.junit) require_writable("--junit", *options.junit);
  if (options.sarif) require_writable("--sarif", *options.sarif);
  std::vector<std::string> omitted;
  const std::vector<std::string> files = find_scenario_files("check", options.paths, &omitted);
  std::size_t columns = 0;
  for (const std::string& file : files) columns = std::max(columns, file.size());

  std::vector<CaseResult> cases;
  const Interrupt interrupt;
  const auto finish = [&](CaseResult test_case) {
    const bool should_print = !options.quiet || test_case.status != ExitStatus::success;
    if (should_print && !options.json) write_out(format_case_result(test_case, columns));
    cases.push_back(std::move(test_case));
  };
  for (const std::string& file : files) {
    try {
      for (const std::optional<std::string>& dialect : select_dialects(file, options)) {
        if (interrupt.flag()) {
          cases.push_back(make_interrupted_case(file, dialect));
        } else {
          finish(run_case(file, dialect, options));
        }
      }
    } catch (const InputError& error) {
      CaseResult invalid;
      invalid.file = file;
      invalid.status = ExitStatus::bad_input;
      invalid.error = error.what();
      invalid.line = error.at().line;
      finish(std::move(invalid));
    }
  }
  if (options.junit)
    write_file("--junit", *options.junit, format_junit_xml(make_report_cases(cases)));
  if (options.sarif)
    write_file("--sarif", *options.sarif, format_json(make_sarif_report(make_report_cases(cases))));
  for (const std::string& file : omitted) {
    if (!options.json)
      write_out(fmt::format("NOT CHECKED      {} (large; pass its path to check it)\n", file));
  }
  write_out(options.json ? format_json(suite_to_json(cases, omitted)) : format_totals(cases));
  return combine_statuses(cases);
}

ExitStatus check(const CheckOptions& options) {
  const bool is_single = options.paths.size() == 1 && !options.junit && !options.sarif &&
                         !is_scenario_directory(options.paths.front());
  return is_single ? check_one(options) : check_all(options);
}

void declare(CLI::App& command, CheckOptions& options) {
  command
      .add_option("PATH", options.paths,
                  "Scenario files, directories of scenarios, or textbook:SPEC")
      ->required();
  add_dialect(command, options.dialect);
  add_trace(command, options.trace);
  add_property(command, "--show", options.show,
               "Property whose trace to print and save (default: a violated property)");
  auto* quiet = command.add_flag("--quiet", options.quiet, "Print only verdicts and assumptions");
  command.add_flag("--verbose", options.verbose, "Also print bounds, settings and resource usage")
      ->excludes(quiet);
  add_json(command, options.json);
  command.add_option("--junit", options.junit, "Write the results to FILE as JUnit XML")
      ->type_name("FILE");
  command.add_option("--sarif", options.sarif, "Write the failures to FILE as SARIF")
      ->type_name("FILE");
  add_search_kind(command, options.search);
  command.add_flag("--all-nodes", options.all_nodes,
                   "Do not prune masters uninvolved in the scenario");
  add_threads(command, options.search.threads);
  add_limits(command, options.search);
  add_checkpoints(command, options.search);
}

}  // namespace

void add_check(Program& program) {
  program.add({.name = "check",
               .group = kAnalysisGroup,
               .description = "Model-check scenarios over all interleavings",
               .examples = "  slotlab check scenarios/manual/wrong-order.yaml\n"
                           "  slotlab check scenarios --junit results.xml"},
              declare, check);
}

}  // namespace slotlab::cli
