// Combines the searches of a staged check (stages.h), which repeats each stage for every order of
// the initial epochs and IDs. A counterexample in one order suffices, but a pass needs all orders.
// The stages are an exhaustive search, random walks, and levels. Level N searches all runs with up
// to N delays, which are deviations from the default schedule.
#pragma once

#include <optional>
#include <string>

#include "tools/analysis/check/check.h"

namespace slotlab {

// What the stages so far have found out about one property.
struct PropertyEvidence {
  sim::PropertyResult worst;      // Has the worst counterexample, or a witness, if one is known.
  std::size_t order = 0;          // The index in InitialOrders of the order of that run.
  std::uint32_t delays = 0;       // How many that run needs.
  bool has_exact_delays = false;  // If false, `delays` is only a lower bound.
  // False for a liveness property if an operator may idle forever. Idling needs no fault, so that
  // trivial run would replace every other counterexample.
  bool prefers_fewer_faults = true;
  // The verdicts of the exhaustive search and of the highest complete level.
  std::optional<sim::PropertyResult> exhaustive, level;
  std::string gap;  // Why a search may have missed a violation.

  // Whether no other run can change the verdict or the severity.
  bool is_decided() const;
  // Keeps the run of `found` if it is more severe, or as severe with fewer faults. `found_delays`
  // is the level of the search or, for other searches, the first level that is not complete.
  void add_run(const sim::PropertyResult& found, std::size_t found_order,
               std::uint32_t found_delays);
};

void add_statistics(sim::ExploreResult& total, const sim::ExploreResult& other);

// Returns the verdict. `shortfall` says why less than the minimum was searched, or is empty.
sim::PropertyResult decide_property(const PropertyEvidence& evidence, const std::string& shortfall);

// Describes where an operator has stopped. REQUIRES: one is not done at the end of `run`.
ProcedureStop describe_stop(const CheckTarget& target, const sim::Run& run);

}  // namespace slotlab
