// Shrinks each counterexample to a short run with the same outcome. The outcome is what remains
// when a Classifier has continued the run without faults, such as a lost key, and its severity.
#include "models/properties/violation_text.h"
#include "sim/drive/run.h"
#include "sim/shrink.h"
#include "tools/analysis/check/violation.h"

namespace slotlab {
namespace {

// Moves the first fault as late in the procedure as the outcome allows: "crash, step 1, step 2"
// becomes "step 1, step 2, crash". The fault does not pass a command that makes a node send a
// message, because the run would then also depend on that message being late.
sim::Run postpone_fault(const CheckTarget& target, sim::Run run,
                        const std::function<bool(const sim::Run&)>& keeps_outcome) {
  const auto is_command = [&](sim::Action action) {
    return action.kind() == sim::ActionKind::step &&
           contains(target.roles->operators, action.actor());
  };
  while (true) {
    sim::Run next = run;
    const auto fault = std::ranges::find(next.actions, sim::ActionKind::fault, &sim::Action::kind);
    const auto command = std::find_if(fault, next.actions.end(), is_command);
    if (command == next.actions.end()) return run;
    const auto moved_fault = std::rotate(fault, command, command + 1);  // now after the command
    if (!fits_scenario(target, next) || !keeps_outcome(next)) return run;
    sim::World world(target.system);
    const auto steps = sim::execute_actions(world, {next.actions.begin(), moved_fault});
    const bool command_sends_message = !steps.back().event.sent_on.empty();
    if (command_sends_message) return run;
    run = std::move(next);
  }
}

// Whether the run is long enough for a reader to see its outcome.
bool shows_outcome(const sim::Run& run, const Classification& classified) {
  return run.actions.size() >= classified.shown_at;
}

// A run ends as soon as slot 7 has two owners, but its outcome, a lost key, comes five events
// later. `classified.actions` is the run with those further events, and the first `shown_at` of
// them show the outcome. Returns that longer run, if it is needed and the scenario allows it.
sim::Run extend_to_outcome(const CheckTarget& target, const sim::Run& run,
                           const Classification& classified) {
  if (shows_outcome(run, classified)) return run;
  const sim::Run extended = make_prefix(classified.actions, classified.shown_at);
  return fits_scenario(target, extended) ? extended : run;
}

// Returns a short run with the same outcome as the counterexample in `found`.
sim::Run shrink_violation(const CheckTarget& target, Classifier& classifier, std::size_t property,
                          const sim::PropertyResult& found, const sim::Budget& budget) {
  const Classification original = classifier.evaluate(property, *found.run);
  const bool is_invariant = found.modality == sim::Modality::always;
  sim::Run run = is_invariant ? extend_to_outcome(target, *found.run, original) : *found.run;
  // A run of the breadth-first search is already the shortest, unless it was extended.
  if (found.found_by == sim::SearchStage::exhaustive && run == *found.run) return run;
  const bool must_show_outcome = is_invariant && shows_outcome(run, original);
  const auto keeps_outcome = [&](const sim::Run& candidate) {
    const Classification classified = classifier.evaluate(property, candidate);
    if (must_show_outcome && !shows_outcome(candidate, classified)) return false;
    return classified.has_same_outcome(original) && fits_scenario(target, candidate);
  };
  const sim::SystemSpace space(target.system, {target.properties[property]});
  run = sim::shrink(space, run,
                    {.system = target.system.get(), .budget = budget, .accept = keeps_outcome});
  // Reordering is safe only in a finite run that contains its outcome.
  if (must_show_outcome)
    sim::run_within(budget, [&] { run = postpone_fault(target, run, keeps_outcome); });
  return run;
}

// Returns why `property` is false in `state`, the first violating one of a run with `outcome`.
// Falls back on `search_text`, the explanation that the search has given.
std::string explain_state(const sim::Property& property, const sim::World& state,
                          const properties::Violation& outcome, const std::string& search_text) {
  // explain() says why P is false, which is not what violates "P leads to Q".
  if (!property.explain || property.modality == sim::Modality::leads_to) return search_text;
  if (property.holds(state)) return search_text;
  // A report is about one slot. If slot 3 fails first, but slot 7 in the end, describe slot 7.
  const auto first = properties::find_violation(property, state);
  const bool is_comparable = first && first->detected_by() == outcome.detected_by();
  const bool ends_in_other_slot = is_comparable && outcome.slots && first->slots != outcome.slots;
  return ends_in_other_slot ? format_violation(outcome) : property.explain(state);
}

// Shrinks result.run, and sets the severity, depth and explanation to match the new run.
ViolationSummary shrink_and_summarize(const CheckTarget& target, std::size_t property,
                                      const sim::Budget& budget, sim::PropertyResult& result) {
  Classifier classifier(target);
  result.run = shrink_violation(target, classifier, property, result, budget);
  const sim::Run& run = *result.run;
  const Classification classification = classifier.evaluate(property, run);
  const bool is_invariant = result.modality == sim::Modality::always;
  const std::size_t depth = is_invariant ? classification.first_violation : run.stem().size();
  result.depth = static_cast<std::uint32_t>(depth);
  sim::World world(target.system);
  for (std::size_t i = 0; i < depth; ++i) world.take(run.actions[i], sim::TraceLevel::none);
  result.explanation =
      explain_state(target.properties[property], world, classification.outcome, result.explanation);
  result.severity = classification.severity;
  return {.outcome = format_outcome(classification), .violation = classification.outcome};
}

}  // namespace

bool fits_scenario(const CheckTarget& target, const sim::Run& run) {
  sim::World world(target.system);
  for (const sim::Action action : run.stem()) {
    if (!world.is_enabled(action)) return false;
    world.take(action, sim::TraceLevel::none);
  }
  return !world.capacity_hit();
}

sim::Run make_prefix(const std::vector<sim::Action>& actions, std::size_t events) {
  sim::Run run{.actions = actions};
  run.actions.resize(std::min(events, actions.size()));
  return run;
}

void shrink_counterexamples(const CheckTarget& target, const sim::Budget& budget,
                            CheckResult& result) {
  result.violations.assign(result.search.properties.size(), std::nullopt);
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict == sim::Verdict::violated && property.run) {
      // The run replays only with the config epochs and node IDs with which it was found.
      const CheckTarget& searched = find_run_target(target, result, i).after_pruning();
      result.violations[i] = shrink_and_summarize(searched, i, budget, property);
    } else {
      property.severity.reset();  // Left over if search() has dropped a run that overflows a link.
    }
  }
}

}  // namespace slotlab
