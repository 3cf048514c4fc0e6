// Shrinks a counterexample, minimizing first faults, then events, then context switches between
// actors. The result is at least as severe as the original.
#pragma once

#include "sim/explain/shrink.h"
#include "tools/analysis/check/target.h"
#include "tools/analysis/context.h"

namespace slotlab::fuzz {

enum class Minimality : std::uint8_t {
  unknown,  // Shrinking stopped at a limit or an interrupt.
  local,    // Removing or reordering events gives no smaller counterexample.
  global,   // No counterexample has fewer faults, or equally many faults and fewer events.
};

struct ShrinkSummary {
  sim::RunCost before, after;
  Minimality minimality = Minimality::unknown;
};

struct ShrinkResult {
  sim::Run run;
  ShrinkSummary summary;
};

// Applies shrink_locally(), then searches exhaustively for a minimal counterexample if the property
// is an invariant and the state space is small.
// REQUIRES: `run` is a path in the target's unreduced state space and violates the property.
ShrinkResult shrink_counterexample(const CheckTarget& target, const sim::Run& run,
                                   std::size_t property, const sim::Budget& budget,
                                   const AnalysisContext& context = {});
// Shrinks only by removing and reordering events. This is fast and usually close to minimal.
// REQUIRES: the same as shrink_counterexample().
ShrinkResult shrink_locally(const CheckTarget& target, const sim::Run& run, std::size_t property,
                            const sim::Budget& budget, const AnalysisContext& context = {});

}  // namespace slotlab::fuzz
