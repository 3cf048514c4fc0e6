// Projects a local state onto the part that properties and fault rules observe.
#pragma once

#include <span>
#include <string>

#include "sim/property/property.h"
#include "sim/system/system.h"

namespace slotlab::sim {

// Returns the encoded projection. Local states with equal projections are indistinguishable to all
// `always` and `sometimes` properties and to all fault windows.
std::string observation_of(const System& system, std::span<const Property> properties, ActorId id,
                           const Actor& actor);

}  // namespace slotlab::sim
