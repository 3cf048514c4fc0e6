// The dialect `handover` has fixed members, so no verdict about a run that changes them is valid.
// A search learns of such a change from sim::Actor::describe_omission(). This is for single runs.
#pragma once

#include <string>

#include "models/properties/registry.h"

namespace slotlab::properties {

// Returns a clause such as "CLUSTER MEET is not modelled in the dialect handover" if the state
// shows such a change. Returns "" otherwise, and for every other dialect.
std::string describe_membership_change(const ActorRoles& roles, const sim::SystemView& view);

}  // namespace slotlab::properties
