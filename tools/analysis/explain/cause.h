// Summarizes the cause of a violation in one clause: "O takes slot 3300 (step 4) before it has
// learned D's new config epoch 4". The clause combines the event at the point of no return with the
// local views that distinguish its unsafe occurrences from its safe ones.
#pragma once

#include <string>

#include "sim/explain/explain.h"
#include "tools/analysis/check/target.h"

namespace slotlab::explain {

struct Cause {
  std::string text;        // A clause that can follow "because".
  std::string early_step;  // The operator step that triggers the violation; may be empty.
  // A step of the same operator that probably should have run first; may be empty.
  std::string late_step;
  std::string operator_name;
};

// REQUIRES: `explanation` was computed from `graph`, the event graph of target.space.
Cause find_violation_cause(const CheckTarget& target, const sim::EventGraph& graph,
                           std::size_t property, const sim::Explanation& explanation);

}  // namespace slotlab::explain
