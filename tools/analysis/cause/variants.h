// Checks variants of a scenario for its report: whether the changes that remove one counterexample
// also remove the others, and how the user's procedure compares with the documented one. These are
// short searches, so each sentence states its bound.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/search/search.h"

namespace slotlab {

// Returns sentences such as "Send step 4 before step 5. That prevents this run, but not every
// failure." Each has been checked by a replay of the run, and by a search of the changed scenario.
// REQUIRES: explain_violations() has described the reported violation, if there is one.
std::vector<std::string> find_fixes(const CheckTarget& target, const SearchResult& result,
                                    const SearchOptions& options);

struct ProcedureComparison {
  std::string effect = {};  // What only the user's steps cause, even without a fault; may be empty.
  bool shares_failure = false;  // The documented steps have the reported failure too.
  std::optional<sim::StopCause> cancelled_by = {};  // If set, an effect may have been missed.
};

// Compares the first operator's steps with the documented ones. The result is empty unless they
// differ, and the scenario has the default properties.
ProcedureComparison compare_with_documented(const CheckTarget& target, const SearchResult& result,
                                            const SearchOptions& options);

}  // namespace slotlab
