// Properties of failover and replication topology. Internal to models/properties.
#pragma once

#include <string>

#include "models/properties/registry.h"

namespace slotlab::properties {

bool replaceable(const Cast& cast, const sim::SystemView& view);
bool irreplaceable(const Cast& cast, const sim::SystemView& view);
std::string explain_replaceable(const Cast& cast, const sim::SystemView& view);

// Every live replica replicates a master. This must eventually hold after a failover.
bool replicas_follow(const Cast& cast, const sim::SystemView& view);
std::string explain_replicas_follow(const Cast& cast, const sim::SystemView& view);

}  // namespace slotlab::properties
