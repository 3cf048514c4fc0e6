#include "tools/servers/run/script/script_history.h"

#include <algorithm>
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::run {
namespace {

bool is_syntax_error(const std::string& output) {
  return contains_any(to_lower(output),
                      {"unknown command", "unknown subcommand", "unknown --cluster", "syntax error",
                       "unrecognized option", "wrong number of arg", "invalid ", "not an integer"});
}

}  // namespace

RunOutcome judge_script(const std::vector<scenario::Step>& specs, const ScriptHistory& history,
                        RunOutcome outcome) {
  std::set<Goal>& achieved = outcome.achieved;  // A pass needs each goal in some run.
  outcome.ignored_errors.resize(specs.size());
  append_range(outcome.operations, history.operations);
  outcome.unchecked.insert(history.unchecked.begin(), history.unchecked.end());
  const auto add_result = [&](const StepRecord& step, const std::string& prefix) {
    const TimedStepResult& result = step.result;
    achieved.insert(result.achieved.begin(), result.achieved.end());
    if (result.error.empty()) return;
    achieved.erase({Goal::step_completed, name_step(step.index)});
    if (specs[step.index].is_optional) {
      outcome.ignored_errors[step.index] = result.error;
    } else {
      outcome.errors.insert(prefix + name_step(step.index) + ": " + result.error);
      outcome.has_failed_step |= !step.was_hit;
    }
  };
  for (const StepRecord& step : history.steps) {
    const scenario::Step& spec = specs[step.index];
    if (step.result.log) outcome.logs["step." + std::to_string(step.index + 1)] = *step.result.log;
    // Even a step that may fail must be well-formed, so that a typo does not pass as its failure.
    if (!is_syntax_error(step.result.output))
      achieved.insert({Goal::step_well_formed, name_step(step.index)});
    if (step.result.error.empty()) {
      achieved.insert({Goal::step_completed, name_step(step.index)});
      if (!std::holds_alternative<scenario::AdvanceAction>(spec.action))
        achieved.insert({Goal::any_step_completed});
    }
    add_result(step, spec.background ? "" : "the script stopped at ");
  }
  for (const StepRecord& effect : history.effects) add_result(effect, "");
  if (history.has_reached_end && !history.has_pending_effect)
    achieved.insert({Goal::script_completed});
  outcome.has_failed_step |= history.has_pending_effect;
  return outcome;
}

}  // namespace slotlab::run
