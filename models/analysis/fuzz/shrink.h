// Shrinks a counterexample, minimizing first faults, then events, then context switches between
// actors.
#pragma once

#include "cli/report/progress.h"
#include "models/analysis/check/target.h"
#include "sim/explain/shrink.h"

namespace slotlab::cli {

struct ShrinkResult {
  sim::Run run;
  sim::RunCost before, after;
  // No counterexample has fewer faults, or equally many faults and fewer events.
  bool is_minimal = false;
};

// Applies shrink_locally(), then searches exhaustively for a minimal counterexample if the property
// is an invariant and the state space is small.
// REQUIRES: `run` is a path in the target's unreduced state space and violates the property.
ShrinkResult shrink_counterexample(const CheckTarget& target, const sim::Run& run,
                                   std::size_t property, const sim::Budget& budget,
                                   ProgressLine& progress_line);
// Shrinks only by removing and reordering events. This is fast and usually close to minimal.
// REQUIRES: the same as shrink_counterexample().
ShrinkResult shrink_locally(const CheckTarget& target, const sim::Run& run, std::size_t property,
                            const sim::Budget& budget, ProgressLine& progress_line);

}  // namespace slotlab::cli
