// Detects the parts of a scenario that a search does not test: steps that it never completed, and
// anything that the model lacks.
#pragma once

#include <map>
#include <string>

#include "sim/bounded/summary.h"
#include "tools/check/target/target.h"

namespace slotlab {

// Returns "no run completes step 2", or an empty string if every step completes in some run.
std::string describe_unreached_step(const CheckTarget& target, const sim::SearchCoverage& coverage);

// Describes the options, faults or step of the scenario that the model does not honour, or returns
// an empty string.
std::string describe_unhonoured(const CheckTarget& target);

// Returns, by operator, why a reshard or a rebalance moves no slot in the run without faults and
// delays. One that takes over if another operator fails does not count. REQUIRES: a scenario.
std::map<std::string, std::string> find_idle_tools(const CheckTarget& target);

}  // namespace slotlab
