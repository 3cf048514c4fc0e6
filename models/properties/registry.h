// The properties that scenarios can refer to by name: correctness properties, and reachability
// goals that show that a search covered the intended states. Each is a predicate over actor state
// and active faults. None depends on messages in flight.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "models/protocol/directory.h"
#include "models/protocol/slot_map.h"
#include "models/protocol/slots.h"
#include "sim/property/property.h"

namespace slotlab::properties {

// Identifies the nodes, operators and clients of a system, and its initial slots and keys.
struct ActorRoles {
  std::vector<sim::ActorId> nodes;       // node::Node
  std::vector<sim::ActorId> operators;   // oper::Operator
  sim::ActorId clients = sim::kNoActor;  // client::Clients, if there are any
  protocol::SlotClasses slots;
  protocol::Directory directory;
  protocol::SlotMap initial_owner;                                        // indexed by slot class
  std::vector<std::pair<protocol::SlotClass, std::string>> initial_keys;  // across all nodes
  // For each slot class, the node whose anchor slot it is, or kNoActor. An anchor slot is expected
  // to be lost when its node is permanently down, so slot-has-owner and views-agree exempt it then.
  std::vector<sim::ActorId> anchor_owner;
  // The nodes that start outside the cluster. Empty if no node starts inside.
  std::vector<sim::ActorId> unjoined;
};
using ActorRolesPtr = std::shared_ptr<const ActorRoles>;

using PredicateFn = bool (*)(const ActorRoles&, const sim::SystemView&);
using ExplainFn = std::string (*)(const ActorRoles&, const sim::SystemView&);

// The part of the state that a predicate reads.
enum class Scope : std::uint8_t {
  cluster,  // the current state of nodes, operators and clients
  data,     // stored values, or the values that clients have read
  history,  // a record of past events, which outlasts a recovery
};

struct PropertyInfo {
  std::string_view name;         // as in scenario files
  std::string_view description;  // shown by `slotlab list`
  sim::Modality modality;        // the typical modality; a scenario may choose another
  PredicateFn holds;
  ExplainFn explain;  // describes the violation in a state where `holds` is false
  std::string (*describe_approximation)(const sim::Actor&) = nullptr;  // see sim::Property
  Scope scope = Scope::cluster;
};

// Returns all properties in display order: correctness properties, then reachability goals.
const std::vector<PropertyInfo>& registry();
const PropertyInfo* find_property(std::string_view name);  // nullptr if unknown

// REQUIRES: `name` is in the registry, and `roles` describes the system that is checked.
sim::Property make_property(std::string_view name, sim::Modality modality, ActorRolesPtr roles);
// Builds the property "`from` leads to `to`".
// REQUIRES: as for make_property(), for both names.
sim::Property make_leads_to(std::string_view from, std::string_view to, ActorRolesPtr roles);

}  // namespace slotlab::properties
