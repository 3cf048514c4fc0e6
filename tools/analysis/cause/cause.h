// Finds the mechanism behind a violation in the history of its run, on the model or on binaries.
#pragma once

#include <optional>
#include <string>

#include "tools/analysis/cause/candidate.h"

namespace slotlab::cause {

struct Explanation {
  std::optional<Mechanism> mechanism = {};  // nullopt if none is known
  std::string text = {};  // Its sentences, in the order of the run. Names are marked (mention.h).
};

// REQUIRES: the run has ended.
Explanation explain(const History& history, const properties::Violation& violation);

}  // namespace slotlab::cause
