// `slotlab check`: model-checks scenarios. A single scenario or model gets a full report with the
// shortest counterexample. Several files or a directory run as a regression suite, with one case
// per scenario and listed dialect, and a counterexample for each failing case.
#include <fmt/format.h>

#include <algorithm>

#include "cli/report/explanation_report.h"
#include "cli/interrupt.h"
#include "cli/report/assumptions.h"
#include "cli/report/colour.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "sim/base/quantities.h"
#include "cli/report/check_report.h"
#include "cli/report/test_reports.h"
#include "models/analysis/check/make_trace.h"
#include "cli/commands/scenario_files.h"
#include "models/analysis/check/trace_replay.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "cli/report/verdicts.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

struct CheckOptions {
  std::vector<std::string> paths;  // Scenario files, directories or textbook:SPEC.
  SearchOptions search;
  std::optional<std::string> dialect;  // Overrides the scenario's dialects.
  std::optional<std::string> trace;  // Output path for the trace.
  std::optional<std::string> show;  // Property whose trace to report.
  std::optional<std::string> junit, sarif;  // Output paths.
  bool json = false;
  bool quiet = false;
  bool verbose = false;
  bool all_nodes = false;  // Disables the bystander reduction.
};

// Returns the shell command that replays the reported trace; empty if there is no trace.
std::string again(const CheckOptions& options, const Judgement& judgement) {
  if (!first_violated(judgement)) return "";
  if (options.trace) return "slotlab show " + shell_word(*options.trace);
  std::string text = "slotlab check " + shell_word(options.paths.front());
  if (options.dialect) text += " --dialect " + shell_word(*options.dialect);
  if (options.show) text += " --show " + shell_word(*options.show);
  return text + " --trace run.trace; slotlab show run.trace";
}

// Explains the reported violation if the state space is small enough for this to be cheap.
std::optional<ExplanationReport> explained(const Subject& subject, const Judgement& judgement,
                                           const sim::Budget& budget) {
  constexpr std::uint64_t kStatesMax = 20'000;
  const sim::ExploreResult& found = judgement.result;
  const auto shown = first_violated(judgement);
  if (!shown || found.properties[*shown].verdict != sim::Verdict::violated || !found.complete ||
      found.states > kStatesMax || (subject.system && subject.search != SearchKind::exact)) {
    return std::nullopt;
  }
  ExplanationReport report =
      explain_found(subject.focus ? *subject.focus : subject, found, *shown, budget);
  return report.why ? std::optional(std::move(report)) : std::nullopt;
}

// Returns a summary such as "'slot-has-owner' violated; expected holds".
std::string surprise(const Subject& subject, const Judgement& judgement) {
  const auto& properties = judgement.result.properties;
  for (std::size_t i = 0; i < properties.size(); ++i) {
    const bool surprising =
        judgement.surprising[i] ||
        (!subject.expects_something && properties[i].verdict == sim::Verdict::violated);
    if (!surprising) continue;
    const auto shown = [&](sim::Verdict verdict) {
      return lower(verdict_shown(properties[i].modality, verdict));
    };
    return fmt::format(
        "'{}' {}; expected {}", properties[i].name, shown(properties[i].verdict),
        shown(subject.expects_something ? subject.expected[i] : sim::Verdict::holds));
  }
  const auto open =
      std::ranges::find(properties, sim::Verdict::inconclusive, &sim::PropertyResult::verdict);
  SIM_ASSERT(open != properties.end());
  return fmt::format("'{}' is inconclusive: {}", open->name, open->explanation);
}

// Returns the shell command that explains the reported violation; empty if there is none.
std::string why(const CheckOptions& options, const Judgement& judgement) {
  const auto shown = first_violated(judgement);
  if (!shown || judgement.result.properties[*shown].verdict != sim::Verdict::violated) return "";
  std::string text = "slotlab explain " + shell_word(options.paths.front());
  if (options.dialect) text += " --dialect " + shell_word(*options.dialect);
  return text + " --property " + shell_word(judgement.result.properties[*shown].name);
}

// If the search hit its state limit, returns the shell command that raises the limit tenfold.
std::string farther(const CheckOptions& options, const Subject& subject,
                    const Judgement& judgement) {
  if (judgement.result.stopped_by != "states" || !subject.system) return "";
  std::string text = "slotlab check " + shell_word(options.paths.front());
  if (options.dialect) text += " --dialect " + shell_word(*options.dialect);
  return text + fmt::format(" --max-states {}", 10 * judgement.result.states);
}

ExitStatus check_one(const CheckOptions& options) {
  if (options.trace) require_writable("--trace", *options.trace);
  if (options.search.checkpoint && options.search.checkpoint != options.search.resume) {
    require_writable("--checkpoint", *options.search.checkpoint);
  }
  Subject subject = load_subject(options.paths.front(), options.dialect, options.search.kind);
  if (!options.all_nodes) focus(subject);
  const auto asked = options.show
                         ? std::optional(property_named(*subject.space, *options.show, "--show"))
                         : std::nullopt;
  Judgement judgement;
  std::optional<ExplanationReport> report;
  {
    const Interrupt interrupt;
    ProgressLine line(!options.quiet);
    judgement =
        judge(subject, options.search, line.make_context());
    judgement.asked = asked;
    if (!options.quiet && !options.json)
      report = explained(subject, judgement, options.search.budget);
  }
  if (asked && !judgement.result.properties[*asked].run) {
    write_err(fmt::format("slotlab: --show: '{}' has no counterexample or witness\n", *options.show));
  }
  if (options.trace) {
    if (const auto trace = trace_of(subject, judgement)) {
      sim::write_trace(*trace, *options.trace);
    } else {
      write_err(fmt::format("slotlab: no counterexample; '{}' was not written\n", *options.trace));
    }
  }
  if (options.json) {
    write_out(json_text(check_json(subject, judgement)));
  } else if (options.quiet) {
    write_out(verdicts_text(subject, judgement));
  } else {
    write_out(report_text(subject, judgement,
                          {.because = report ? because_text(subject, *report) : "",
                           .why = report ? "" : why(options, judgement),
                           .again = again(options, judgement),
                           .farther = farther(options, subject, judgement),
                           .verbose = options.verbose}));
  }
  return to_exit_status(judgement.status);
}

// The result of checking one scenario in one dialect.
struct Case {
  std::string file;
  std::string dialect;
  ExitStatus status = ExitStatus::as_expected;
  std::string error;  // Set if `status` is bad_input.
  std::uint32_t line = 0;  // Source line of the error or violation; 0 if unknown.
  Json json;  // From check_result_to_json(), or null.
  std::string summary;  // One-line description of the failure.
  std::string page;  // Assumptions; on failure also verdicts and counterexample.
  sim::ExploreResult result;
};

// Returns the dialects to check `file` in. A textbook model has the single entry nullopt.
std::vector<std::optional<std::string>> dialects(const std::string& file,
                                                 const CheckOptions& options) {
  if (options.dialect || is_textbook(file)) return {options.dialect};
  const std::vector<std::string> named = dialects_of(file);
  return {named.begin(), named.end()};
}

Case run_case(const std::string& file, const std::optional<std::string>& dialect,
              const CheckOptions& options) {
  SearchOptions search = options.search;
  search.budget.watch = {};  // The time limit applies per case.
  Case done;
  done.file = file;
  done.dialect = dialect.value_or("");
  Subject subject = load_subject(file, dialect, options.search.kind);
  if (!options.all_nodes) focus(subject);
  ProgressLine line(!options.quiet);
  const Judgement judgement = judge(subject, search, line.make_context(file + ": "));
  done.status = to_exit_status(judgement.status);
  done.result = judgement.result;
  done.json = check_json(subject, judgement);
  done.page = format_assumptions(judgement.assumptions);
  if (judgement.status != Status::passed) {
    const auto report = explained(subject, judgement, search.budget);
    const std::string verdicts = verdicts_text(subject, judgement);
    done.summary = report ? answer_text(*report) : surprise(subject, judgement);
    if (report && !report->steps.empty()) done.line = report->steps.front().second;
    done.page =
        verdicts + (report ? because_text(subject, *report) : "") + violation_text(judgement);
  }
  return done;
}

Case make_interrupted_case(const std::string& file, const std::optional<std::string>& dialect) {
  Case result;
  result.file = file;
  result.dialect = dialect.value_or("");
  result.status = ExitStatus::inconclusive;
  result.summary = "not checked: interrupted";
  return result;
}

const char* word(ExitStatus status) {
  switch (status) {
    case ExitStatus::as_expected:
      return "ok";
    case ExitStatus::violated:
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

std::string indented(const std::string& text) {
  std::string out = "    ";
  for (const char c : text) {
    out += c;
    if (c == '\n') out += "    ";
  }
  return out.substr(0, out.find_last_not_of(' ') + 1);
}

std::string line_of(const Case& done, std::size_t file_columns) {
  if (done.status == ExitStatus::bad_input) {
    return fmt::format("{:<15}  {}\n", word(done.status), done.error);
  }
  const std::string status = fmt::format("{:<15}", word(done.status));
  std::string text = fmt::format(
      "{}  {:<{}}  {:<10}  {}, {}\n",
      done.status == ExitStatus::as_expected ? green(status) : red(status), done.file, file_columns,
      done.dialect, counted(done.result.states, "state"), seconds_text(done.result.seconds));
  if (!done.page.empty()) text += indented(done.page);
  return text;
}

std::size_t count(const std::vector<Case>& cases, ExitStatus status) {
  return static_cast<std::size_t>(std::count_if(
      cases.begin(), cases.end(), [&](const Case& done) { return done.status == status; }));
}

ExitStatus overall(const std::vector<Case>& cases) {
  for (const ExitStatus worst :
       {ExitStatus::bad_input, ExitStatus::violated, ExitStatus::inconclusive}) {
    if (count(cases, worst) > 0) return worst;
  }
  return ExitStatus::as_expected;
}

std::string totals(const std::vector<Case>& cases) {
  const std::string good = counted(count(cases, ExitStatus::as_expected), "case");
  std::string text =
      fmt::format("\n{} passed, {} failed", good, count(cases, ExitStatus::violated));
  if (const auto n = count(cases, ExitStatus::inconclusive)) {
    text += fmt::format(", {} inconclusive", n);
  }
  if (const auto n = count(cases, ExitStatus::bad_input)) text += fmt::format(", {} bad input", n);
  return text + "\n";
}

Json json_of(const std::vector<Case>& cases, const std::vector<std::string>& omitted) {
  Json json;
  json["format"] = "slotlab-suite/2";
  json["as_expected"] = overall(cases) == ExitStatus::as_expected;
  json["totals"] = {{"passed", count(cases, ExitStatus::as_expected)},
                    {"failed", count(cases, ExitStatus::violated)},
                    {"inconclusive", count(cases, ExitStatus::inconclusive)},
                    {"bad_input", count(cases, ExitStatus::bad_input)}};
  json["not_checked"] = omitted;
  json["cases"] = Json::array();
  for (const Case& done : cases) {
    json["cases"].push_back({{"file", done.file},
                             {"dialect", done.dialect.empty() ? Json() : Json(done.dialect)},
                             {"status", word(done.status)},
                             {"error", done.error.empty() ? Json() : Json(done.error)},
                             {"check", done.json}});
  }
  return json;
}

std::vector<TestedCase> tested(const std::vector<Case>& cases) {
  std::vector<TestedCase> all;
  for (const Case& done : cases) {
    all.push_back({.file = done.file,
                   .dialect = done.dialect,
                   .status = done.status,
                   .summary = done.error.empty() ? done.summary : done.error,
                   .text = done.error.empty() ? without_colours(done.page) : done.error,
                   .line = done.line});
  }
  return all;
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
  const std::vector<std::string> files = scenario_files("check", options.paths, &omitted);
  std::size_t columns = 0;
  for (const std::string& file : files) columns = std::max(columns, file.size());

  std::vector<Case> cases;
  const Interrupt interrupt;
  const auto finish = [&](Case done) {
    const bool told = !options.quiet || done.status != ExitStatus::as_expected;
    if (told && !options.json) write_out(line_of(done, columns));
    cases.push_back(std::move(done));
  };
  for (const std::string& file : files) {
    try {
      for (const std::optional<std::string>& dialect : dialects(file, options)) {
        if (interrupt.flag()) {
          cases.push_back(make_interrupted_case(file, dialect));
        } else {
          finish(run_case(file, dialect, options));
        }
      }
    } catch (const InputError& error) {
      Case broken;
      broken.file = file;
      broken.status = ExitStatus::bad_input;
      broken.error = error.what();
      broken.line = error.at().line;
      finish(std::move(broken));
    }
  }
  if (options.junit) write_file("--junit", *options.junit, junit_xml(tested(cases)));
  if (options.sarif) write_file("--sarif", *options.sarif, json_text(sarif_json(tested(cases))));
  for (const std::string& file : omitted) {
    if (!options.json) write_out(fmt::format("NOT CHECKED      {} (large; pass its path to check it)\n", file));
  }
  write_out(options.json ? json_text(json_of(cases, omitted)) : totals(cases));
  return overall(cases);
}

ExitStatus check(const CheckOptions& options) {
  const bool one = options.paths.size() == 1 && !options.junit && !options.sarif &&
                   !is_folder(options.paths.front());
  return one ? check_one(options) : check_all(options);
}

void declare(CLI::App& verb, CheckOptions& options) {
  verb.add_option("PATH", options.paths,
                  "Scenario files, directories of scenarios, or textbook:SPEC")
      ->required();
  add_dialect(verb, options.dialect);
  add_trace(verb, options.trace);
  add_property(verb, "--show", options.show,
               "Property whose trace to print and save (default: a violated property)");
  auto* quiet = verb.add_flag("--quiet", options.quiet, "Print only verdicts and assumptions");
  verb.add_flag("--verbose", options.verbose, "Also print bounds, settings and resource usage")
      ->excludes(quiet);
  add_json(verb, options.json);
  verb.add_option("--junit", options.junit, "Write the results to FILE as JUnit XML")
      ->type_name("FILE");
  verb.add_option("--sarif", options.sarif, "Write the failures to FILE as SARIF")
      ->type_name("FILE");
  add_search_kind(verb, options.search);
  verb.add_flag("--all-nodes", options.all_nodes, "Do not prune masters uninvolved in the scenario");
  add_threads(verb, options.search.threads);
  add_limits(verb, options.search);
  add_checkpoints(verb, options.search);
}

}  // namespace

void add_check(Program& program) {
  program.add({.name = "check",
               .group = kAsk,
               .question = "Model-check scenarios over all interleavings",
               .examples = "  slotlab check scenarios/manual/wrong-order.yaml\n"
                           "  slotlab check scenarios --junit results.xml"},
              declare, check);
}

}  // namespace slotlab::cli
