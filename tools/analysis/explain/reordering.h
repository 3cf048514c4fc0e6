// Model-checks whether reordering two operator steps removes a violation.
#pragma once

#include <string>

#include "sim/explorer.h"
#include "tools/analysis/explain/cause.h"

namespace slotlab::explain {

// Returns a suggestion such as "run step 4 before step 5. slot-has-owner then holds (9,427
// states)." Returns an empty string if `cause` does not name two steps or the new order does not
// help. Faults allowed between the two steps remain allowed between them. The new order must
// preserve the properties that hold in `baseline`, the original result, and must not lose keys.
std::string suggest_reordering(const CheckTarget& target, const sim::ExploreResult& baseline,
                               std::size_t property, const Cause& cause, std::uint64_t max_states,
                               const sim::Budget& budget);

}  // namespace slotlab::explain
