// Combines the searches of a staged check (stages.h). One run in any order of epochs and IDs
// decides a property, whereas a verdict without a run needs a stage that is complete in every
// order.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tools/analysis/check/check.h"

namespace slotlab {

// What the stages so far have found out about one property.
struct PropertyEvidence {
  sim::PropertyResult worst;  // Has the worst run, if there is any.
  std::size_t order = 0;      // The order of that run.
  std::uint32_t delays = 0;   // See RunOrigin.
  bool has_exact_delays = false;
  // False if a counterexample may do without a fault only because an operator idles forever.
  bool prefers_fewer_faults = true;
  // The verdicts of the exhaustive search and of the highest complete level, if they have no run.
  std::optional<sim::PropertyResult> exhaustive, level;
  std::string gap;  // Why a search may have missed a violation.

  // Whether no other run can change the verdict or the severity.
  bool is_decided() const;
  // Keeps the run of `found` if it is more severe, or as severe with fewer faults. `found_delays`
  // is the level of the search or, for other searches, the first level that is not complete.
  void add_run(const sim::PropertyResult& found, std::size_t found_order,
               std::uint32_t found_delays);
};

// Adds the counts of `other` to `total`.
void add_statistics(sim::ExploreResult& total, const sim::ExploreResult& other);

// Returns the verdict. `shortfall` says why less than the minimum was searched, or is empty.
sim::PropertyResult decide_property(const PropertyEvidence& evidence, const std::string& shortfall);

// Describes where an operator has stopped. REQUIRES: one is not done at the end of `run`.
ProcedureStop describe_stop(const CheckTarget& target, const sim::Run& run);

}  // namespace slotlab
