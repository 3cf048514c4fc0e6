// Shrinks a counterexample by minimizing faults, then events, then context switches. Every
// candidate is replayed on the state space, so the result violates the same property and never
// costs more than the input. Shrinking is deterministic.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <optional>

#include "sim/explorer.h"
#include "sim/search/space.h"
#include "sim/system/system.h"

namespace slotlab::sim {

struct RunCost {
  std::uint64_t faults = 0;
  std::uint64_t events = 0;
  std::uint64_t switches = 0;  // Context switches between actors.
  auto operator<=>(const RunCost&) const = default;
};

// `system` maps actions to actors. Pass null for a model without actors; faults and switches are
// then 0.
RunCost compute_cost(const Run& run, const System* system);

// Returns the part of `run` that is a counterexample for the property, or nullopt. For an
// invariant, this is the prefix up to the first violating state. For a liveness property, the run
// must end in a fair cycle or in a state without enabled actions.
// REQUIRES: `run` is a path in `space`.
std::optional<Run> extract_counterexample(const Space& space, const Run& run, std::size_t property);

struct ShrinkOptions {
  std::size_t property = 0;
  const System* system = nullptr;
  Budget budget = {};
  // A further condition on counterexamples. If it is set, the run of an invariant is not truncated
  // at the first violation, and the input may also continue past it.
  std::function<bool(const Run&)> accept = nullptr;
};

// Removes and reorders events until the run is locally minimal or the budget is exhausted.
// REQUIRES: extract_counterexample(space, run, options.property) == run.
Run shrink(const Space& space, const Run& run, const ShrinkOptions& options);

}  // namespace slotlab::sim
