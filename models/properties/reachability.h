// Reachability goals. With `sometimes`, they show that a search reached the states that a scenario
// is meant to exercise. They also serve as premises of leads-to properties. Internal to
// models/properties.
#pragma once

#include <string>

#include "models/properties/registry.h"

namespace slotlab::properties {

bool procedure_terminates(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_procedure_terminates(const ActorRoles& roles, const sim::SystemView& view);

bool procedure_done(const ActorRoles& roles, const sim::SystemView& view);
bool operator_aborted(const ActorRoles& roles, const sim::SystemView& view);
bool command_refused(const ActorRoles& roles, const sim::SystemView& view);
bool crashed(const ActorRoles& roles, const sim::SystemView& view);
bool paused(const ActorRoles& roles, const sim::SystemView& view);
bool partitioned(const ActorRoles& roles, const sim::SystemView& view);
bool owner_changed(const ActorRoles& roles, const sim::SystemView& view);
bool unowned(const ActorRoles& roles, const sim::SystemView& view);
bool conflicting_claims(const ActorRoles& roles, const sim::SystemView& view);
bool epoch_collision(const ActorRoles& roles, const sim::SystemView& view);
bool marked_failed(const ActorRoles& roles, const sim::SystemView& view);
bool promoted(const ActorRoles& roles, const sim::SystemView& view);
bool promoted_and_unowned(const ActorRoles& roles, const sim::SystemView& view);
bool demoted(const ActorRoles& roles, const sim::SystemView& view);
bool writes_paused(const ActorRoles& roles, const sim::SystemView& view);

std::string no_explanation(const ActorRoles& roles, const sim::SystemView& view);

}  // namespace slotlab::properties
