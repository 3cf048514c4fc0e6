#include "tools/analysis/cause/counterfactual.h"

#include <algorithm>
#include <stdexcept>

#include "models/properties/view.h"

namespace slotlab {
namespace {

constexpr std::size_t kMaxInsertedCommands = 200;  // An operator may retry forever.

// Repeats the events of a run in the changed scenario, and skips those that are no longer possible.
// A changed plan sends each command at the point of the run where the original plan sent it.
// A position numbers the original events from 1; 0 is the initial state. An operator's phase is its
// number of finished steps. catch_up() handles the pending messages and timers, except `delays_`.
class CounterfactualReplay {
 public:
  CounterfactualReplay(const ExaminedRun& original, Continuation& continuation,
                       const Counterfactual& change)
      : history_(original.history),
        continuation_(continuation),
        replay_(continuation),
        delays_(original.delays),
        change_(change) {}

  sim::Run run(std::size_t events) {
    for (std::size_t position = 1; position <= events; ++position) repeat_event(position);
    for (std::size_t op = 0; op < history_.event(0).operators.size(); ++op)
      finish_operator(op, events);
    return replay_.run();
  }

 private:
  void repeat_event(std::size_t position) {
    const std::optional<sim::Action> action = translate_action(history_.event(position).action);
    if (!action) return;
    replay_.catch_up(delays_, position - 1, *action);
    if (change_.omitted.contains(position)) return;
    const auto op = history_.find_operator(position);
    if (op && has_changed_plan(*op)) {
      follow_changed_plan(*op, position);
    } else {
      replay_.try_take(*action);
    }
  }

  // After the last event, sends the added steps that precede the operator's next original step.
  // With `finishes_procedures`, sends all remaining steps, unless one of its events was omitted.
  void finish_operator(std::size_t op, std::size_t events) {
    const bool was_omitted = std::ranges::any_of(change_.omitted, [&](std::size_t position) {
      return history_.find_operator(position) == op;
    });
    if (change_.finishes_procedures && !was_omitted) return advance(op, SIZE_MAX, events);
    if (!has_changed_plan(op)) return;
    const std::size_t phase = translate_phase(op, events);
    if (phase != PlanChange::kDropped) advance(op, phase, events);
  }

  // Maps the phase after an original event to the changed plan: 3 becomes 4 if an earlier step was
  // added. Returns kDropped if the changed plan lacks the operator's next step.
  std::size_t translate_phase(std::size_t op, std::size_t position) const {
    return change_.step_positions[history_.event(position).operators[op].phase];
  }

  bool has_changed_plan(std::size_t op) const {
    return op == change_.changed_operator && !change_.step_positions.empty();
  }

  // Maps a delivery to its link's index in the changed scenario; nullopt if that link is absent.
  std::optional<sim::Action> translate_action(sim::Action action) const {
    if (action.kind() != sim::ActionKind::deliver || !change_.scenario) return action;
    const sim::LinkSpec& link = history_.target().system->spec().links[action.a()];
    const std::vector<sim::LinkSpec>& links = continuation_.system()->spec().links;
    const auto same = std::ranges::find_if(links, [&](const sim::LinkSpec& other) {
      return other.from == link.from && other.to == link.to && other.stream == link.stream;
    });
    if (same == links.end()) return std::nullopt;
    return sim::Action::make(sim::ActionKind::deliver,
                             static_cast<std::uint32_t>(same - links.begin()));
  }

  sim::ActorId actor(std::size_t op) const { return history_.roles().operators[op]; }

  bool send_next_command(std::size_t op) {  // If the operator is waiting, it times out or polls.
    using oper::Operator;
    const auto try_step = [&](sim::StepCode code) {
      const auto id = static_cast<std::uint32_t>(sim::index(actor(op)));
      return replay_.try_take(sim::Action::make(sim::ActionKind::step, id, code));
    };
    return try_step(Operator::kNextCommand) || try_step(Operator::kGiveUpWaiting) ||
           try_step(Operator::kPollDependency);
  }

  // Runs the operator up to `phase`, with the delays in effect after the event at `position`.
  void advance(std::size_t op, std::size_t phase, std::size_t position) {
    for (std::size_t i = 0; i < kMaxInsertedCommands && replay_.phase(actor(op)) < phase; ++i) {
      if (!send_next_command(op)) return;
      replay_.catch_up(delays_, position, /*next=*/{});
    }
  }

  // Replaces the operator's event at `position`: sends any steps added before it, then one command.
  void follow_changed_plan(std::size_t op, std::size_t position) {
    const std::size_t phase = translate_phase(op, position - 1);
    if (phase == PlanChange::kDropped) return;
    advance(op, phase, position - 1);
    if (replay_.phase(actor(op)) == phase) send_next_command(op);
  }

  const RunHistory& history_;
  Continuation& continuation_;  // the simulator of the changed scenario
  PromptReplay replay_;
  const std::vector<Delay>& delays_;
  const Counterfactual& change_;
};

// Whether an operator is refused that had no error in the original run. Such an operator ends
// early, which avoids the violation without addressing its cause.
bool has_new_refusal(const RunHistory& history, Continuation& continuation) {
  bool found = false;
  continuation.visit([&](const auto& view) {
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
  return outcome.severity == original.severity && original.damage &&
         outcome.damage != original.damage;
}

}  // namespace

scenario::Scenario change_plan(scenario::Scenario scenario, std::size_t op,
                               const PlanChange& change) {
  // The default of this setting depends on the plan, so keep the value of the original scenario.
  scenario.servers.failure_detection = scenario::has_failure_detection(scenario);
  scenario::OperatorSpec& spec = scenario.operators[op];
  spec.steps = change.plan;
  // A fault's window is bounded by the labels of two steps, which may be dropped or reordered now.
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
  const RunHistory& history = run.history;
  const auto replay = [&](Classifier& judge, std::size_t property) {
    CounterfactualReplay changed_run(run, judge.continuation(), change);
    const Classification outcome = judge.evaluate(property, changed_run.run(run.events));
    const bool ends_early =
        !change.step_positions.empty() && has_new_refusal(history, judge.continuation());
    return !ends_early && is_gone_or_different(outcome, history.run());
  };
  if (!change.scenario) return replay(run.classifier, run.property);
  const std::optional<CheckTarget> changed = make_changed_target(*change.scenario);
  if (!changed) return false;
  const std::string& name = history.target().properties[run.property].name;
  const auto same = std::ranges::find(changed->properties, name, &sim::Property::name);
  if (same == changed->properties.end()) return false;
  Classifier judge(*changed);  // It continues a run until quiescence, and rates the outcome.
  return replay(judge, static_cast<std::size_t>(same - changed->properties.begin()));
}

}  // namespace slotlab
