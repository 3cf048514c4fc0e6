#include "tools/analysis/check/violation.h"

#include <algorithm>

#include "models/properties/names.h"
#include "models/properties/violation_kinds.h"
#include "models/properties/violation_text.h"
#include "sim/drive/run.h"
#include "sim/explain/shrink.h"
#include "tools/analysis/check/continuation.h"

namespace slotlab {
namespace {

// Whether the run stays within the scenario's budgets and link capacities.
bool fits_scenario(const CheckTarget& target, const sim::Run& run) {
  sim::World world(target.system);
  for (const sim::Action action : make_prefix(run.actions, run.cycle_start).actions) {
    if (!world.is_enabled(action)) return false;
    world.take(action, sim::TraceLevel::none);
  }
  return !world.capacity_hit();
}

// Moves the first fault as late in the procedure as the outcome allows: "crash, step 1, step 2"
// becomes "step 1, step 2, crash". The fault does not pass a command that makes a node send a
// message, because the run would then also depend on that message being late.
sim::Run postpone_fault(const CheckTarget& target, sim::Run run,
                        const std::function<bool(const sim::Run&)>& keeps_outcome) {
  const auto is_command = [&](sim::Action action) {
    return action.kind() == sim::ActionKind::step &&
           std::ranges::count(target.roles->operators, action.actor()) > 0;
  };
  while (true) {
    sim::Run next = run;
    const auto fault = std::ranges::find(next.actions, sim::ActionKind::fault, &sim::Action::kind);
    const auto command = std::find_if(fault, next.actions.end(), is_command);
    if (command == next.actions.end()) return run;
    std::rotate(fault, command, command + 1);  // The command is now where `fault` points.
    if (!fits_scenario(target, next) || !keeps_outcome(next)) return run;
    sim::World world(target.system);
    const auto steps = sim::execute_actions(world, {next.actions.begin(), fault + 1});
    const bool command_sends_message = !steps.back().event.sent_on.empty();
    if (command_sends_message) return run;
    run = std::move(next);
  }
}

// Returns a short run with the outcome of result.run.
sim::Run shrink_violation(const CheckTarget& target, Classifier& classifier, std::size_t property,
                          const sim::PropertyResult& result, const sim::Budget& budget) {
  sim::Run run = *result.run;
  const Classification original = classifier.evaluate(property, run);
  // An invariant can fail before the outcome is visible, which takes `shown_at` events. If so,
  // append the classifier's events, unless they exceed the scenario's elections or timeouts.
  bool must_show_outcome = result.modality == sim::Modality::always;
  if (must_show_outcome && run.actions.size() < original.shown_at) {
    const sim::Run extended = make_prefix(original.actions, original.shown_at);
    must_show_outcome = fits_scenario(target, extended);
    if (must_show_outcome) run = extended;
  }
  // A run of the breadth-first search is already the shortest, unless it was extended above.
  if (result.found_by == sim::SearchStage::exhaustive && run == *result.run) return run;
  const auto keeps_outcome = [&](const sim::Run& candidate) {
    const Classification found = classifier.evaluate(property, candidate);
    return found.has_same_outcome(original) &&
           (!must_show_outcome || found.shown_at <= candidate.actions.size()) &&
           fits_scenario(target, candidate);
  };
  const sim::SystemSpace space(target.system, {target.properties[property]});
  run = sim::shrink(space, run,
                    {.system = target.system.get(), .budget = budget, .accept = keeps_outcome});
  return must_show_outcome ? postpone_fault(target, run, keeps_outcome) : run;
}

// Shrinks result.run, and sets the severity, depth and explanation to match the new run.
ViolationSummary summarize_violation(const CheckTarget& target, std::size_t property,
                                     const sim::Budget& budget, sim::PropertyResult& result) {
  Classifier classifier(target);
  result.run = shrink_violation(target, classifier, property, result, budget);
  const sim::Run& run = *result.run;
  const Classification classification = classifier.evaluate(property, run);
  std::size_t depth = std::min(run.cycle_start, run.actions.size());
  if (result.modality == sim::Modality::always) depth = classification.first_violation;
  result.depth = static_cast<std::uint32_t>(depth);
  const sim::Property& checked = target.properties[property];
  sim::World world(target.system);
  for (std::size_t i = 0; i < depth; ++i) world.take(run.actions[i], sim::TraceLevel::none);
  // explain() says why P is false, which is not what violates "P leads to Q".
  if (checked.explain && checked.modality != sim::Modality::leads_to && !checked.holds(world)) {
    result.explanation = checked.explain(world);
    // If the property first fails for slot 3, but in the end for slot 7, describe slot 7.
    const auto first = properties::find_violation(checked, world);
    const properties::Violation& last = classification.outcome;
    const bool is_same_property = first && first->row() == last.row();
    if (is_same_property && last.slots && first->slots != last.slots) {
      result.explanation = format_violation(last);
    }
  }
  result.severity = classification.severity;
  return {.outcome = format_outcome(classification), .violation = classification.outcome};
}

}  // namespace

sim::Run make_prefix(const std::vector<sim::Action>& actions, std::size_t events) {
  sim::Run run{.actions = actions};
  run.actions.resize(std::min(events, actions.size()));
  return run;
}

std::optional<properties::Violation> find_violation_at(Classifier& classifier,
                                                       const sim::Property& property,
                                                       const Classification& run,
                                                       std::size_t events) {
  Continuation& continuation = classifier.continuation();  // Executes events, with a cache.
  continuation.restart();
  for (std::size_t i = 0; i < events; ++i) continuation.take(run.actions[i]);
  std::optional<properties::Violation> violation;
  continuation.visit(
      [&](const auto& view) { violation = properties::find_violation(property, view); });
  if (!violation || format_violation(*violation).empty()) return std::nullopt;
  if (violation->property == properties::kNoKeyLoss)
    violation->kind = properties::Violation::Kind::lost_key;  // for the text "the key k is lost"
  return violation;
}

properties::Violation select_outcome(Classifier& classifier, const sim::Property& property,
                                     const Classification& run) {
  // Transient violations and documented data losses are described as they first appeared.
  const bool has_lasted = run.severity != sim::Severity::transient &&
                          run.damage != properties::Damage::Kind::documented_data;
  properties::Violation outcome = run.outcome;
  if (!has_lasted && property.modality != sim::Modality::leads_to) {
    outcome = find_violation_at(classifier, property, run, run.first_violation).value_or(outcome);
    outcome.rate({run.severity, run.outcome.excuse});  // The severity and reason of the whole run.
  }
  outcome.report_as(property.name);  // Another property may have found the damage.
  return outcome;
}

std::string format_headline(const properties::Violation& outcome) {
  const std::string text = format_violation(outcome);
  if (outcome.severity == sim::Severity::transient &&
      outcome.kind != properties::Violation::Kind::recovered) {
    // A property of the history records a past event, which cannot be true only "for a while".
    const properties::PropertyInfo* const info = properties::find_property(outcome.property);
    const bool is_record = info != nullptr && info->scope == properties::Scope::history;
    return (is_record ? "" : "for a while, ") + text + ", but nothing is lost";
  }
  // row() names the property that has failed. An excuse is the reason why a loss is documented.
  if (outcome.row() == properties::kViewsAgree && outcome.excuse.empty()) {
    return "the nodes never agree on " + text;
  }
  if (!outcome.excuse.key.empty()) return text + ": " + format_excuse(outcome.excuse);
  return properties::format_outcome(outcome);
}

properties::Violation summarize_outcome(const CheckTarget& target, std::size_t property,
                                        const sim::PropertyResult& result) {
  Classifier classifier(target);
  const Classification outcome = classifier.evaluate(property, *result.run);
  return select_outcome(classifier, target.properties[property], outcome);
}

void summarize_violations(const CheckTarget& target, const sim::Budget& budget,
                          CheckResult& result) {
  result.violations.assign(result.search.properties.size(), std::nullopt);
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict == sim::Verdict::violated && property.run) {
      result.violations[i] =
          summarize_violation(find_run_target(target, result, i).searched(), i, budget, property);
    } else {
      property.severity.reset();  // Left over if the counterexample was rejected.
    }
  }
}

}  // namespace slotlab
