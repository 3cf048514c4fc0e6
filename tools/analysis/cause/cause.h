// Finds the mechanism behind a violation in the history of its run, on the model or on binaries.
#pragma once

#include <map>
#include <string>

#include "tools/analysis/cause/mechanisms.h"

namespace slotlab::cause {

// A row of the table of mechanisms, and the change that it matches.
struct Match {
  const Mechanism* row = nullptr;
  Candidate change = {};
};

struct Explanation {
  const Mechanism* mechanism = nullptr;  // null if none is known
  // Its match and those that add context, by their position in the history.
  std::multimap<std::size_t, Match> steps = {};
};

// Both arguments must outlive the result. REQUIRES: the run has ended.
Explanation explain(const History& history, const properties::Violation& violation);

// Returns the sentences of the steps. Names are marked; see mention.h.
std::string describe_steps(const Explanation& explanation);

}  // namespace slotlab::cause
