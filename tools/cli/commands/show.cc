// `slotlab show`: prints a run as text, or exports it as an HTML page or a Mermaid diagram.
// show_file() chooses by the input: a run of the model, a session of `serve`, or a run on binaries.
#include <fmt/format.h>

#include <filesystem>

#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/export/mermaid.h"
#include "sim/time/time_text.h"
#include "sim/trace/fingerprint.h"
#include "sim/trace/trace_keywords.h"
#include "tools/check/counterexample/step_coverage.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/question/timed_trace.h"
#include "tools/check/saved/trace_file.h"
#include "tools/check/show/run_selection.h"
#include "tools/cli/commands/report/trace_report.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/options.h"
#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/verdicts.h"
#include "tools/cli/web/server/browser.h"
#include "tools/cli/web/server/render_page.h"
#include "tools/servers/serve/session.h"

namespace slotlab::cli {
namespace {

struct ShowOptions {
  std::string file;  // trace or scenario file
  std::string format = "text";
  std::optional<std::uint64_t> seed;    // of the timed run to show
  std::optional<std::string> property;  // property to find a counterexample for
  std::optional<std::string> dialect;
  std::optional<std::string> out;    // default: standard output
  std::optional<std::string> trace;  // file to save the trace to
  std::vector<std::string> servers;
  bool json = false;
  bool open = false;
};

const sim::FileKind& select_file_kind(const ShowOptions& options) {
  if (options.format == "scenario") return kScenarioFile;
  if (options.format == "html") return kPageFile;
  if (options.format == "mermaid") return kDiagramFile;
  return options.json ? kJsonRunFile : kTextRunFile;
}

void write_result(const ShowOptions& options, const std::string& text) {
  if (!options.out) return write_out(text);
  const sim::FileKind& kind = select_file_kind(options);
  const bool needs_signature = &kind == &kTextRunFile && !sim::is_stream(*options.out);
  write_file("--out", *options.out, kind, needs_signature ? "# slotlab show\n" + text : text);
}

// Writes an export, and says which run it has.
void write_page(const ShowOptions& options, const std::string& page, const std::string& origin) {
  write_result(options, page);
  if (options.out && !sim::is_stream(*options.out))
    write_out(fmt::format("{}: {}", *options.out, origin));
  if (options.open && !open_in_browser(std::filesystem::absolute(*options.out).string()))
    write_err(fmt::format("slotlab: cannot start a browser; open {} in one\n", *options.out));
}

// Describes how the run was chosen, and adds the assumptions if the search found no violation.
std::string describe_origin(const CheckTarget& target, const show::SelectedRun& run) {
  const bool is_pass = run.verdict == sim::Verdict::holds || run.verdict == sim::Verdict::bounded;
  return run.origin + "\n" + (is_pass ? format_assumptions(target.assumptions) : "");
}

std::string format_shown_run(const CheckTarget& target, const show::SelectedRun& run,
                             const show::EvaluatedRun& replayed) {
  const Timeline& timeline = replayed.timeline;
  std::string text;
  if (const auto summary =
          target.scenario ? show::summarize_selected_run(target, run) : std::nullopt;
      summary && replayed.verdict == sim::Verdict::violated)
    text = format_failed_run(target, *summary);
  text += target.title + (target.dialect.empty() ? "" : ", " + target.dialect) + "\n";
  if (const std::string kept = describe_reductions(target); !kept.empty())
    text += wrap_text("", kept);
  text += describe_origin(target, run) + "\n";
  text += format_timeline(timeline);
  return text + "\n" + format_run_verdicts(replayed.properties);
}

Json shown_run_to_json(const CheckTarget& target, const show::SelectedRun& run,
                       const show::EvaluatedRun& replayed) {
  Json json = make_json_header(target, "slotlab-show/3");
  json["origin"] = run.origin;
  json["assumptions"] = assumptions_to_json(target.assumptions);
  json["driver"] = run.trace.driver;  // what produced the run, such as "exhaustive"
  json["seed"] = value_or_null(run.trace.seed);
  json["fingerprint"] = sim::to_hex(run.trace.fingerprint());
  json["verdict"] = slotlab::verdict_name(replayed.verdict);
  json["properties"] = map_to_vector(replayed.properties, run_verdict_to_json);
  json["cycle_start"] = value_or_null(run.trace.cycle_start);
  json["events"] = timeline_to_json(replayed.timeline);
  return json;
}

// Warns, and returns `inconclusive`, if the model ignores a part of the scenario or of the run.
ExitStatus warn_if_unmodelled(const CheckTarget& target, const show::EvaluatedRun& run) {
  const std::string ignored_part =
      run.membership_change.empty() ? describe_unhonoured(target) : run.membership_change;
  if (ignored_part.empty()) return ExitStatus::success;
  write_err(fmt::format("slotlab: inconclusive: {}\n", ignored_part));
  return ExitStatus::inconclusive;
}

// A saved run may not yet name its violation. Takes it from the replay.
void name_violation(const show::EvaluatedRun& replayed, show::SelectedRun& run) {
  for (const RunVerdict& verdict : replayed.properties) {
    if (verdict.violated && run.trace.property.empty()) run.trace.property = verdict.name;
  }
}

ExitStatus show_model_run(const CheckTarget& target, show::SelectedRun run,
                          const ShowOptions& options) {
  const show::EvaluatedRun replayed = show::evaluate_selected_run(target, run);
  name_violation(replayed, run);
  if (options.trace) write_trace_file(run.trace, *options.trace);
  const ExitStatus status =
      run.verdict == sim::Verdict::inconclusive || replayed.has_unknown_property
          ? ExitStatus::inconclusive
          : warn_if_unmodelled(target, replayed);
  if (options.format != "text") {  // An export succeeds even if its run has a violation.
    write_page(options,
               options.format == "html" ? render_page(target, run)
                                        : sim::to_mermaid(target.system, run.trace, target.title),
               describe_origin(target, run));
    if (run.verdict == sim::Verdict::inconclusive && (!options.out || sim::is_stream(*options.out)))
      write_err(fmt::format("slotlab: {}\n", run.origin));
    return status;
  }
  write_result(options, options.json ? format_json(shown_run_to_json(target, run, replayed))
                                     : format_shown_run(target, run, replayed));
  return replayed.verdict == sim::Verdict::violated ? ExitStatus::failure : status;
}

// If a run cannot be exported, its report is printed, and --out gets nothing.
ExitStatus show_report(const CommandReport& report, const ShowOptions& options) {
  const std::string text = options.json ? format_json(report_to_json(report)) : report.text;
  options.format == "text" ? write_result(options, text) : write_out(text);
  return to_exit_status(report.status);
}

// For a trace that is printed as it was recorded.
ExitStatus show_recorded(const CommandReport& report, const ShowOptions& options) {
  if (options.trace)
    write_err("slotlab: --trace has saved nothing, since the run did not replay\n");
  return show_report(report, options);
}

std::string describe_missing_server(const std::string& server) {
  return fmt::format("it was made on {}, so it needs --server PATH", server);
}

// Replays a session recorded by `slotlab serve` and prints its commands and replies.
ExitStatus show_session(const sim::Trace& trace, const ShowOptions& options) {
  if (options.format != "text" || options.json || options.property) {
    throw InputError(fmt::format("show: {} is a serve session, which supports only --format text",
                                 options.file));
  }
  if (const std::string servers = serve::find_session_servers(trace);
      !servers.empty() && options.servers.empty())
    return show_recorded(make_unreplayed_report(trace, describe_missing_server(servers)), options);
  if (const auto difference =
          serve::replay_session(trace, options.file, load_servers(options.servers)))
    return show_recorded(make_changed_run_report(trace, options.file, *difference), options);
  if (options.trace) write_trace_file(trace, *options.trace);
  std::string text = fmt::format("serve session with {}; the replay produced the same replies\n\n",
                                 format_count(trace.events.size(), "event"));
  for (const sim::TraceEvent& event : trace.events) {
    text += fmt::format("{:>14}  {}\n", sim::to_text(*event.at), printable(event.text()));
  }
  write_result(options, text);
  return ExitStatus::success;
}

// Prints a saved random run on binaries. It needs no binary, and replays nothing.
ExitStatus show_server_run(const sim::Trace& trace, const ShowOptions& options) {
  if (options.format != "text" || options.property) {
    throw InputError(
        fmt::format("show: {} is a run on server binaries, which supports only --format text, "
                    "--format scenario, --json, --trace and --out",
                    options.file));
  }
  if (options.trace) write_trace_file(trace, *options.trace);
  write_result(options, options.json ? format_json(server_trace_to_json(trace, options.file))
                                     : format_server_trace(trace, options.file));
  return ExitStatus::success;
}

ExitStatus show_timed_run(const CheckTarget& target, const timed::RecordedRun& run,
                          const sim::Trace& trace, const ShowOptions& options) {
  if (options.format == "mermaid") {
    throw InputError(
        "show: a timed run has no diagram; to get a run of the search, add --no-frequency to "
        "slotlab check");
  }
  if (options.trace) write_trace_file(trace, *options.trace);
  Finding told = run.told;
  told.is_failure = !trace.property.empty();
  const CommandReport report = make_timed_run_report(trace, told);
  if (options.format == "text") return show_report(report, options);
  write_page(options, render_timed_page(target, {told, {}, run}, find_timed_server(trace)),
             fmt::format("the timed run with --seed {}\n", run.seed));
  return report.status == AnalysisStatus::inconclusive ? ExitStatus::inconclusive
                                                       : ExitStatus::success;
}

ExitStatus show_saved_timed_run(const sim::Trace& saved, const ShowOptions& options) {
  if (options.property) throw InputError("show: a timed run has one verdict; omit --property");
  const std::string server = find_timed_server(saved);
  if (server.empty() && !options.servers.empty())
    throw InputError("show: this timed run was made on the model; omit --server");
  if (!server.empty() && options.servers.empty())
    return show_recorded(make_unreplayed_report(saved, describe_missing_server(server)), options);
  const auto servers = server.empty() ? nullptr : load_checked_servers({options.servers});
  const auto [replayed, difference, target, run] =
      replay_timed_trace(saved, servers ? servers->make_backend() : timed::make_model_backend());
  if (!difference) return show_timed_run(target, run, replayed, options);
  return show_recorded(make_changed_run_report(saved, options.file, *difference), options);
}

ExitStatus show_seed(const ShowOptions& options) {
  const auto servers = options.servers.empty() ? nullptr : load_checked_servers({options.servers});
  const auto dialect = servers && !options.dialect ? servers->measure_dialect({}) : options.dialect;
  const CheckTarget target = load_target(options.file, dialect, SearchKind::exact);
  const timed::Backend backend = servers ? servers->make_backend() : timed::make_model_backend();
  const auto run = replay_ordinary(timed::TimedScenario(target), backend, *options.seed);
  return show_timed_run(target, run, make_timed_trace(target, run, backend.server, /*fail_on=*/{}),
                        options);
}

CheckResult check_shown_target(CheckTarget target, const ShowOptions& options) {
  Question question{
      .target = std::move(target), .property = options.property, .wants = {.story = true}};
  // A diagram has the messages between the nodes, which a timed run does not record.
  if (options.format == "mermaid") question.timed_runs = TimedRuns::none;
  question.search.threads = default_thread_count();
  question.search.budget.interrupt = &Interrupt::flag();
  return answer_question(std::move(question), ProgressLine().make_context());
}

ExitStatus show_scenario_text(const std::string& text, const ShowOptions& options) {
  write_result(options, text);
  return ExitStatus::success;
}

// A textbook model (models/textbook) has no nodes, so it can be shown only as a text trace.
[[noreturn]] void reject_textbook(const ShowOptions& options) {
  throw InputError(fmt::format(
      "show: '{}' uses a textbook model, which has no nodes to show; expected a scenario",
      options.file));
}

void reject_servers(const ShowOptions& options) {
  if (options.servers.empty()) return;
  throw InputError(
      "show: --server applies only to --seed, and to a timed run or a session on binaries; omit "
      "it");
}

ExitStatus show_trace(const sim::Trace& saved, const ShowOptions& options) {
  if (options.dialect || options.seed)
    throw InputError("show: --dialect and --seed require a scenario file; a trace records its own");
  if (is_textbook(saved.scenario_path) && options.format != "text") reject_textbook(options);
  if (const std::string others = list_other_defaults(saved); !others.empty())
    write_err(fmt::format("slotlab: the trace keeps the defaults of its version: {}\n", others));
  if (options.format == "scenario") return show_scenario_text(saved.scenario_text, options);
  if (saved.driver == sim::kSessionDriver) return show_session(saved, options);
  if (saved.driver == sim::kTimedRunDriver) return show_saved_timed_run(saved, options);
  reject_servers(options);
  if (saved.driver == sim::kServerDriver) return show_server_run(saved, options);
  CheckTarget target;
  try {
    target = load_trace_target(saved, SearchKind::exact);
  } catch (const InputError& error) {
    if (saved.is_edited) throw;
    return show_recorded(make_unreplayed_report(saved, error.what()), options);
  }
  if (const auto difference = follow_trace(*target.full_space(), saved).difference)
    return show_recorded(make_changed_run_report(saved, options.file, *difference), options);
  return show_model_run(
      target, show::select_saved_run(target, saved, options.property, options.file), options);
}

ExitStatus show_file(const ShowOptions& options) {
  const Interrupt interrupt;  // Ctrl-C ends a check, whose run is still shown if that is quick.
  const sim::BudgetScope scope({.interrupt = &Interrupt::flag()}, sim::kGraceSeconds);
  if ((options.dialect || options.trace) && options.format == "scenario") {
    throw InputError("show: --format scenario only prints the file; omit --dialect and --trace");
  }
  if (options.out) require_writable("--out", *options.out, select_file_kind(options));
  if (options.trace) require_writable("--trace", *options.trace, sim::kTraceFile);
  if (is_trace_file(options.file)) return show_trace(read_trace_file(options.file), options);
  const bool runs = options.format != "scenario";
  if (options.seed && runs && !is_textbook(options.file)) return show_seed(options);
  reject_servers(options);
  CheckTarget target = load_target(options.file, options.dialect, SearchKind::exact);
  if (target.is_textbook()) reject_textbook(options);
  if (!runs) return show_scenario_text(target.scenario_text(), options);
  const CheckResult check = check_shown_target(std::move(target), options);
  const show::SelectedRun run = show::select_checked_run(check);
  if (run.trace.driver == sim::kTimedRunDriver)
    return show_timed_run(check.target(), *check.told_example()->timed, run.trace, options);
  return show_model_run(load_trace_target(run.trace, SearchKind::exact), run, options);
}

ExitStatus run_show(const ShowOptions& options) {
  if (!options.open) return show_file(options);
  if (options.format != "text" && options.format != "html") {
    throw InputError("show: --open shows the HTML page; omit --format");
  }
  ShowOptions page = options;
  page.format = "html";
  if (!page.out) page.out = choose_page_path();
  return show_file(page);
}

void declare(CLI::App& command, ShowOptions& options) {
  command
      .add_option("FILE", options.file,
                  "Trace file, or a scenario to show the run that slotlab check reports for it")
      ->required();
  CLI::Option* const format_option =
      add_value(command, "--format", "FORMAT", options.format, "Output format (default: text)")
          ->check(CLI::IsMember({"text", "html", "mermaid", "scenario"}));
  add_file_option(command, "-o,--out", options.out, "Write to FILE instead of standard output");
  CLI::Option* const open =
      command.add_flag("--open", options.open, "Open the HTML page in a browser");
  CLI::Option* const seed =
      add_count(command, "--seed", options.seed, {.min = 0},
                "Show the timed run with this seed, as named by slotlab check");
  add_property(command, options.property,
               "Property to show and explain (default: as for slotlab check)")
      ->excludes(seed);
  add_dialect(command, options.dialect);
  add_server(command, options.servers,
             "Server binary for --seed, or on which to replay a timed run or a serve session");
  add_trace(command, options.trace);
  add_json(command, options.json)->excludes(format_option)->excludes(open);
}

}  // namespace

void add_show(CommandRegistry& program) {
  program.add({.name = "show",
               .group = kExploreGroup,
               .description = "Show a trace as text, an interactive HTML page or a diagram",
               .examples = "  slotlab show run.trace\n"
                           "  slotlab show manual/wrong-order --format html -o page.html\n"
                           "  slotlab show manual/right-order-without-faults --seed 32\n"
                           "  slotlab show manual/wrong-order --format scenario -o copy.yaml"},
              declare, run_show);
}

}  // namespace slotlab::cli
