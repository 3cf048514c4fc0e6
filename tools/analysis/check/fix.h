// Checks variants of a scenario: whether the changes that remove one counterexample also remove the
// others, and whether a pass depends on the initial config epochs.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/check/check.h"

namespace slotlab {

// Returns sentences such as "Send step 4 before step 5. That prevents this run, but not every
// failure." Each has been checked: by a replay of the run, and by a search of up to 150,000 states
// under the bounds of `options`. If no change suffices, also tries the newest Valkey.
// REQUIRES: explain_violations() has described the violation of `property` in `result`.
std::vector<std::string> find_fixes(const CheckTarget& target, const CheckResult& result,
                                    std::size_t property, SearchOptions options);

// The name of the assumption that a pass is known to depend on.
inline constexpr const char* kEpochOrderAssumption = "epoch-order";

// Returns what a pass under the default properties leaves open about the initial config epochs, or
// "" if the scenario sets them. After a small search, also checks them in reverse order. If that
// fails, adds the assumption kEpochOrderAssumption to `result`.
std::string qualify_pass(const CheckTarget& target, const SearchOptions& options,
                         CheckResult& result);

}  // namespace slotlab
