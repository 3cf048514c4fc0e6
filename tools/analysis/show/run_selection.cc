// A witness is a run that reaches the condition of a `sometimes` property. Traces are replayed in
// full_space(), which keeps the messages without effect that the search drops.
#include "tools/analysis/show/run_selection.h"

#include <fmt/format.h>

#include <utility>

#include "models/properties/membership_change.h"
#include "models/properties/violation_text.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/drive/replay.h"
#include "sim/drive/timed.h"
#include "sim/shrink.h"
#include "tools/analysis/search/brief_answer.h"
#include "tools/analysis/search/trace_replay.h"
#include "tools/analysis/search/verdict_text.h"
#include "tools/analysis/search/violation.h"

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
  sim::Run run{.actions = {}, .cycle_start = trace.cycle_start.value_or(SIZE_MAX)};
  std::string change = properties::describe_membership_change(*target.roles, world);
  for (const sim::TraceEvent& event : trace.events) {
    const std::optional<sim::Action> action = sim::find_action(world, event.id);
    SIM_ASSERT(action.has_value(), "trace event is not enabled: " + event.text());
    timeline.events.push_back({world.take(*action, sim::TraceLevel::local_views), event.at});
    run.actions.push_back(*action);
    if (change.empty()) change = properties::describe_membership_change(*target.roles, world);
  }
  std::vector<RunVerdict> verdicts;
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    verdicts.push_back(evaluate_property(target, i, run));
    if (!verdicts[i].violated) continue;
    // What is permanent is the outcome, which can concern another slot than the first violation.
    const properties::Violation outcome = select_reported_violation(target, i, run);
    verdicts[i].severity = outcome.severity;
    if (outcome.severity != sim::Severity::permanent || !has_message(outcome)) continue;
    const std::string text = format_violation(outcome);
    if (text != verdicts[i].explanation) verdicts[i].explanation += "; in the end, " + text;
  }
  return {.timeline = std::move(timeline),
          .properties = std::move(verdicts),
          .membership_change = change};
}

std::optional<std::size_t> find_last_witness(const sim::ExploreResult& search) {
  for (std::size_t i = search.properties.size(); i-- > 0;) {
    const sim::PropertyResult& result = search.properties[i];
    if (is_goal(result) && result.run) return i;
  }
  return std::nullopt;
}

// Returns how certain it is that the property that the user has selected, or else every property,
// has no counterexample. A `sometimes` property has none, so it `holds` even if it is unreachable.
sim::Verdict judge_absence_of_violation(const SearchResult& result) {
  bool is_bounded = false;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    if (result.selected_property && *result.selected_property != i) continue;
    const sim::Verdict verdict = result.search.properties[i].verdict;
    if (verdict == sim::Verdict::inconclusive) return verdict;
    if (verdict == sim::Verdict::bounded) is_bounded = true;
  }
  if (!is_bounded) return sim::Verdict::holds;
  return result.status == Status::inconclusive ? sim::Verdict::inconclusive : sim::Verdict::bounded;
}

// Returns text such as "'slot-has-owner' is not violated" if the user's property is decided.
// Otherwise returns the answer of the whole check, which also says how far the search went.
std::string describe_absence_of_violation(const SearchResult& result, sim::Verdict verdict) {
  if (result.selected_property && verdict == sim::Verdict::holds) {
    const sim::PropertyResult& property = result.search.properties[*result.selected_property];
    const std::string label = to_lower(verdict_label(property.modality, property.verdict));
    return fmt::format("'{}' is {}", property.name, is_goal(property) ? label : "not violated");
  }
  const BriefAnswer brief = make_brief_answer(result);
  return fmt::format("{}: {}", answer_name(brief.answer), describe_answer(brief));
}

// Returns the counterexample or witness that `check` prints, or else the last witness, or else a
// run in virtual time. Only a counterexample has a verdict.
SelectedRun choose_run(const CheckTarget& target, const SearchResult& result) {
  std::optional<std::size_t> index = find_reported_property_or_witness(result);
  if (!index) index = find_last_witness(result.search);
  if (!index) return simulate_timed_run(target, /*seed=*/1, kDefaultTimedEvents);
  const sim::PropertyResult& property = result.search.properties[*index];
  const sim::Trace trace = make_trace(target, result, *index);
  if (!result.violations[*index])
    return {.trace = trace, .origin = fmt::format("a witness for '{}'", property.name)};
  return {.trace = trace,
          .origin = fmt::format("a counterexample for '{}'", property.name),
          .violation = property.explanation,
          .verdict = sim::Verdict::violated};
}

}  // namespace

SelectedRun select_checked_run(CheckTarget& target, const std::optional<std::string>& property,
                               SearchOptions search, const AnalysisContext& context) {
  SIM_ASSERT(target.scenario.has_value());
  std::optional<std::size_t> selected;
  if (property) selected = find_property_index(*target.space, *property, "--property");
  SearchResult result = search_pruned_target(target, search, context);
  result.selected_property = selected;
  SelectedRun run = choose_run(target, result);
  if (run.verdict != sim::Verdict::violated) {
    run.verdict = judge_absence_of_violation(result);
    run.origin = describe_absence_of_violation(result, *run.verdict) + "; " + run.origin;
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
  SelectedRun selected{.trace = make_trace(target, "timed")};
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
  if (!result.membership_change.empty()) result.verdict = sim::Verdict::inconclusive;
  return result;
}

}  // namespace slotlab::show
