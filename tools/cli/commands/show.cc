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
#include "tools/analysis/search/step_coverage.h"
#include "tools/analysis/search/trace_replay.h"
#include "tools/analysis/show/run_selection.h"
#include "tools/cli/commands/report/server_fuzz_report.h"
#include "tools/cli/commands/server_option.h"
#include "tools/cli/options.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/output.h"
#include "tools/cli/report/progress.h"
#include "tools/cli/report/verdicts.h"
#include "tools/cli/web/server/browser.h"
#include "tools/cli/web/server/render_page.h"
#include "tools/cluster/serve/session.h"

namespace slotlab::cli {
namespace {

struct ShowOptions {
  std::string file;  // trace or scenario file
  std::string format = "text";
  std::optional<std::uint64_t> seed;  // if set, simulate in virtual time instead of searching
  std::uint64_t events = show::kDefaultTimedEvents;  // event limit of the simulation
  std::optional<std::string> property;               // property to find a counterexample for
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

// Consecutive events without an effect are collapsed into a count.
std::string format_timed_trace(const Timeline& timeline) {
  std::string text;
  std::size_t no_ops = 0;
  const auto flush = [&] {
    if (no_ops > 0) {
      text += fmt::format("         ({} without effect)\n", format_count(no_ops, "event"));
    }
    no_ops = 0;
  };
  for (std::size_t i = 0; i < timeline.events.size(); ++i) {
    const TimelineEvent& event = timeline.events[i];
    const std::vector<std::string> effects = format_event_effects(event);
    if (effects.empty() && event.replies.empty()) {
      ++no_ops;
      continue;
    }
    flush();
    text += fmt::format("{:>6}  {:>14}  {}\n", i + 1, sim::to_text(*event.at), event.label.text());
    for (const std::string& line : effects) text += fmt::format("{:24}{}\n", "", line);
  }
  flush();
  return text;
}

// Describes how the run was chosen, and adds the assumptions if the search found no violation.
std::string describe_origin(const CheckTarget& target, const show::SelectedRun& run) {
  const bool is_pass = run.verdict == sim::Verdict::holds || run.verdict == sim::Verdict::bounded;
  return run.origin + "\n" + (is_pass ? format_assumptions(target.assumptions) : "");
}

std::string format_shown_run(const CheckTarget& target, const show::SelectedRun& run,
                             const show::EvaluatedRun& replayed) {
  const Timeline& timeline = replayed.timeline;
  const bool timed = !timeline.events.empty() && timeline.events.front().at;
  std::string text = target.title + (target.dialect.empty() ? "" : ", " + target.dialect) + "\n";
  text += describe_origin(target, run) + "\n";
  text += timed ? format_timed_trace(timeline) : format_timeline(timeline);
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

// A search replaces `target` if its run starts with other config epochs or node IDs.
show::SelectedRun select_shown_run(CheckTarget& target, const std::optional<sim::Trace>& saved,
                                   const ShowOptions& options) {
  if (options.seed) return show::simulate_timed_run(target, *options.seed, options.events);
  if (saved) return show::select_saved_run(target, *saved, options.property, options.file);
  const Interrupt interrupt;  // While it exists, Ctrl-C only ends the search.
  SearchOptions search;
  search.threads = default_thread_count();
  search.budget.interrupt = &Interrupt::flag();
  return show::select_checked_run(target, options.property, search, ProgressLine().make_context());
}

// A simulated or saved run may not yet name or explain its violation. Takes both from the replay.
void name_violation(const show::EvaluatedRun& replayed, show::SelectedRun& run) {
  for (const RunVerdict& verdict : replayed.properties) {
    if (verdict.violated && run.trace.property.empty()) run.trace.property = verdict.name;
    if (verdict.name == run.trace.property && run.violation.empty()) {
      run.violation = verdict.explanation;
    }
  }
}

// Shows `saved` if it is set, and otherwise a run from a simulation or search of the scenario.
ExitStatus show_model_run(CheckTarget& target, const std::optional<sim::Trace>& saved,
                          const ShowOptions& options) {
  show::SelectedRun run = select_shown_run(target, saved, options);
  const show::EvaluatedRun replayed = show::evaluate_selected_run(target, run);
  name_violation(replayed, run);
  if (options.trace) sim::write_trace(run.trace, *options.trace);
  const ExitStatus status = run.verdict == sim::Verdict::inconclusive
                                ? ExitStatus::inconclusive
                                : warn_if_unmodelled(target, replayed);
  if (options.format != "text") {  // An export succeeds even if its run has a violation.
    write_result(options, options.format == "html"
                              ? render_page(target, run)
                              : sim::to_mermaid(target.system, run.trace, target.title));
    if (options.out && !sim::is_stream(*options.out)) {
      write_out(fmt::format("{}: {}", *options.out, describe_origin(target, run)));
    } else if (run.verdict == sim::Verdict::inconclusive) {
      write_err(fmt::format("slotlab: {}\n", run.origin));
    }
    return status;
  }
  write_result(options, options.json ? format_json(shown_run_to_json(target, run, replayed))
                                     : format_shown_run(target, run, replayed));
  return replayed.verdict == sim::Verdict::violated ? ExitStatus::failure : status;
}

// Replays a session recorded by `slotlab serve` and prints its commands and replies.
ExitStatus show_session(const sim::Trace& trace, const ShowOptions& options) {
  if (options.format != "text" || options.json || options.trace || options.property) {
    throw InputError(fmt::format("show: {} is a serve session, which supports only --format text",
                                 options.file));
  }
  if (const auto mismatch =
          serve::replay_session(trace, options.file, load_servers(options.servers))) {
    const std::size_t event = mismatch->event;
    std::string location = options.file;
    if (event < trace.events.size())
      location = locate_trace_event(options.file, trace.events[event]);
    throw InputError(fmt::format("{}: replay diverges at event {}\nrecorded  {}\nreplayed  {}",
                                 location, event + 1, mismatch->saved, mismatch->replayed));
  }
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
  const bool supports_format = options.format == "text" || options.format == "scenario";
  if (!supports_format || options.trace || options.property) {
    throw InputError(
        fmt::format("show: {} is a run on server binaries, which supports only --format text, "
                    "--format scenario, --json and --out",
                    options.file));
  }
  if (options.format == "scenario") {
    write_result(options, trace.scenario_text);
  } else {
    write_result(options, options.json ? format_json(server_trace_to_json(trace, options.file))
                                       : format_server_trace(trace, options.file));
  }
  return ExitStatus::success;
}

ExitStatus show_file(const ShowOptions& options) {
  if ((options.dialect || options.trace) && options.format == "scenario") {
    throw InputError("show: --format scenario only prints the file; omit --dialect and --trace");
  }
  if (options.out) require_writable("--out", *options.out, select_file_kind(options));
  if (options.trace) require_writable("--trace", *options.trace, sim::kTraceFile);
  std::optional<sim::Trace> saved;
  if (is_trace_file(options.file)) saved = read_trace_file(options.file);
  if (saved && (options.dialect || options.seed)) {
    throw InputError("show: --dialect and --seed require a scenario file; a trace records its own");
  }
  if (saved && saved->driver == sim::kSessionDriver) return show_session(*saved, options);
  if (!options.servers.empty()) {
    throw InputError("show: --server applies only to a session of 'serve --server'; omit it");
  }
  if (saved && saved->driver == sim::kServerDriver) return show_server_run(*saved, options);
  CheckTarget target = saved ? slotlab::load_trace_target(*saved, SearchKind::exact)
                             : load_target(options.file, options.dialect, SearchKind::exact);
  // A textbook model (models/textbook) has no nodes, so it can be shown only as a text trace.
  if (!target.system && (!saved || options.format != "text")) {
    throw InputError(
        fmt::format("show: '{}' uses a textbook model, which has no nodes to show; "
                    "expected a scenario",
                    options.file));
  }
  if (options.format == "scenario") {
    write_result(options, target.scenario_text);
    return ExitStatus::success;
  }
  return show_model_run(target, saved, options);
}

ExitStatus run_show(const ShowOptions& options) {
  if (!options.open) return show_file(options);
  if (options.format != "text" && options.format != "html") {
    throw InputError("show: --open shows the HTML page; omit --format");
  }
  ShowOptions page = options;
  page.format = "html";
  if (!page.out) page.out = choose_page_path();
  const ExitStatus status = show_file(page);
  if (!open_in_browser(std::filesystem::absolute(*page.out).string())) {
    write_err(fmt::format("slotlab: cannot start a browser; open {} in one\n", *page.out));
  }
  return status;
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
  CLI::Option* const seed = add_count(command, "--seed", options.seed, {.min = 0},
                                      "Simulate one run in virtual time with this seed");
  add_count(command, "--events", options.events, {.min = 1, .max = 1'000'000'000},
            "Maximum events with --seed (default: 200)")
      ->needs(seed);
  add_property(command, options.property,
               "Property to show and explain (default: as for slotlab check)")
      ->excludes(seed);
  add_dialect(command, options.dialect);
  add_server(command, options.servers, "Server binary on which to replay a serve session");
  add_trace(command, options.trace);
  add_json(command, options.json)->excludes(format_option)->excludes(open);
}

}  // namespace

void add_show(Program& program) {
  program.add({.name = "show",
               .group = kExploreGroup,
               .description = "Show a trace as text, an interactive HTML page or a diagram",
               .examples = "  slotlab show run.trace\n"
                           "  slotlab show manual/wrong-order --format html -o page.html\n"
                           "  slotlab show manual/wrong-order --seed 32\n"
                           "  slotlab show manual/wrong-order --format scenario -o copy.yaml"},
              declare, run_show);
}

}  // namespace slotlab::cli
