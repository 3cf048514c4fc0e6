// A procedure that does nothing also does no damage. So a check with the default properties adds
// goals, which are `sometimes` properties, to learn whether the operator's steps take effect.
#pragma once

#include "tools/analysis/check/check.h"

namespace slotlab {

// Positions in the result of make_procedure_goals().
inline constexpr std::size_t kRefusedGoal = 0, kDoneGoal = 1, kFirstEffectGoal = 2;

// Returns the goals "a command is refused" and "the procedure is done", and then one for each step
// whose effect is in doubt. The name of such a goal is the text to report if no run reaches it:
// "step 2 (CLUSTER MEET D) joins the nodes in no run". The goals are for `variant`, a copy of
// `original` that may have other epochs and IDs, and fewer nodes. There are none unless `original`
// has operators and the default properties.
std::vector<sim::Property> make_procedure_goals(const CheckTarget& original,
                                                const CheckTarget& variant);

// If the step moves a slot, and an `if` may skip it, returns the destination. Otherwise returns "".
std::string find_conditional_destination(const oper::Step& step);

// Describes a step that stores a key, whose loss no property would notice, or returns "".
std::string describe_untracked_write(const scenario::Scenario& scenario);

}  // namespace slotlab
