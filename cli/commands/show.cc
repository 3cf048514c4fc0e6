// `slotlab show`: prints a trace as text, or exports it as HTML, a diagram or a state graph.
#include <fmt/format.h>

#include "models/backend/serve/session.h"
#include "cli/report/assumptions.h"
#include "cli/report/itf.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "sim/base/quantities.h"
#include "models/analysis/check/run_verdicts.h"
#include "models/analysis/check/make_trace.h"
#include "cli/commands/show/run_selection.h"
#include "cli/commands/show/state_graph.h"
#include "models/analysis/check/trace_replay.h"
#include "cli/commands/options.h"
#include "cli/commands/command.h"
#include "sim/base/input_error.h"
#include "sim/drive/replay.h"
#include "sim/explain/shrink.h"
#include "sim/export/annotated_run.h"
#include "cli/report/verdicts.h"
#include "sim/time/time_text.h"

namespace slotlab::cli {
namespace {

struct ShowOptions {
  std::string file;  // trace or scenario file
  std::string as = "text";
  std::optional<std::uint64_t> seed;  // if set, simulate in virtual time instead of searching
  std::uint64_t steps = 200;  // event limit of the simulation
  std::optional<std::string> property;  // property to find a counterexample for
  std::optional<std::string> dialect;
  std::optional<std::string> out;  // default: standard output
  std::optional<std::string> trace;  // file to save the trace to
  SearchOptions search;
  bool json = false;
};

// The events of a trace with their effects, and the property verdicts on that trace.
struct Replayed {
  Timeline timeline;
  std::vector<RunVerdict> verdicts;
};

Replayed replay(const Subject& subject, const sim::Trace& trace, const std::string& path) {
  Replayed replayed;
  if (!subject.system) {
    const std::unique_ptr<sim::Space> space = subject.full_space();
    const sim::Run run = run_of(*space, trace, path);
    return {.timeline = tell(*space, run), .verdicts = run_verdicts(*space, run)};
  }
  sim::World world(subject.system);
  RunVerdicts verdicts(subject.properties);
  verdicts.see(subject.properties, world, 0);
  sim::RecordOptions record;
  record.record_beliefs = true;
  record.watch = [&](const sim::World& now, const sim::RunStep& step) {
    const std::size_t at = replayed.timeline.events.size();
    replayed.timeline.events.push_back(make_timeline_event(*subject.system, step.event));
    replayed.timeline.events.back().at = trace.events[at].at;
    verdicts.see(subject.properties, now, at + 1);
  };
  const sim::ReplayResult result = sim::replay(world, sim::sentences_of(trace), record);
  if (result.error) {
    throw InputError(
        fmt::format("{}: {}", place_of(path, result.error->step), result.error->text()));
  }
  replayed.timeline.cycle_start = trace.cycle_start;
  replayed.verdicts = verdicts.finish(trace.cycle_start);
  return replayed;
}

// Formats a timed trace. Consecutive events without an effect are collapsed into a count.
std::string timed_text(const Timeline& timeline) {
  std::string text;
  std::size_t silent = 0;
  const auto flush = [&] {
    if (silent > 0) {
      text += fmt::format("         ({} without effect)\n", counted(silent, "event"));
    }
    silent = 0;
  };
  for (std::size_t i = 0; i < timeline.events.size(); ++i) {
    const TimelineEvent& event = timeline.events[i];
    const std::vector<std::string> changes = change_lines(event);
    if (changes.empty() && event.replies.empty()) {
      ++silent;
      continue;
    }
    flush();
    text +=
        fmt::format("{:>6}  {:>14}  {}\n", i + 1, sim::to_text(*event.at), event.sentence.text());
    for (const std::string& line : changes) text += fmt::format("{:24}{}\n", "", line);
    for (const auto& reply : replies_worth_telling(event)) {
      text += fmt::format("{:24}{}\n", "", reply_text(reply));
    }
  }
  flush();
  return text;
}

bool is_violated(const ChosenRun& run, const Replayed& replayed) {
  return run.verdict == sim::Verdict::violated || any_violated(replayed.verdicts);
}

// The origin of the run, with the assumptions if it reports that there is no violation.
std::string describe_origin(const Subject& subject, const ChosenRun& run) {
  return run.origin + "\n" +
         (run.verdict == sim::Verdict::holds ? format_assumptions(subject.assumptions) : "");
}

std::string text_of(const Subject& subject, const ChosenRun& run, const Replayed& replayed) {
  const Timeline& timeline = replayed.timeline;
  const bool timed = !timeline.events.empty() && timeline.events.front().at;
  return fmt::format(
      "{}{}\n{}\n{}\n{}", subject.title, subject.dialect.empty() ? "" : ", " + subject.dialect,
      describe_origin(subject, run), timed ? timed_text(timeline) : timeline_text(timeline),
      run_verdicts_text(replayed.verdicts));
}

Json json_of(const Subject& subject, const ChosenRun& run, const Replayed& replayed) {
  Json json = json_about(subject, "slotlab-show/2");
  json["origin"] = run.origin;
  json["assumptions"] = assumptions_to_json(subject.assumptions);
  json["driver"] = run.trace.driver;
  json["seed"] = run.trace.seed ? Json(*run.trace.seed) : Json();
  json["fingerprint"] = sim::to_hex(run.trace.fingerprint());
  json["verdict"] = is_violated(run, replayed) ? "violated" : "inconclusive";
  json["properties"] = run_verdicts_json(replayed.verdicts);
  json["cycle_start"] = run.trace.cycle_start ? Json(*run.trace.cycle_start) : Json();
  json["events"] = timeline_json(replayed.timeline);
  return json;
}

std::string drawn(const Subject& subject, const ChosenRun& run, const std::string& as) {
  if (as == "html") {
    const std::unique_ptr<sim::Space> full = subject.full_space();
    return page_text(page_data(
        subject, run_of(*full, run.trace, subject.name).actions,
        {.explanation = run.explanation,
         .origin = run.verdict == sim::Verdict::holds ? describe_origin(subject, run) : run.origin,
         .about = run.about.empty() ? run.trace.property : run.about}));
  }
  const sim::AnnotatedRun told = sim::annotated_run(subject.system, run.trace);
  if (as == "itf") return json_text(itf_of(run.trace, told));
  if (as == "shiviz") return sim::to_shiviz(told);
  if (as == "mermaid") return sim::to_mermaid(told, subject.title);
  return sim::to_perfetto(told, subject.title);
}

ExitStatus show_graph(const Subject& subject, const sim::Trace* trace, const ShowOptions& options) {
  const StateGraph graph = state_graph(subject, trace, options.search);
  if (!graph.gave_up.empty()) {
    write_err(fmt::format("slotlab: cannot build the graph: {}; raise --max-states\n", graph.gave_up));
    return ExitStatus::inconclusive;
  }
  write_result(options.out, graph.dot);
  return ExitStatus::as_expected;
}

ChosenRun saved_run(const Subject& subject, const sim::Trace& trace, const ShowOptions& options) {
  ChosenRun run{.trace = trace, .origin = "a saved trace", .explanation = {}, .about = {}};
  // Traces with the "replay" driver were built by hand, for example in `slotlab step`.
  if (trace.driver != "replay") run.origin += fmt::format(", found by the {} driver", trace.driver);
  if (trace.seed) run.origin += fmt::format(", seed {}", *trace.seed);
  // Liveness counterexamples need the fairness check, which RunVerdicts does not have.
  const std::unique_ptr<sim::Space> full = subject.full_space();
  const sim::Run path = run_of(*full, trace, options.file);
  for (std::size_t i = 0; i < full->property_count(); ++i) {
    const sim::Modality modality = full->property_modality(i);
    if (modality == sim::Modality::always || modality == sim::Modality::sometimes) continue;
    if (!sim::violating_part(*full, path, i)) continue;
    run.origin += fmt::format("; a counterexample for '{}'", full->property_name(i));
    run.verdict = sim::Verdict::violated;
  }
  if (options.as == "html") {
    run.explanation =
        explanation_of(subject, trace, options.file, options.property, options.search);
  }
  return run;
}

// Replays a session recorded by `slotlab serve` and prints its commands and replies.
ExitStatus show_session(const sim::Trace& trace, const ShowOptions& options) {
  if (options.as != "text" || options.json) {
    throw InputError(
        fmt::format("show: {} is a serve session, which supports only --format text", options.file));
  }
  if (const auto different = serve::replay_session(trace, options.file)) {
    throw InputError(fmt::format("{}: replay diverges at event {}\nrecorded  {}\nreplayed  {}",
                                 place_of(options.file, different->event), different->event + 1,
                                 different->saved, different->now));
  }
  std::string text = fmt::format("serve session with {}; the replay produced the same replies\n\n",
                                 counted(trace.events.size(), "event"));
  for (const sim::TraceEvent& event : trace.events) {
    text += fmt::format("{:>14}  {}\n", sim::to_text(*event.at), event.sentence);
  }
  write_result(options.out, text);
  return ExitStatus::as_expected;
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
  const Subject subject = saved ? slotlab::subject_of(*saved, SearchKind::exact)
                                : load_subject(options.file, options.dialect, SearchKind::exact);
  if (!subject.system && options.as != "dot" && (!saved || options.as != "text")) {
    throw InputError(
        fmt::format("show: '{}' uses a textbook model, which has no nodes to show; "
                    "expected a scenario, or --format dot",
                    options.file));
  }
  if (options.as == "scenario") {
    write_result(options.out, subject.scenario_text);
    return ExitStatus::as_expected;
  }
  // Throws if the trace does not replay.
  if (saved) run_of(*subject.full_space(), *saved, options.file);
  if (options.as == "dot") return show_graph(subject, saved ? &*saved : nullptr, options);
  ChosenRun run = saved          ? saved_run(subject, *saved, options)
                  : options.seed ? timed_run(subject, *options.seed, options.steps)
                                 : telling_run(subject, options.property, options.search);
  const Replayed replayed = replay(subject, run.trace, options.file);
  for (const RunVerdict& each : replayed.verdicts) {
    if (each.violated && run.trace.property.empty()) run.trace.property = each.name;
  }
  if (options.trace) sim::write_trace(run.trace, *options.trace);
  const ExitStatus status = run.verdict == sim::Verdict::inconclusive ? ExitStatus::inconclusive
                                                                      : ExitStatus::as_expected;
  if (options.as != "text") {
    write_result(options.out, drawn(subject, run, options.as));
    if (options.out) write_out(fmt::format("{}: {}", *options.out, describe_origin(subject, run)));
    return status;
  }
  write_result(options.out, options.json ? json_text(json_of(subject, run, replayed))
                                         : text_of(subject, run, replayed));
  return is_violated(run, replayed) ? ExitStatus::violated : status;
}

void declare(CLI::App& verb, ShowOptions& options) {
  verb.add_option("FILE", options.file,
                  "Trace file, or scenario file to search for a counterexample")
      ->required();
  CLI::Option* const as = verb.add_option("--format", options.as, "Output format (default: text)")
                              ->type_name("FORMAT")
                              ->check(CLI::IsMember({"text", "html", "mermaid", "itf", "shiviz",
                                                     "perfetto", "dot", "scenario"}));
  add_out(verb, options.out);
  CLI::Option* const seed =
      verb.add_option("--seed", options.seed, "Simulate one run in virtual time with this seed")
          ->type_name("N")
          ->transform(count_from(0));
  verb.add_option("--steps", options.steps, "Maximum events with --seed (default: 200)")
      ->type_name("N")
      ->transform(count_from(1, 1'000'000'000))
      ->needs(seed);
  add_property(verb, "--property", options.property,
               "Property to show and explain (default: the first violated one)");
  verb.get_option("--property")->excludes(seed);
  add_dialect(verb, options.dialect);
  add_trace(verb, options.trace);
  add_json(verb, options.json);
  verb.get_option("--json")->excludes(as);
  add_threads(verb, options.search.threads);
  add_limits(verb, options.search);
}

}  // namespace

void add_show(Program& program) {
  program.add({.name = "show",
               .group = kLook,
               .question = "Show a trace as text or HTML, or export it for other viewers",
               .examples = "  slotlab show run.trace\n"
                           "  slotlab show scenarios/manual/wrong-order.yaml --format html -o "
                           "page.html\n"
                           "  slotlab show scenarios/manual/wrong-order.yaml --seed 32\n"
                           "  slotlab show scenarios/manual/wrong-order.yaml --format scenario -o "
                           "mine.yaml"},
              declare, show);
}

}  // namespace slotlab::cli
