// Tests whether a condition causes a counterexample: replays the run without that condition, lets
// the cluster settle, and compares the outcome. Internal to tools/analysis/cause.
// SOURCE: Lewis, "Causation", Journal of Philosophy 70, 1973.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "tools/analysis/cause/procedure_difference.h"
#include "tools/analysis/cause/prompt_replay.h"
#include "tools/analysis/cause/run_history.h"
#include "tools/analysis/search/search.h"

namespace slotlab {

// The counterexample whose conditions are tested.
struct ExaminedRun {
  const RunHistory& history;
  Classifier& classifier;  // of history.target()
  std::size_t property;    // the index of the violated property in that target
  std::size_t length;      // of the counterexample, in events; `history` continues until quiescence
  std::vector<Delay> delays;  // the late messages and timers that the violation needs
};

// How a replay differs from the original run. For example, {.omitted = {5}} leaves out event 5.
struct Counterfactual {
  std::optional<scenario::Scenario> scenario = {};  // replaces the target's; has the same actors
  // For each operator whose steps `scenario` edits, the new index of each original step. A step
  // inserted after the first yields {0, 2, 3, ...}.
  std::map<std::size_t, std::vector<std::size_t>> new_step_indices = {};
  std::set<std::size_t> omitted = {};  // positions of the events that do not happen
};

// Whether the operators stop where they did in the original run, or send their remaining steps.
enum class ReplayEnd { as_original, after_procedures };

// Returns the scenario in which operator `op` has the plan of `change`.
scenario::Scenario change_plan(scenario::Scenario scenario, std::size_t op,
                               const PlanChange& change);

// Replays `run` under `change`. Returns true if its violation is gone, milder or of another kind,
// and no operator is refused that was not before.
bool removes_violation(const ExaminedRun& run, const Counterfactual& change, ReplayEnd end);

// Returns the changes to the scenario without which the counterexample does not happen. Replays
// the run once for each that the user could make.
std::vector<ViolationSummary::Change> find_avoiding_changes(const ExaminedRun& run);

}  // namespace slotlab
