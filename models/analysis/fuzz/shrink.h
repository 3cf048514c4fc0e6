// The same violation with fewer faults, fewer events, fewer changes of actor. First what leaving
// out and moving events gives; then, where all runs can be searched, the smallest there is.
#pragma once

#include "cli/report/progress.h"
#include "models/analysis/check/target.h"
#include "sim/explain/shrink.h"

namespace slotlab::cli {

struct Smaller {
  sim::Run run;
  sim::RunCost before, after;
  bool smallest = false;  // no run that violates the property has fewer faults, or as few and fewer
                          // events
};

// REQUIRES (of both): `run` is a path of subject.full_space() and violates the property.
Smaller make_smaller(const Subject& subject, const sim::Run& run, std::size_t property,
                     const sim::Budget& budget, ProgressLine& line);
// Only by leaving out and moving events: soon done, and seldom far from the smallest.
Smaller leave_out(const Subject& subject, const sim::Run& run, std::size_t property,
                  const sim::Budget& budget, ProgressLine& line);

}  // namespace slotlab::cli
