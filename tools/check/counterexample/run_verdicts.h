// Evaluates properties along a single run. A run can be a counterexample or a reachability witness,
// but cannot prove that a property holds in all runs. P denotes a property's predicate.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "sim/system/world.h"
#include "tools/check/target/target.h"

namespace slotlab {

struct RunVerdict {
  std::string name;
  sim::Modality modality = sim::Modality::always;
  // Number of events before the first state in which P is false (`always`) or true (`sometimes`).
  // nullopt if there is no such state, and for other modalities.
  std::optional<std::size_t> event = {};
  std::string explanation = {};  // Of the state at `event`, or the last state with P false.
  bool holds_at_end = true;      // Value of P in the last observed state.
  bool violated = false;         // True if this run is a counterexample.
  std::optional<sim::Severity> severity = {};  // Of a violation, if the caller has classified it.
  std::string unknown = {};                    // Why a violation may have been missed, if so.
};

// Returns why `property` can wrongly appear to hold in this state, or "".
std::string describe_inexact(const sim::Property& property, const sim::World& world);

// Returns one verdict per property. A run violates `eventually-always P` if it ends in a cycle, and
// P is false in any state of that cycle. REQUIRES: `run` is a path in `space`.
std::vector<RunVerdict> evaluate_run(const sim::Space& space, const sim::Run& run);
// The same for one property of a scenario. It executes only the run, and so needs no state space.
RunVerdict evaluate_property(const CheckTarget& target, std::size_t index, const sim::Run& run);

bool any_violated(const std::vector<RunVerdict>& verdicts);

}  // namespace slotlab
