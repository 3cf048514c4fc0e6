// The predicates that more than their own row uses, and the rows of each file.
#pragma once

#include <optional>
#include <vector>

#include "models/properties/registry.h"

namespace slotlab::properties {

// ownership.cc
std::vector<PropertyInfo> list_ownership_properties();
bool slot_has_owner(const ActorRoles& roles, const sim::SystemView& view);
bool unique_epochs(const ActorRoles& roles, const sim::SystemView& view);
// Evaluate slot-has-owner and views-agree for one slot.
std::optional<Violation> check_owner(const ActorRoles& roles, const sim::SystemView& view,
                                     protocol::SlotClass slot);
std::optional<Violation> check_agreement(const ActorRoles& roles, const sim::SystemView& view,
                                         protocol::SlotClass slot);
// Likewise for slots-served. A slot that no live node claims is left to slot-has-owner.
std::optional<Violation> check_service(const ActorRoles& roles, const sim::SystemView& view,
                                       protocol::SlotClass slot);
// Finds a slot for which live nodes redirect a request for a missing key in a cycle.
std::optional<Violation> find_redirection_loop(const ActorRoles& roles,
                                               const sim::SystemView& view);

std::vector<PropertyInfo> list_key_properties();       // keys.cc
std::vector<PropertyInfo> list_failover_properties();  // failover.cc
std::vector<PropertyInfo> list_client_properties();    // clients.cc

// reachability.cc
std::vector<PropertyInfo> list_progress_properties();
bool procedure_done(const ActorRoles& roles, const sim::SystemView& view);
bool operator_aborted(const ActorRoles& roles, const sim::SystemView& view);

// Whether a node that is live or can restart stores the key, other than a replica whose
// live master has given up the slot.
bool key_exists(const ActorRoles& roles, const sim::SystemView& view, protocol::SlotClass slot,
                const std::string& key);

}  // namespace slotlab::properties
