// Declares which parts of a node the predicates read. Internal to models/properties.
#pragma once

#include <string_view>

#include "sim/property/projection.h"

namespace slotlab::properties {

// Returns null if the predicate of the named property may read anything.
sim::Projection choose_projection(std::string_view name);

}  // namespace slotlab::properties
