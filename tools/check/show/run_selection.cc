// A witness is a run that reaches the condition of a `sometimes` property. Traces are replayed in
// full_space(), which keeps the messages without effect that the search drops.
#include "tools/check/show/run_selection.h"

#include <fmt/format.h>

#include <utility>

#include "models/properties/membership_change.h"
#include "models/properties/violation_text.h"
#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/drive/replay.h"
#include "sim/drive/run.h"
#include "sim/shrink.h"
#include "tools/check/answer/check_answer.h"
#include "tools/check/answer/verdict_text.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/counterexample/violation.h"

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
    timeline.events.push_back({world.take(*action, sim::TraceLevel::local_views)});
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
sim::Verdict judge_absence_of_violation(const CheckResult& check) {
  using enum sim::Verdict;
  if (const std::optional<std::size_t> selected = check.search->selected_property) {
    const sim::Verdict own = check.search->search.properties[*selected].verdict;
    if (own != bounded) return own == inconclusive ? inconclusive : holds;
  } else if (check.answer.answer == Answer::fail) {
    return violated;
  }
  if (check.answer.status == AnalysisStatus::inconclusive) return inconclusive;
  return check.answer.answer <= Answer::pass ? holds : bounded;
}

// Returns text such as "'slot-has-owner' is not violated" if the user's property is decided.
// Otherwise returns the answer of the whole check, which also says how far the search went.
std::string describe_absence_of_violation(const CheckResult& check, sim::Verdict verdict) {
  const SearchResult& result = *check.search;
  if (result.selected_property && verdict == sim::Verdict::holds) {
    const sim::PropertyResult& property = result.search.properties[*result.selected_property];
    const std::string label = to_lower(verdict_label(property.modality, property.verdict));
    return fmt::format("'{}' is {}", property.name, is_goal(property) ? label : "not violated");
  }
  const CheckAnswer& brief = check.answer;
  return fmt::format("{}: {}", answer_name(brief.answer), describe_answer(brief));
}

// Returns the run without delays in which each fault occurs as soon as it can.
sim::Run make_run_with_faults(const CheckTarget& target) {
  sim::Run run;
  Continuation continuation(target);
  sim::World world(continuation.system());
  while (run.actions.size() < kMaxContinuationEvents) {
    std::optional<sim::Action> next = continuation.choose_action(/*is_fair_only=*/false);
    const bool is_command = next && next->kind() == sim::ActionKind::step &&
                            !contains(target.roles->nodes, next->actor());
    for (const sim::Action action : world.enabled_actions()) {
      if (sim::is_fault(action.kind()) && (!next || is_command)) next = action;
    }
    if (!next) break;
    continuation.take(run.actions.emplace_back(*next));
    world.take(*next, sim::TraceLevel::none);
  }
  return run;
}

// A continuation may retry more often than the scenario allows, so this can omit its end.
sim::Trace make_fitting_trace(const CheckTarget& target, sim::Run run) {
  while (!fits_scenario(target, run)) run.actions.resize(run.actions.size() * 15 / 16);
  return make_trace(target, "replay", make_timeline(target.system, run));
}

}  // namespace

SelectedRun select_searched_run(const CheckTarget& target, const SearchResult& result) {
  std::optional<std::size_t> index = find_reported_property_or_witness(result);
  if (!index) index = find_last_witness(result.search);
  if (!target.obstacle.empty())
    return {make_trace(target, "replay", make_timeline(target.system, sim::Run())), "no run"};
  if (!index && result.documented) {
    const auto& [property, run] = result.documented_run;
    return {make_fitting_trace(find_run_target(target, result, property), run),
            "a run with that damage"};
  }
  if (!index) {
    const sim::Run plain = make_run_with_faults(target);
    return {make_fitting_trace(target, plain), count_faults(plain) > 0
                                                   ? "a run with the fault, and no delay"
                                                   : "the run without faults and delays"};
  }
  const sim::PropertyResult& property = result.search.properties[*index];
  const sim::Trace trace = make_trace(target, result, *index);
  if (!result.violations[*index])
    return {.trace = trace, .origin = fmt::format("a witness for '{}'", property.name)};
  return {.trace = trace,
          .origin = fmt::format("a counterexample for '{}'", property.name),
          .verdict = sim::Verdict::violated};
}

SelectedRun select_checked_run(const CheckResult& result) {
  SIM_ASSERT(result.target().scenario.has_value());
  if (result.tells_timed_run() && !find_reported_property(*result.search))
    return {make_timed_trace(result.target(), result.example.value(), result.estimate->server,
                             result.question.search.fail_on)};
  SelectedRun run = select_searched_run(result.target(), *result.search);
  if (run.verdict == sim::Verdict::violated) return run;
  run.verdict = judge_absence_of_violation(result);
  run.origin = describe_absence_of_violation(result, *run.verdict) + "; " + run.origin;
  return run;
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

std::optional<Finding> summarize_selected_run(const CheckTarget& target, const SelectedRun& run) {
  if (run.trace.property.empty()) return std::nullopt;
  const std::unique_ptr<sim::Space> full = target.full_space();
  const std::size_t property = find_property_index(*full, run.trace.property, "property");
  const sim::Run actions = resolve_trace_actions(*full, run.trace, target.name);
  if (!is_end_property(target.properties[property]) &&
      !sim::extract_counterexample(*full, actions, property))
    return std::nullopt;
  return summarize_run(target, property, actions);
}

sim::Trace extend_trace(const CheckTarget& target, const sim::Trace& trace) {
  const std::unique_ptr<sim::Space> full = target.full_space();
  const Classification continued =
      Classifier(target).evaluate(find_property_index(*full, trace.property, "property"),
                                  resolve_trace_actions(*full, trace, target.name));
  const sim::Trace longer = make_fitting_trace(target, {.actions = continued.actions});
  return longer.events.size() > trace.events.size() ? longer : trace;
}

EvaluatedRun evaluate_selected_run(const CheckTarget& target, const SelectedRun& run) {
  EvaluatedRun result =
      target.system ? evaluate_on_system(target, run.trace) : evaluate_on_space(target, run.trace);
  if (run.verdict) result.verdict = *run.verdict;
  // A check of the default properties tolerates all but permanent violations.
  const bool has_failed =
      run.verdict && has_default_checks(target)
          ? contains(result.properties, sim::Severity::permanent, &RunVerdict::severity)
          : any_violated(result.properties);
  if (has_failed) result.verdict = sim::Verdict::violated;
  const auto is_unknown = [](const RunVerdict& each) { return !each.unknown.empty(); };
  result.has_unknown_property = std::ranges::any_of(result.properties, is_unknown);
  if (!has_failed && result.has_unknown_property) result.verdict = sim::Verdict::inconclusive;
  if (!result.membership_change.empty()) result.verdict = sim::Verdict::inconclusive;
  return result;
}

}  // namespace slotlab::show
