// The goals that a check with the default properties adds, to learn what becomes of the procedure.
#pragma once

#include "tools/analysis/check/check.h"

namespace slotlab {

// Positions in the result of make_procedure_goals().
inline constexpr std::size_t kRefusedGoal = 0, kDoneGoal = 1, kFirstEffectGoal = 2;

// Returns `sometimes` properties for `searched`, which is `original` in some order and may be
// pruned. Each step that can finish without its effect has a goal that it has this effect, whose
// name is a clause that says it has not. The result is empty unless `original` has operators and
// the default properties.
std::vector<sim::Property> make_procedure_goals(const CheckTarget& original,
                                                const CheckTarget& searched);

// Describes a step that stores a key, whose loss no property would notice, or returns "".
std::string describe_untracked_write(const scenario::Scenario& scenario);

}  // namespace slotlab
