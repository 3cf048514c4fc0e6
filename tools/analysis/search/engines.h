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

#include "tools/analysis/search/search.h"

namespace slotlab {

// The name of the invariant that tests the goals of a `learn` level. A violation has no severity.
inline constexpr const char* kLearnLevelGoal = "goal";

// Explores target.space breadth-first.
struct ExhaustiveSearch {
  sim::ExploreOptions options;
  bool requires_coverage = true;  // false: the caller accounts for unreached steps and faults
};

// Searches level by level, where level N has the runs with up to N deviations ("delays") from a
// default schedule, and then runs guided random walks. REQUIRES: the target is a scenario.
struct BoundedSearch {
  sim::BoundedOptions options;
  std::vector<std::size_t> properties = {};  // indices of the properties to check; empty: all
  bool requires_coverage = true;
  std::optional<WantedOutcome> outcome = {};  // see SearchOptions
};

// Sets only the SearchFindings of the result. Each returned run has all its messages, even if the
// search has omitted those without an effect.
SearchResult search(const CheckTarget& target, const ExhaustiveSearch& request);
SearchResult search(const CheckTarget& target, const BoundedSearch& request);

// Whether a bounded search has finished its last level, and was not stopped by another limit.
inline bool has_completed_levels(const sim::ExploreResult& result) {
  return result.stopped_by == sim::StopCause::delays;
}

// Makes the verdicts inconclusive if a fault or step was never reached. A caller that merges
// several searches turns off their `requires_coverage`, and calls this once at the end.
void require_coverage(const CheckTarget& target, SearchResult& result);
// Makes each verdict without a counterexample or witness inconclusive. `gap` is the reason. It
// replaces all earlier entries of result.gaps, since a report gives only one reason.
void mark_inconclusive(const std::string& gap, SearchResult& result);
// Returns `property` with an inconclusive verdict.
sim::PropertyResult withdraw_verdict(sim::PropertyResult property, const std::string& reason);

// Describes a scenario to sim::search_bounded().
// REQUIRES: `target` is a scenario and outlives the model.
sim::BoundedModel make_bounded_model(const CheckTarget& target,
                                     std::optional<WantedOutcome> outcome = {});

}  // namespace slotlab
