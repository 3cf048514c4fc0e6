// Properties of failover and replication topology. Internal to models/properties.
#pragma once

#include <string>

#include "models/properties/registry.h"

namespace slotlab::properties {

bool failover_possible(const ActorRoles& roles, const sim::SystemView& view);
bool failover_impossible(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_failover_possible(const ActorRoles& roles, const sim::SystemView& view);

// Every live replica replicates a master. This must eventually hold after a failover.
bool replicas_have_master(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_replicas_have_master(const ActorRoles& roles, const sim::SystemView& view);

}  // namespace slotlab::properties
