#include "tools/analysis/cause/counterfactual.h"

#include <algorithm>
#include <stdexcept>

#include "models/properties/view.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxInsertedCommands = 200;  // An operator may retry forever.

// Repeats the events of a run in the changed scenario, and skips those that are no longer possible.
// A changed plan sends each command at the point of the run where the original plan sent it.
class CounterfactualReplay {
 public:
  CounterfactualReplay(const ExaminedRun& original, Continuation& changed_system,
                       const Counterfactual& change)
      : original_(original),
        history_(original.history),
        change_(change),
        links_(changed_system.system()->spec().links),
        replay_(changed_system) {}

  sim::Run run() {
    for (; position_ <= original_.length; ++position_) repeat_event();
    for (std::size_t op = 0; op < history_.roles().operators.size(); ++op) finish_operator(op);
    return replay_.result();
  }

 private:
  // Handles the messages, and the timers due before `next`, that the original does not delay.
  void let_time_pass(sim::Action next = {}) {
    replay_.run_pending(original_.delays, /*index=*/position_ - 1, next);
  }

  void repeat_event() {
    const std::optional<sim::Action> action = translate_action(position_);
    if (!action) return;
    let_time_pass(*action);  // also for an omitted event, so that the timing stays the same
    if (change_.omitted.contains(position_)) return;
    const auto op = history_.find_operator(position_);
    if (op && has_changed_plan(*op)) return repeat_command_of_changed_plan(*op);
    replay_.try_take(*action);
  }

  void repeat_command_of_changed_plan(std::size_t op) {
    const std::optional<std::size_t> step = find_due_step(op);
    if (!step) return;
    advance_to_step(op, *step);  // sends the steps that the new plan inserts before it
    // The operator may be stuck before the step. It may also be past it, for example if the step
    // repeats MIGRATE, and there are now fewer keys to move.
    if (replay_.step_index(actor(op)) == *step) send_next_command(op);
  }

  void finish_operator(std::size_t op) {
    // If one of its commands was omitted, finishing the procedure would send it after all.
    const bool was_omitted = std::ranges::any_of(change_.omitted, [&](std::size_t position) {
      return history_.find_operator(position) == op;
    });
    if (change_.finishes_procedures && !was_omitted) return advance_to_step(op, SIZE_MAX);
    if (!has_changed_plan(op)) return;
    if (const auto step = find_due_step(op)) advance_to_step(op, *step);
  }

  // Finds the step that the operator has reached at this point of the original run, and returns its
  // index in the new plan, or nullopt if that plan drops it.
  std::optional<std::size_t> find_due_step(std::size_t op) const {
    const RunHistory::OperatorState& before_event = history_.event(position_ - 1).operators[op];
    const std::size_t step = change_.new_step_indices[before_event.step_index];
    return step == PlanChange::kDropped ? std::nullopt : std::optional(step);
  }

  bool has_changed_plan(std::size_t op) const {
    return op == change_.changed_operator && !change_.new_step_indices.empty();
  }

  // Returns the action of an original event. A delivery gets the index that its link has in the
  // changed scenario, or is nullopt if that link is absent.
  std::optional<sim::Action> translate_action(std::size_t position) const {
    const sim::LinkSpec* const link = history_.find_link(position);
    if (link == nullptr || !change_.scenario) return history_.event(position).action;
    for (std::uint32_t i = 0; i < links_.size(); ++i) {
      if (links_[i].from == link->from && links_[i].to == link->to &&
          links_[i].stream == link->stream)
        return sim::Action::make(sim::ActionKind::deliver, i);
    }
    return std::nullopt;
  }

  sim::ActorId actor(std::size_t op) const { return history_.roles().operators[op]; }

  bool send_next_command(std::size_t op) {  // If the operator is waiting, it times out or polls.
    using oper::Operator;
    const auto try_step = [&](sim::StepCode code) {
      return replay_.try_take(sim::make_step_action(actor(op), code));
    };
    return try_step(Operator::kNextCommand) || try_step(Operator::kGiveUpWaiting) ||
           try_step(Operator::kPollDependency);
  }

  void advance_to_step(std::size_t op, std::size_t step) {
    for (std::size_t i = 0; i < kMaxInsertedCommands && replay_.step_index(actor(op)) < step; ++i) {
      if (!send_next_command(op)) return;
      let_time_pass();
    }
  }

  const ExaminedRun& original_;
  const RunHistory& history_;  // of the original
  const Counterfactual& change_;
  const std::vector<sim::LinkSpec>& links_;  // of the changed scenario
  PromptReplay replay_;       // builds the new run, in which messages arrive promptly
  std::size_t position_ = 1;  // of the next original event to repeat
};

// Whether an operator is refused that had no error in the original run. Such an operator ends
// early, which avoids the violation without addressing its cause.
bool has_new_refusal(const RunHistory& history, const Continuation& changed_system) {
  bool found = false;
  changed_system.visit([&](const auto& view) {
    const std::vector<sim::ActorId>& operators = history.roles().operators;
    for (std::size_t op = 0; op < operators.size(); ++op) {
      const bool had_error = !history.event(history.size()).operators[op].error.empty();
      if (!had_error && properties::get_operator(view, operators[op]).is_refused()) found = true;
    }
  });
  return found;
}

// Returns nullopt if the scenario is invalid, because a step refers to one that was dropped.
std::optional<CheckTarget> make_changed_target(scenario::Scenario scenario) {
  scenario.expects.clear();  // The expected verdicts are those of the original.
  // The replayed events determine when the faults occur, so no window must restrict them.
  for (scenario::FaultSpec& fault : scenario.faults) fault.window.reset();
  try {
    return make_target(scenario);
  } catch (const std::invalid_argument&) {
    return std::nullopt;
  }
}

bool is_gone_or_different(const Classification& outcome, const Classification& original) {
  if (!outcome.is_violation || outcome.severity < original.severity) return true;
  if (outcome.severity > original.severity) return false;
  // If the original loses a key and the replay a slot instead, that is a different failure.
  return original.damage && outcome.damage != original.damage;
}

// `classifier` and `property` are those of the changed scenario.
bool is_gone_in_replay(const ExaminedRun& run, const Counterfactual& change, Classifier& classifier,
                       std::size_t property) {
  Continuation& changed_system = classifier.continuation();
  const sim::Run replayed = CounterfactualReplay(run, changed_system, change).run();
  // This executes the run on `changed_system` until the cluster settles, and leaves it there.
  const Classification outcome = classifier.evaluate(property, replayed);
  const bool edits_plan = !change.new_step_indices.empty();
  if (edits_plan && has_new_refusal(run.history, changed_system)) return false;
  return is_gone_or_different(outcome, run.history.result());
}

}  // namespace

scenario::Scenario change_plan(scenario::Scenario scenario, std::size_t op,
                               const PlanChange& change) {
  // The default of this setting depends on the plan, so keep the value of the original scenario.
  scenario.servers.failure_detection = scenario::has_failure_detection(scenario);
  scenario::OperatorSpec& spec = scenario.operators[op];
  spec.steps = change.plan;
  // A fault's window is bounded by the labels of two steps, which may be dropped or reordered now.
  // A replay ignores windows, but the search that later verifies the advice to the user needs them.
  const auto find = [&](const std::optional<Sourced<std::string>>& label) {
    return label ? std::ranges::find(spec.steps, *label, &oper::Step::label) : spec.steps.end();
  };
  for (scenario::FaultSpec& fault : scenario.faults) {
    if (!fault.window || fault.window->operator_name != spec.name.value) continue;
    scenario::WindowSpec& window = *fault.window;
    if (find(window.after) == spec.steps.end()) window.after.reset();
    if (find(window.before) == spec.steps.end()) window.before.reset();
    if (window.after && find(window.after) > find(window.before)) {
      std::swap(window.after, window.before);  // The new plan has these steps in reverse order.
    }
  }
  return scenario;
}

bool removes_violation(const ExaminedRun& run, const Counterfactual& change) {
  if (!change.scenario) return is_gone_in_replay(run, change, run.classifier, run.property);
  const std::optional<CheckTarget> changed = make_changed_target(*change.scenario);
  if (!changed) return false;
  const std::string& name = run.history.target().properties[run.property].name;
  const auto same = std::ranges::find(changed->properties, name, &sim::Property::name);
  if (same == changed->properties.end()) return false;
  const auto property = static_cast<std::size_t>(same - changed->properties.begin());
  Classifier classifier(*changed);
  return is_gone_in_replay(run, change, classifier, property);
}

}  // namespace slotlab
