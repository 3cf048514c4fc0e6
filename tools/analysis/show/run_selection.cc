// A witness is a run that reaches the condition of a `sometimes` property. Traces are replayed in
// full_space(), which keeps the messages without effect that the search drops.
#include "tools/analysis/show/run_selection.h"

#include <fmt/format.h>

#include <utility>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/drive/replay.h"
#include "sim/drive/timed.h"
#include "sim/explain/shrink.h"
#include "tools/analysis/check/brief_answer.h"
#include "tools/analysis/check/classifier.h"
#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/check/trace_replay.h"
#include "tools/analysis/check/verdict_text.h"

namespace slotlab::show {
namespace {

// Textbook models have a state space, but no system of actors.
EvaluatedRun evaluate_on_space(const CheckTarget& target, const sim::Trace& trace) {
  const std::unique_ptr<sim::Space> space = target.full_space();
  const sim::Run run = resolve_trace_actions(*space, trace, target.name);
  return {.timeline = make_timeline(*space, run), .properties = evaluate_run(*space, run)};
}

EvaluatedRun evaluate_on_system(const CheckTarget& target, const sim::Trace& trace) {
  Timeline timeline{.events = {}, .cycle_start = trace.cycle_start};
  sim::World world(target.system);
  RunMonitor monitor(*target.space);
  sim::Run run{.actions = {}, .cycle_start = trace.cycle_start.value_or(SIZE_MAX)};
  monitor.observe(target.properties, world, 0);
  for (const sim::TraceEvent& event : trace.events) {
    const std::optional<sim::Action> action = sim::find_action(world, event.id);
    SIM_ASSERT(action.has_value(), "trace event is not enabled: " + event.text());
    timeline.events.push_back(
        make_timeline_event(*target.system, world.take(*action, sim::TraceLevel::local_views)));
    timeline.events.back().at = event.at;
    run.actions.push_back(*action);
    monitor.observe(target.properties, world, timeline.events.size());
  }
  std::vector<RunVerdict> verdicts = monitor.finish(trace.cycle_start);
  for (std::size_t i = 0; i < verdicts.size(); ++i) {
    if (verdicts[i].violated) verdicts[i].severity = Classifier(target).evaluate(i, run).severity;
  }
  return {.timeline = std::move(timeline), .properties = std::move(verdicts)};
}

std::optional<std::size_t> find_last_witness(const sim::ExploreResult& search) {
  for (std::size_t i = search.properties.size(); i-- > 0;) {
    const sim::PropertyResult& result = search.properties[i];
    if (result.modality == sim::Modality::sometimes && result.run) return i;
  }
  return std::nullopt;
}

// Returns the first inconclusive property, or else the first that holds only within a bound, or
// null. If a property is selected, considers only that one.
const sim::PropertyResult* find_undecided_property(const CheckResult& result) {
  const sim::PropertyResult* bounded = nullptr;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    if (result.selected_property && *result.selected_property != i) continue;
    const sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict == sim::Verdict::inconclusive) return &property;
    if (property.verdict == sim::Verdict::bounded && bounded == nullptr) bounded = &property;
  }
  return bounded;
}

// Returns a run to look at when the check reports no counterexample, with the result of the check.
SelectedRun select_run_without_violation(const CheckTarget& target, CheckResult result) {
  const auto& properties = result.search.properties;
  sim::Verdict verdict = sim::Verdict::holds;
  const BriefAnswer brief = make_brief_answer(result);
  std::string outcome = fmt::format("{}: {}", answer_name(brief.answer), describe_answer(brief));
  if (const sim::PropertyResult* const undecided = find_undecided_property(result)) {
    verdict = undecided->verdict;
    if (result.status == Status::inconclusive) verdict = sim::Verdict::inconclusive;
  } else if (result.selected_property) {
    const sim::PropertyResult& property = properties[*result.selected_property];
    const bool is_goal = property.modality == sim::Modality::sometimes;
    const std::string label = to_lower(verdict_label(property.modality, property.verdict));
    outcome = fmt::format("'{}' is {}", property.name, is_goal ? label : "not violated");
  }
  // Choose the witness for make_trace(): the one that `check` would show, or else the last.
  result.selected_property = find_displayed_property(result);
  if (!result.selected_property) result.selected_property = find_last_witness(result.search);
  SelectedRun selected;
  if (result.selected_property) {
    selected.trace = *make_trace(target, result);
    selected.origin = fmt::format("a witness for '{}'", properties[*result.selected_property].name);
  } else {
    selected = simulate_timed_run(target, /*seed=*/1, kDefaultTimedEvents);
  }
  selected.verdict = verdict;
  selected.origin = outcome + "; " + selected.origin;
  return selected;
}

}  // namespace

SelectedRun select_checked_run(CheckTarget& target, const std::optional<std::string>& property,
                               SearchOptions search, const AnalysisContext& context) {
  SIM_ASSERT(target.scenario.has_value());
  std::optional<std::size_t> selected;
  if (property) selected = find_property_index(*target.space, *property, "--property");
  CheckResult result = check_pruned_target(target, search, context);
  result.selected_property = selected;
  const auto reported = find_reported_property(result);
  SelectedRun run;
  if (reported && result.violations[*reported]) {  // and not a witness
    const sim::PropertyResult& violated = result.search.properties[*reported];
    run = {.trace = *make_trace(target, result),
           .origin = fmt::format("a counterexample for '{}'", violated.name),
           .violation = violated.explanation,
           .verdict = sim::Verdict::violated};
  } else {
    run = select_run_without_violation(target, std::move(result));
  }
  // The check may have found the run with other config epochs or node IDs than those of `target`.
  const bool is_variant = run.trace.scenario_text != target.scenario_text;
  if (is_variant) target = load_trace_target(run.trace, target.search);
  return run;
}

SelectedRun simulate_timed_run(const CheckTarget& target, std::uint64_t seed, std::uint64_t steps) {
  sim::World world(target.system);
  sim::TimedOptions options;
  options.seed = seed;
  options.max_events = steps;
  options.random_faults = true;
  options.quiescence_period = sim::seconds(5);
  const sim::RunResult run = sim::run_timed(world, options);
  SelectedRun selected{.trace = make_empty_trace(target, "timed")};
  selected.trace.seed = seed;
  selected.trace.events = sim::trace_events(run);
  selected.origin = fmt::format("a run in virtual time, seed {}, ended after {}: {}", seed,
                                format_count(run.events, "event"), sim::to_text(run.stop_reason));
  return selected;
}

SelectedRun select_saved_run(const CheckTarget& target, const sim::Trace& trace,
                             const std::optional<std::string>& property, const std::string& path) {
  SelectedRun selected{.trace = trace, .origin = "a saved trace"};
  if (trace.driver == "exhaustive" || trace.driver == "bounded")
    selected.origin += fmt::format(", found by {} search", trace.driver);
  if (trace.seed) selected.origin += fmt::format(", seed {}", *trace.seed);
  const std::unique_ptr<sim::Space> full = target.full_space();
  const sim::Run run = resolve_trace_actions(*full, trace, path);
  if (property) {
    const std::size_t index = find_property_index(*full, *property, "--property");
    if (sim::extract_counterexample(*full, run, index)) selected.trace.property = *property;
  }
  // Liveness properties are judged here, because evaluate_run() does not check fairness.
  for (std::size_t i = 0; i < full->property_count(); ++i) {
    const sim::Modality modality = full->property_modality(i);
    if (modality == sim::Modality::always || modality == sim::Modality::sometimes) continue;
    if (!sim::extract_counterexample(*full, run, i)) continue;
    selected.origin += fmt::format("; a counterexample for '{}'", full->property_name(i));
    selected.verdict = sim::Verdict::violated;
  }
  return selected;
}

std::optional<RunSummary> summarize_selected_run(const CheckTarget& target,
                                                 const SelectedRun& run) {
  if (run.trace.property.empty()) return std::nullopt;
  const std::unique_ptr<sim::Space> full = target.full_space();
  const std::size_t property = find_property_index(*full, run.trace.property, "property");
  const sim::Run actions = resolve_trace_actions(*full, run.trace, target.name);
  if (!sim::extract_counterexample(*full, actions, property)) return std::nullopt;
  return summarize_run(target, property, actions);
}

EvaluatedRun evaluate_selected_run(const CheckTarget& target, const SelectedRun& run) {
  EvaluatedRun result =
      target.system ? evaluate_on_system(target, run.trace) : evaluate_on_space(target, run.trace);
  if (run.verdict) result.verdict = *run.verdict;
  if (any_violated(result.properties)) result.verdict = sim::Verdict::violated;
  return result;
}

}  // namespace slotlab::show
