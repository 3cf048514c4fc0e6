// Properties of the keys stored on the nodes, independent of what clients observe.
#pragma once

#include <string>

#include "models/properties/registry.h"

namespace slotlab::properties {

// No live master stores a key in a slot that it does not claim.
bool no_stray_key(const Cast& cast, const sim::SystemView& view);
std::string explain_no_stray_key(const Cast& cast, const sim::SystemView& view);

// Every initial key is stored on some node that is live or can restart.
bool keys_kept(const Cast& cast, const sim::SystemView& view);
std::string explain_keys_kept(const Cast& cast, const sim::SystemView& view);

}  // namespace slotlab::properties
