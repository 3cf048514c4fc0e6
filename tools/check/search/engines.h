// The only entry point to the search engines of sim/. Every command gets its verdicts from
// search(). A verdict that has no counterexample or witness becomes inconclusive if
//
//   - the model does not honour a part of the scenario (describe_unhonoured()),
//   - a run reaches a server rule that the model lacks (sim::Actor::describe_omission()), or
//   - no run injects one of the faults or completes one of the steps. An unreached step is allowed
//     if procedure-done or command-refused is checked, since these properties report it.
//
// A counterexample that overflows a link also becomes inconclusive, since TCP drops no messages.
#pragma once

#include <vector>

#include "sim/bounded/bounded_search.h"
#include "tools/check/target/target.h"

namespace slotlab {

// The name of the invariant that tests the goals of a `learn` level. A violation has no severity.
inline constexpr const char* kLearnLevelGoal = "goal";

struct SearchFindings {
  sim::ExploreResult search;  // The verdict and the run of each property, and the state counts.
  std::optional<sim::BoundedSummary> bounded;  // Set if a bounded search has run.
  std::vector<sim::EndRun> ends;   // The runs with lasting damage; see CheckTarget::judges_ends.
  bool has_harmless_ends = false;  // An exhaustive search has shown that there is none.
  sim::SearchCoverage coverage;    // The faults and steps that some run has reached.
  std::string unreached_step;      // "no run completes step 2", or "" if all steps are reached.

  // Per property, why a violation may have been missed, such as "the search stopped early", or "".
  std::vector<std::string> gaps;
  bool has_overflow = false;  // One of these is that a counterexample overflows a link.
  // Describes an option, fault or step of the scenario that the model ignores, or is empty.
  std::string ignored_input;
  std::optional<sim::Forks> forks;  // see sim::BoundedResult

  // Returns the greatest N for which all runs with up to N delays were searched, if there is one.
  std::optional<std::uint32_t> completed_delays() const {
    if (!bounded || bounded->level_states.empty()) return std::nullopt;
    return static_cast<std::uint32_t>(bounded->level_states.size() - 1);
  }
  // Returns the ignored input, or else a server rule that a run has needed but the model omits.
  // Unless this is empty, no property can pass.
  const std::string& describe_unmodelled() const {
    return ignored_input.empty() ? search.omission : ignored_input;
  }
};

// Explores target.space breadth-first.
struct ExhaustiveSearch {
  sim::ExploreOptions options;
  bool requires_coverage = true;  // false: the caller accounts for unreached steps and faults
};

// Searches level by level, where level N has the runs with up to N deviations ("delays") from a
// default schedule, and then runs guided random walks. REQUIRES: the target is a scenario.
struct BoundedSearch {
  sim::BoundedOptions options;
  std::optional<std::vector<std::size_t>> properties = {};  // the indices to check; unset: all
  bool requires_coverage = true;
  bool ignores_ends = false;
  sim::OpenInputs tracked_inputs = 0;  // see sim::BoundedModel
};

// Each returned run has all its messages, even if the search has omitted those without an effect.
SearchFindings search(const CheckTarget& target, const ExhaustiveSearch& request);
SearchFindings search(const CheckTarget& target, const BoundedSearch& request);

// Makes the verdicts inconclusive if a fault or step was never reached. A caller that merges
// several searches turns off their `requires_coverage`, and calls this once at the end.
// `is_never_done` says that an operator is known to finish in none of the searched runs.
void require_coverage(const CheckTarget& target, SearchFindings& result,
                      bool is_never_done = false);
// Makes each verdict without a counterexample or witness inconclusive. `gap` is the reason. It
// replaces all earlier entries of result.gaps, since a report gives only one reason.
void mark_inconclusive(const std::string& gap, SearchFindings& result);
// Returns `property` with an inconclusive verdict.
sim::PropertyResult withdraw_verdict(sim::PropertyResult property, const std::string& reason);

// Describes a scenario to sim::search_bounded().
// REQUIRES: `target` is a scenario and outlives the model.
sim::BoundedModel make_bounded_model(const CheckTarget& target);

}  // namespace slotlab
