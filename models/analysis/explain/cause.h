// The answer of `slotlab explain` in one sentence: "O takes slot 3300 (step 4) before it has heard
// D's new config epoch 4". It is made from the event after which the run is lost, and from what
// somebody believed, or had not heard yet, wherever that event does harm and nowhere else.
#pragma once

#include <string>

#include "models/analysis/check/target.h"
#include "sim/explain/explain.h"

namespace slotlab::cli {

struct Cause {
  std::string text;   // a clause to follow "because"
  std::string early;  // the operator's step that does it; empty: it is none
  // The step of the same operator that should have come before, as far as can be seen without
  // trying; empty: there is none.
  std::string late;
  std::string who;  // the operator
};

// REQUIRES: `why` was read off `graph`, the graph of subject.space.
Cause cause_of(const Subject& subject, const sim::EventGraph& graph, std::size_t property,
               const sim::Explanation& why);

}  // namespace slotlab::cli
