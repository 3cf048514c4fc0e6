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
struct Cast {
  std::vector<sim::ActorId> nodes;       // node::Node
  std::vector<sim::ActorId> operators;   // oper::Operator
  sim::ActorId clients = sim::kNoActor;  // client::Clients, if there are any
  protocol::SlotClasses slots;
  protocol::Directory directory;
  protocol::SlotMap first_owner;  // indexed by slot class
  std::vector<std::pair<protocol::SlotClass, std::string>> first_keys;  // across all nodes
  // For each slot class, the node whose anchor slot it is, or kNoActor. An anchor slot is expected
  // to be lost when its node is permanently down, so slot-has-owner and views-agree exempt it then.
  std::vector<sim::ActorId> home_of;
};
using CastPtr = std::shared_ptr<const Cast>;

using CastPredicate = bool (*)(const Cast&, const sim::SystemView&);
using CastExplain = std::string (*)(const Cast&, const sim::SystemView&);

// The state that a predicate reads, in addition to actor statuses. These declarations are verified
// by tests/models/properties/observed_state_test.cc.
enum class Sees : std::uint8_t {
  anything,
  claims,  // each node's claimed slots, role and config epoch, in memory and on disk
  operators,  // all operator state
  done,       // whether operators have finished
  stopped,  // whether operators have aborted
  refused,    // whether operators have ended with an error
  statuses,  // actor statuses only
  cuts,  // network partitions
};

struct Entry {
  std::string_view name;      // as in scenario files
  std::string_view sentence;  // shown by `slotlab list`
  sim::Modality modality;  // the typical modality; a scenario may choose another
  CastPredicate holds;
  CastExplain explain;  // describes the violation in a state where `holds` is false
  Sees sees = Sees::anything;
};

// Returns all properties in display order: correctness properties, then reachability goals.
const std::vector<Entry>& registry();
const Entry* find(std::string_view name);  // nullptr if unknown

// REQUIRES: `name` is in the registry, and `roles` describes the system that is checked.
sim::Property make(std::string_view name, sim::Modality modality, CastPtr cast);
// Builds the property "`from` leads to `to`".
// REQUIRES: as for make_property(), for both names.
sim::Property make_leads_to(std::string_view from, std::string_view to, CastPtr cast);

}  // namespace slotlab::properties
