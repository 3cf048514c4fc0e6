#include "tools/analysis/cause/counterfactual.h"

#include <algorithm>
#include <stdexcept>

#include "models/properties/view.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxInsertedCommands = 200;  // An operator may retry forever.

// Repeats the events of a run in the changed scenario, and skips those that are no longer possible.
// A changed plan sends each command at the point of the run where the original plan sent it.
// A `position` is the number of the original event that is due next, from 1.
class CounterfactualReplay {
 public:
  CounterfactualReplay(const ExaminedRun& original, Continuation& changed_system,
                       const Counterfactual& change)
      : original_(original),
        history_(original.history),
        change_(change),
        links_(changed_system.system()->spec().links),
        replay_(changed_system) {}

  sim::Run run(ReplayEnd end) {
    for (std::size_t position = 1; position <= original_.length; ++position) repeat_event(position);
    const std::size_t past_end = original_.length + 1;
    for (std::size_t op = 0; op < history_.roles().operators.size(); ++op) {
      // If one of its commands was omitted, finishing the procedure would send it after all.
      if (end == ReplayEnd::after_procedures && !omits_event_of(op)) {
        send_steps_before(kEndOfPlan, op, past_end);
      } else if (has_changed_plan(op)) {
        // If the original stops before step 4, and the new plan inserts step 3, that is still sent.
        send_steps_before(find_due_step(op, past_end), op, past_end);
      }
    }
    return replay_.result();
  }

 private:
  static constexpr std::size_t kEndOfPlan = SIZE_MAX;  // greater than the index of any step

  void repeat_event(std::size_t position) {
    const std::optional<sim::Action> action = translate_action(position);
    if (!action) return;
    // Time also passes for an omitted event, so that the timing of the others stays the same.
    replay_.run_pending(original_.delays, position, *action);
    if (change_.omitted.contains(position)) return;
    const auto op = history_.find_operator(position);
    if (op && has_changed_plan(*op)) return repeat_command_of_changed_plan(*op, position);
    replay_.try_take(*action);
  }

  void repeat_command_of_changed_plan(std::size_t op, std::size_t position) {
    const std::size_t step = find_due_step(op, position);
    send_steps_before(step, op, position);  // those that the new plan inserts
    // The operator may be stuck before the step. It may also be past it, for example if the step
    // repeats MIGRATE, and there are now fewer keys to move.
    if (replay_.step_index(actor(op)) == step) send_next_command(op);
  }

  // Finds the step that the operator has reached at this point of the original run, and returns its
  // index in the new plan.
  std::size_t find_due_step(std::size_t op, std::size_t position) const {
    const std::size_t original_step = history_.operator_before(position, op).step_index;
    return change_.new_step_indices.at(op)[original_step];
  }

  bool has_changed_plan(std::size_t op) const { return change_.new_step_indices.contains(op); }

  bool omits_event_of(std::size_t op) const {
    const auto is_own = [&](std::size_t position) {
      return history_.find_operator(position) == op;
    };
    return std::ranges::any_of(change_.omitted, is_own);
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

  void send_steps_before(std::size_t step, std::size_t op, std::size_t position) {
    for (std::size_t i = 0; i < kMaxInsertedCommands && replay_.step_index(actor(op)) < step; ++i) {
      if (!send_next_command(op)) return;
      replay_.run_pending(original_.delays, position, /*next=*/{});  // delivers messages
    }
  }

  const ExaminedRun& original_;
  const RunHistory& history_;  // of the original
  const Counterfactual& change_;
  const std::vector<sim::LinkSpec>& links_;  // of the changed scenario
  PromptReplay replay_;  // builds the new run, in which messages arrive promptly
};

// Whether an operator is refused that had no error in the original run. Such an operator ends
// early, which avoids the violation without addressing its cause.
bool has_new_refusal(const RunHistory& original, const sim::SystemView& end_of_replay) {
  const std::vector<sim::ActorId>& actors = original.roles().operators;
  for (std::size_t op = 0; op < actors.size(); ++op) {
    const bool had_error = !original.event(original.size()).operators[op].error.empty();
    if (!had_error && properties::get_operator(end_of_replay, actors[op]).is_refused()) return true;
  }
  return false;
}

// Returns nullopt if the scenario is invalid, because a step refers to a later one.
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
bool is_gone_in_replay(const ExaminedRun& run, const Counterfactual& change, ReplayEnd end,
                       Classifier& classifier, std::size_t property) {
  const sim::Run replayed = CounterfactualReplay(run, classifier.continuation(), change).run(end);
  const Classification outcome = classifier.evaluate(property, replayed);
  if (!is_gone_or_different(outcome, run.history.result())) return false;
  const bool edits_plan = !change.new_step_indices.empty();
  if (!edits_plan) return true;
  sim::World world(classifier.continuation().system());
  for (const sim::Action action : outcome.actions) world.take(action, sim::TraceLevel::none);
  return !has_new_refusal(run.history, world);
}

}  // namespace

scenario::Scenario change_plan(scenario::Scenario scenario, std::size_t op,
                               const PlanChange& change) {
  // The default of this setting depends on the plan, so keep the value of the original scenario.
  scenario.servers.failure_detection = scenario::has_failure_detection(scenario);
  scenario::OperatorSpec& spec = scenario.operators[op];
  spec.steps = change.plan;
  // A fault's window is bounded by the labels of two steps, which may be reordered now.
  // A replay ignores windows, but the search that later verifies the advice to the user needs them.
  const auto find = [&](const std::optional<Sourced<std::string>>& label) {
    return label ? std::ranges::find(spec.steps, *label, &oper::Step::label) : spec.steps.end();
  };
  for (scenario::FaultSpec& fault : scenario.faults) {
    if (!fault.window || fault.window->operator_name != spec.name.value) continue;
    for (scenario::WindowSpec* window : list_windows(*fault.window)) {
      if (find(window->after) == spec.steps.end()) window->after.reset();
      if (find(window->before) == spec.steps.end()) window->before.reset();
      if (window->after && find(window->after) > find(window->before))
        std::swap(window->after, window->before);  // The new plan has these steps in reverse order.
    }
  }
  return scenario;
}

bool removes_violation(const ExaminedRun& run, const Counterfactual& change, ReplayEnd end) {
  if (!change.scenario) return is_gone_in_replay(run, change, end, run.classifier, run.property);
  const std::optional<CheckTarget> changed = make_changed_target(*change.scenario);
  if (!changed) return false;
  const std::string& name = run.history.target().properties[run.property].name;
  const auto property = find_index(changed->properties, name, &sim::Property::name);
  if (!property) return false;
  Classifier classifier(*changed);
  return is_gone_in_replay(run, change, end, classifier, *property);
}

}  // namespace slotlab
