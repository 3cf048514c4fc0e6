// `slotlab show`: prints a trace as text, or exports it as HTML, a diagram or a state graph.
#include <fmt/format.h>

#include "cli/commands/command.h"
#include "cli/commands/options.h"
#include "cli/commands/show/run_selection.h"
#include "cli/commands/show/state_graph.h"
#include "cli/report/assumptions.h"
#include "cli/report/itf.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/verdicts.h"
#include "models/analysis/check/make_trace.h"
#include "models/analysis/check/run_verdicts.h"
#include "models/analysis/check/trace_replay.h"
#include "models/backend/serve/session.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/drive/replay.h"
#include "sim/explain/shrink.h"
#include "sim/export/annotated_run.h"
#include "sim/time/time_text.h"

namespace slotlab::cli {
namespace {

struct ShowOptions {
  std::string file;  // trace or scenario file
  std::string format = "text";
  std::optional<std::uint64_t> seed;    // if set, simulate in virtual time instead of searching
  std::uint64_t steps = 200;            // event limit of the simulation
  std::optional<std::string> property;  // property to find a counterexample for
  std::optional<std::string> dialect;
  std::optional<std::string> out;    // default: standard output
  std::optional<std::string> trace;  // file to save the trace to
  SearchOptions search;
  bool json = false;
};

// The events of a trace with their effects, and the property verdicts on that trace.
struct ReplayedTrace {
  Timeline timeline;
  std::vector<RunVerdict> verdicts;
};

ReplayedTrace replay_trace(const CheckTarget& target, const sim::Trace& trace,
                           const std::string& path) {
  ReplayedTrace replayed;
  if (!target.system) {
    const std::unique_ptr<sim::Space> space = target.full_space();
    const sim::Run run = resolve_trace_actions(*space, trace, path);
    return {.timeline = make_timeline(*space, run), .verdicts = evaluate_run(*space, run)};
  }
  sim::World world(target.system);
  RunMonitor verdicts(target.properties);
  verdicts.observe(target.properties, world, 0);
  sim::RecordOptions record;
  record.record_local_views = true;
  record.observer = [&](const sim::World& current, const sim::RunStep& step) {
    const std::size_t index = replayed.timeline.events.size();
    replayed.timeline.events.push_back(make_timeline_event(*target.system, step.event));
    replayed.timeline.events.back().at = trace.events[index].at;
    verdicts.observe(target.properties, current, index + 1);
  };
  const sim::ReplayResult result = sim::replay(world, trace.events, record);
  if (result.error) {
    throw InputError(fmt::format("{}: {}",
                                 locate_trace_event(path, trace.events[result.error->step]),
                                 result.error->text()));
  }
  replayed.timeline.cycle_start = trace.cycle_start;
  replayed.verdicts = verdicts.finish(trace.cycle_start);
  return replayed;
}

// Formats a timed trace. Consecutive events without an effect are collapsed into a count.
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
    const std::vector<std::string> changes = format_event_changes(event);
    if (changes.empty() && event.replies.empty()) {
      ++no_ops;
      continue;
    }
    flush();
    text += fmt::format("{:>6}  {:>14}  {}\n", i + 1, sim::to_text(*event.at), event.label.text());
    for (const std::string& line : changes) text += fmt::format("{:24}{}\n", "", line);
    for (const auto& reply : select_notable_replies(event)) {
      text += fmt::format("{:24}{}\n", "", format_timeline_reply(reply));
    }
  }
  flush();
  return text;
}

bool is_violated(const SelectedRun& run, const ReplayedTrace& replayed) {
  return run.verdict == sim::Verdict::violated || any_violated(replayed.verdicts);
}

// The origin of the run, with the assumptions if it reports that there is no violation.
std::string describe_origin(const CheckTarget& target, const SelectedRun& run) {
  return run.origin + "\n" +
         (run.verdict == sim::Verdict::holds ? format_assumptions(target.assumptions) : "");
}

std::string format_shown_run(const CheckTarget& target, const SelectedRun& run,
                             const ReplayedTrace& replayed) {
  const Timeline& timeline = replayed.timeline;
  const bool timed = !timeline.events.empty() && timeline.events.front().at;
  return fmt::format("{}{}\n{}\n{}\n{}", target.title,
                     target.dialect.empty() ? "" : ", " + target.dialect,
                     describe_origin(target, run),
                     timed ? format_timed_trace(timeline) : format_timeline(timeline),
                     format_run_verdicts(replayed.verdicts));
}

Json shown_run_to_json(const CheckTarget& target, const SelectedRun& run,
                       const ReplayedTrace& replayed) {
  Json json = make_json_header(target, "slotlab-show/2");
  json["origin"] = run.origin;
  json["assumptions"] = assumptions_to_json(target.assumptions);
  json["driver"] = run.trace.driver;
  json["seed"] = run.trace.seed ? Json(*run.trace.seed) : Json();
  json["fingerprint"] = sim::to_hex(run.trace.fingerprint());
  json["verdict"] = is_violated(run, replayed) ? "violated" : "inconclusive";
  json["properties"] = run_verdicts_to_json(replayed.verdicts);
  json["cycle_start"] = run.trace.cycle_start ? Json(*run.trace.cycle_start) : Json();
  json["events"] = timeline_to_json(replayed.timeline);
  return json;
}

std::string export_run(const CheckTarget& target, const SelectedRun& run,
                       const std::string& format) {
  if (format == "html") {
    const std::unique_ptr<sim::Space> full = target.full_space();
    return render_page(make_page_data(
        target, resolve_trace_actions(*full, run.trace, target.name).actions,
        {.explanation = run.explanation,
         .origin = run.verdict == sim::Verdict::holds ? describe_origin(target, run) : run.origin,
         .property = run.property.empty() ? run.trace.property : run.property}));
  }
  const sim::AnnotatedRun annotated = sim::annotate_run(target.system, run.trace);
  if (format == "itf") return format_json(trace_to_itf(run.trace, annotated));
  if (format == "shiviz") return sim::to_shiviz(annotated);
  if (format == "mermaid") return sim::to_mermaid(annotated, target.title);
  return sim::to_perfetto(annotated, target.title);
}

ExitStatus show_graph(const CheckTarget& target, const sim::Trace* trace,
                      const ShowOptions& options) {
  const StateGraph graph = build_state_graph(target, trace, options.search);
  if (!graph.error.empty()) {
    write_err(
        fmt::format("slotlab: cannot build the graph: {}; raise --max-states\n", graph.error));
    return ExitStatus::inconclusive;
  }
  write_result(options.out, graph.dot);
  return ExitStatus::success;
}

SelectedRun select_saved_run(const CheckTarget& target, const sim::Trace& trace,
                             const ShowOptions& options) {
  SelectedRun run{.trace = trace, .origin = "a saved trace", .explanation = {}, .property = {}};
  // Traces with the "replay" driver were built by hand, for example in `slotlab step`.
  if (trace.driver != "replay") run.origin += fmt::format(", found by the {} driver", trace.driver);
  if (trace.seed) run.origin += fmt::format(", seed {}", *trace.seed);
  // Liveness counterexamples need the fairness check, which RunVerdicts does not have.
  const std::unique_ptr<sim::Space> full = target.full_space();
  const sim::Run path = resolve_trace_actions(*full, trace, options.file);
  for (std::size_t i = 0; i < full->property_count(); ++i) {
    const sim::Modality modality = full->property_modality(i);
    if (modality == sim::Modality::always || modality == sim::Modality::sometimes) continue;
    if (!sim::extract_counterexample(*full, path, i)) continue;
    run.origin += fmt::format("; a counterexample for '{}'", full->property_name(i));
    run.verdict = sim::Verdict::violated;
  }
  if (options.format == "html") {
    run.explanation =
        explain_trace_for_page(target, trace, options.file, options.property, options.search);
  }
  return run;
}

// Replays a session recorded by `slotlab serve` and prints its commands and replies.
ExitStatus show_session(const sim::Trace& trace, const ShowOptions& options) {
  if (options.format != "text" || options.json) {
    throw InputError(fmt::format("show: {} is a serve session, which supports only --format text",
                                 options.file));
  }
  if (const auto mismatch = serve::replay_session(trace, options.file)) {
    throw InputError(
        fmt::format("{}: replay diverges at event {}\nrecorded  {}\nreplayed  {}",
                    mismatch->event < trace.events.size()
                        ? locate_trace_event(options.file, trace.events[mismatch->event])
                        : options.file,
                    mismatch->event + 1, mismatch->saved, mismatch->replayed));
  }
  std::string text = fmt::format("serve session with {}; the replay produced the same replies\n\n",
                                 format_count(trace.events.size(), "event"));
  for (const sim::TraceEvent& event : trace.events) {
    text += fmt::format("{:>14}  {}\n", sim::to_text(*event.at), event.label);
  }
  write_result(options.out, text);
  return ExitStatus::success;
}

ExitStatus show(const ShowOptions& options) {
  if (options.out) require_writable("--out", *options.out);
  if (options.trace) require_writable("--trace", *options.trace);
  std::optional<sim::Trace> saved;
  if (is_trace_file(options.file)) saved = read_trace_file(options.file);
  if (saved && (options.dialect || options.seed)) {
    throw InputError("show: --dialect and --seed require a scenario file; a trace records its own");
  }
  if (saved && saved->driver == serve::kSessionDriver) return show_session(*saved, options);
  const CheckTarget target = saved ? slotlab::load_trace_target(*saved, SearchKind::exact)
                                   : load_target(options.file, options.dialect, SearchKind::exact);
  if (!target.system && options.format != "dot" && (!saved || options.format != "text")) {
    throw InputError(
        fmt::format("show: '{}' uses a textbook model, which has no nodes to show; "
                    "expected a scenario, or --format dot",
                    options.file));
  }
  if (options.format == "scenario") {
    write_result(options.out, target.scenario_text);
    return ExitStatus::success;
  }
  // Throws if the trace does not replay.
  if (saved) resolve_trace_actions(*target.full_space(), *saved, options.file);
  if (options.format == "dot") return show_graph(target, saved ? &*saved : nullptr, options);
  SelectedRun run = saved          ? select_saved_run(target, *saved, options)
                    : options.seed ? simulate_timed_run(target, *options.seed, options.steps)
                                   : select_run(target, options.property, options.search);
  const ReplayedTrace replayed = replay_trace(target, run.trace, options.file);
  for (const RunVerdict& verdict : replayed.verdicts) {
    if (verdict.violated && run.trace.property.empty()) run.trace.property = verdict.name;
  }
  if (options.trace) sim::write_trace(run.trace, *options.trace);
  const ExitStatus status =
      run.verdict == sim::Verdict::inconclusive ? ExitStatus::inconclusive : ExitStatus::success;
  if (options.format != "text") {
    write_result(options.out, export_run(target, run, options.format));
    if (options.out) write_out(fmt::format("{}: {}", *options.out, describe_origin(target, run)));
    return status;
  }
  write_result(options.out, options.json ? format_json(shown_run_to_json(target, run, replayed))
                                         : format_shown_run(target, run, replayed));
  return is_violated(run, replayed) ? ExitStatus::failure : status;
}

void declare(CLI::App& command, ShowOptions& options) {
  command
      .add_option("FILE", options.file,
                  "Trace file, or scenario file to search for a counterexample")
      ->required();
  CLI::Option* const format_option =
      command.add_option("--format", options.format, "Output format (default: text)")
          ->type_name("FORMAT")
          ->check(CLI::IsMember(
              {"text", "html", "mermaid", "itf", "shiviz", "perfetto", "dot", "scenario"}));
  add_out(command, options.out);
  CLI::Option* const seed =
      command.add_option("--seed", options.seed, "Simulate one run in virtual time with this seed")
          ->type_name("N")
          ->transform(count_validator(0));
  command.add_option("--steps", options.steps, "Maximum events with --seed (default: 200)")
      ->type_name("N")
      ->transform(count_validator(1, 1'000'000'000))
      ->needs(seed);
  add_property(command, "--property", options.property,
               "Property to show and explain (default: the first violated one)");
  command.get_option("--property")->excludes(seed);
  add_dialect(command, options.dialect);
  add_trace(command, options.trace);
  add_json(command, options.json);
  command.get_option("--json")->excludes(format_option);
  add_threads(command, options.search.threads);
  add_limits(command, options.search);
}

}  // namespace

void add_show(Program& program) {
  program.add({.name = "show",
               .group = kInspectionGroup,
               .description = "Show a trace as text or HTML, or export it for other viewers",
               .examples = "  slotlab show run.trace\n"
                           "  slotlab show scenarios/manual/wrong-order.yaml --format html -o "
                           "page.html\n"
                           "  slotlab show scenarios/manual/wrong-order.yaml --seed 32\n"
                           "  slotlab show scenarios/manual/wrong-order.yaml --format scenario -o "
                           "mine.yaml"},
              declare, show);
}

}  // namespace slotlab::cli
