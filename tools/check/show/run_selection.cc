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
#include "tools/check/answer/searched_run.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/counterexample/trace_replay.h"
#include "tools/check/question/decision_text.h"
#include "tools/check/question/verdict_text.h"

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
  for (std::size_t i = 0; i < target.properties.size() + target.judges_ends; ++i) {
    const std::size_t property = i < target.properties.size() ? i : kNoProperty;
    verdicts.push_back(evaluate_property(target, property, run));
    if (!verdicts[i].violated) continue;
    // What is permanent is the outcome, which can concern another slot than the first violation.
    const properties::Violation outcome = select_reported_violation(target, property, run);
    verdicts[i].severity = outcome.severity;
    if (outcome.severity != sim::Severity::permanent || !has_message(outcome)) continue;
    const std::string text = format_violation(outcome);
    if (text != verdicts[i].explanation) verdicts[i].explanation += "; in the end, " + text;
  }
  return {.timeline = std::move(timeline),
          .properties = std::move(verdicts),
          .membership_change = change};
}

// Returns how certain it is that the property that the user has selected, or else every property,
// has no counterexample, and a text such as "'slot-has-owner' is not violated". A `sometimes`
// property has none, so it `holds` even if it is unreachable.
std::pair<sim::Verdict, std::string> judge_absence_of_violation(const CheckResult& check) {
  using enum sim::Verdict;
  const std::vector<sim::PropertyResult> verdicts = check.verdicts();
  const auto* const own =
      find_by(verdicts, &sim::PropertyResult::name, check.question.property.value_or(""));
  if (own && own->verdict != bounded && own->verdict != inconclusive) {
    const std::string label = to_lower(verdict_label(own->modality, own->verdict));
    return {holds, fmt::format("'{}' is {}", own->name, is_goal(*own) ? label : "not violated")};
  }
  const auto& [answer, status] = std::pair(check.decision.answer, check.decision.status);
  const std::string text = fmt::format("{}: {}", answer_name(answer), describe_answer(check));
  if (!own && answer == Answer::fail) return {violated, text};
  if (status == AnalysisStatus::inconclusive || (own && own->verdict == inconclusive))
    return {inconclusive, text};
  return {answer <= Answer::pass ? holds : bounded, text};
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

SelectedRun select_example(const CheckResult& result, const Example& example) {
  const sim::Trace trace = make_example_trace(result, example).value();
  if (!example.searched) return {trace};
  const std::string& name = example.searched->result.name;
  if (is_goal(example.searched->result)) return {trace, fmt::format("a witness for '{}'", name)};
  if (!example.finding.is_failure) return {trace, "a run with that damage"};
  return {trace, fmt::format("a counterexample for '{}'", name), sim::Verdict::violated};
}

}  // namespace

SelectedRun select_harmless_run(const CheckResult& result) {
  const CheckTarget& target = result.target();
  const std::vector<Example>& witnesses = result.coverage.witnesses;
  if (!witnesses.empty())
    return select_example(result,
                          result.asked_witness() ? *result.asked_witness() : witnesses.back());
  if (!target.obstacle.empty()) return {make_fitting_trace(target, {}), "no run"};
  const sim::Run plain = make_run_with_faults(target);
  return {make_fitting_trace(target, plain), count_faults(plain) > 0
                                                 ? "a run with the fault, and no delay"
                                                 : "the run without faults and delays"};
}

SelectedRun select_checked_run(const CheckResult& result) {
  SIM_ASSERT(result.target().scenario.has_value());
  const std::optional<std::string>& property = result.question.property;
  const bool is_asked =
      result.told && (!property || result.endings[*result.told].violated.contains(*property));
  SelectedRun run =
      is_asked ? select_example(result, *result.told_example()) : select_harmless_run(result);
  if (run.verdict || (is_asked && result.told_example()->timed)) return run;
  const auto [verdict, text] = judge_absence_of_violation(result);
  return {run.trace, fmt::format("{} This is {}.", make_sentence(text), run.origin), verdict};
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
  const std::size_t property = find_trace_property(*full, run.trace);
  const sim::Run actions = resolve_trace_actions(*full, run.trace, target.name);
  if (property != kNoProperty && !sim::extract_counterexample(*full, actions, property))
    return std::nullopt;
  return summarize_run(target, property, actions, /*has_needs=*/true);
}

sim::Trace extend_trace(const CheckTarget& target, const sim::Trace& trace) {
  const std::unique_ptr<sim::Space> full = target.full_space();
  const sim::Trace longer = make_whole_trace(target, find_trace_property(*full, trace),
                                             resolve_trace_actions(*full, trace, target.name));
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
