// What a search has found, and how far it went. An exhaustive search explores all runs. A bounded
// one explores those with few delays: deviations from the default schedule, such as a late message.
#pragma once

#include "sim/bounded/bounded_search.h"
#include "tools/analysis/check/target.h"

namespace slotlab {

// The initial config epochs and node IDs, and the delays, with which a search has found a run.
struct RunOrigin {
  std::shared_ptr<const CheckTarget> target = {};  // The scenario with those epochs and IDs.
  std::string order = {};                          // "config epochs B 1, A 2; node IDs A1 < B"
  std::uint32_t delays = 0;                        // How many delays the run needs.
  bool has_exact_delays = false;                   // If false, `delays` is only a lower bound.
};

// A run in which an operator gets no further, because of an error or a condition that stays false.
struct ProcedureStop {
  std::string step, reply;  // The label of the step, and the error; either can be empty.
  std::optional<properties::Violation> open_slot = {};  // The slot that it leaves open, if any.
  bool needs_fault = false, needs_delay = false;
  bool is_endless = false;       // The operator waits forever, in a run without faults.
  bool is_in_every_run = false;  // No run was found in which the procedure finishes.
};

struct SearchFindings {
  sim::ExploreResult search;  // The verdict and the run of each property, and the state counts.
  std::vector<RunOrigin> origins;  // Per property. Only search_in_stages() fills it.
  bool always_recovers = false;    // The exhaustive search has shown that every violation ends.
  std::optional<ProcedureStop> stop;

  // How far the search went.
  std::optional<std::uint32_t> max_delays;     // The bound that the user has requested.
  std::optional<sim::BoundedSummary> bounded;  // Set if a bounded search has run.
  sim::WalkStatistics walks;                   // The random walks of that search.
  sim::SearchCoverage coverage;                // The faults and steps that some run has reached.
  std::string unreached_step;  // "no run completes step 2", or "" if all steps are reached.
  bool varies_epochs = false, varies_ids = false;  // Whether all their orders were searched.

  // Per property, why a violation may have been missed, such as "the search stopped early", or "".
  std::vector<std::string> gaps;
  bool has_overflow = false;  // One of these is that a counterexample overflows a link.
  // Describes an option, fault or step of the scenario that the model ignores, or is empty.
  std::string ignored_input;
  // A property with a permanent violation whose run was not replayed before the budget ended, or
  // "".
  std::string unconfirmed_property;

  // Returns the greatest N for which all runs with up to N delays were searched, if there is one.
  std::optional<std::uint32_t> completed_delays() const {
    if (!bounded || bounded->level_states.empty()) return std::nullopt;
    return static_cast<std::uint32_t>(bounded->level_states.size() - 1);
  }
  // Whether a limit or an interrupt has ended the search. The two other causes are normal ends.
  bool has_stopped_early() const {
    const std::optional<sim::StopCause> cause = search.stopped_by;
    return cause && cause != sim::StopCause::delays && cause != sim::StopCause::decided;
  }
  // Whether some property was checked only in the runs with a limited number of delays.
  bool has_bounded_verdict() const {
    return contains(search.properties, sim::Verdict::bounded, &sim::PropertyResult::verdict);
  }
  // Returns the ignored input, or else a server rule that a run has needed but the model omits.
  // Unless this is empty, no property can pass.
  const std::string& describe_unmodelled() const {
    return ignored_input.empty() ? search.omission : ignored_input;
  }
};

}  // namespace slotlab
