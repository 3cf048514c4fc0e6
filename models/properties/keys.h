// Properties of the keys stored on the nodes, independent of what clients observe.
#pragma once

#include <string>

#include "models/properties/registry.h"

namespace slotlab::properties {

// No live master stores a key in a slot that it does not claim.
bool no_orphaned_keys(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_no_orphaned_keys(const ActorRoles& roles, const sim::SystemView& view);

// Every initial key is stored on some node that is live or can restart. The copy of a replica does
// not count once its live master has given up the slot, because no failover makes it readable.
bool no_key_loss(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_no_key_loss(const ActorRoles& roles, const sim::SystemView& view);

}  // namespace slotlab::properties
