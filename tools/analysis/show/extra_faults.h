// Support for interactive exploration, in which the user may inject faults that the scenario does
// not allow and then search from the resulting state.
#pragma once

#include <vector>

#include "sim/trace/trace.h"
#include "tools/analysis/check/target.h"

namespace slotlab::show {

// Returns `target` with additional fault rules: at any time, any node may crash or pause, any two
// nodes may be partitioned, and any operator may abort.
// REQUIRES: `target` is a scenario.
CheckTarget enable_all_faults(const CheckTarget& target);

// Returns true if the events are equal apart from the fault rule that allows them. Rule numbers
// differ between a target and the targets derived from it here.
bool is_equivalent_event(const sim::EventId& a, const sim::EventId& b);

// Returns `original` with the state after `prefix` as its initial state. The faults in `prefix` can
// recover, and do not count against the scenario's fault budgets.
// REQUIRES: `extended` is enable_all_faults(original), and `prefix` replays on it.
CheckTarget make_continuation(const CheckTarget& original, const CheckTarget& extended,
                              const std::vector<sim::TraceEvent>& prefix);

}  // namespace slotlab::show
