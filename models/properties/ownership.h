// Properties of slot ownership and config epochs, described in registry.cc. Internal to
// models/properties.
#pragma once

#include <string>

#include "models/properties/registry.h"

namespace slotlab::properties {

bool slot_has_owner(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_slot_has_owner(const ActorRoles& roles, const sim::SystemView& view);
// These describe why one slot violates slot-has-owner or views-agree, or return "".
std::string describe_unowned_slot(const ActorRoles& roles, const sim::SystemView& view,
                                  protocol::SlotClass slot);
std::string describe_disputed_slot(const ActorRoles& roles, const sim::SystemView& view,
                                   protocol::SlotClass slot);
bool one_owner(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_one_owner(const ActorRoles& roles, const sim::SystemView& view);
bool unique_epochs(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_unique_epochs(const ActorRoles& roles, const sim::SystemView& view);
bool views_agree(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_views_agree(const ActorRoles& roles, const sim::SystemView& view);
bool no_open_slots(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_no_open_slots(const ActorRoles& roles, const sim::SystemView& view);
bool migration_peers_are_masters(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_migration_peers_are_masters(const ActorRoles& roles,
                                                const sim::SystemView& view);
bool state_ok(const ActorRoles& roles, const sim::SystemView& view);
std::string explain_state_ok(const ActorRoles& roles, const sim::SystemView& view);

// Describes a slot for which live nodes redirect a request for a missing key in a cycle. Returns an
// empty string if there is none.
std::string describe_redirection_loop(const ActorRoles& roles, const sim::SystemView& view);

}  // namespace slotlab::properties
