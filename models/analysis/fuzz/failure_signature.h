// What went wrong in a run, and which decisions of the servers it comes down to: runs with the same
// ones have one cause, whoever takes part.
#pragma once

#include <set>
#include <string>

#include "models/analysis/fuzz/seeds.h"
#include "models/analysis/check/timeline.h"
#include "sim/explain/shrink.h"

namespace slotlab::cli {

struct Harm {
  std::string property;           // violated
  std::set<std::string> reasons;  // "epoch kept: already the greatest"; never empty
  sim::RunCost cost;
  sim::Run run;  // small
  Timeline timeline;
};

// REQUIRES: `found` is of this subject.
Harm harm_of(const Subject& subject, const Hunt::Found& found, const sim::Budget& budget);

}  // namespace slotlab::cli
