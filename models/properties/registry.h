// Every property that Slotlab checks, on any backend: one row for each. Most are predicates over
// actor state and active faults, which scenarios can name: correctness properties, and reachability
// goals that show that a search covered the intended states. None depends on messages in flight.
// The others are checks of a running cluster, which its observer makes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "models/properties/names.h"
#include "models/properties/violation.h"
#include "models/protocol/directory.h"
#include "models/protocol/slot_map.h"
#include "models/protocol/slots.h"
#include "sim/property/projection.h"
#include "sim/property/property.h"

namespace slotlab::properties {

// Slots that an operator's steps ask to move out of their shard.
struct RequestedMove {
  protocol::SlotRange slots;
  std::vector<std::string> sources;  // the nodes of the shards that the slots should leave
};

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
  // Whether FORGET or RESET is ever sent. If not, the properties skip a costly test of membership.
  bool can_lose_members = false;
  bool has_atomic_migration = false;
  std::vector<RequestedMove> moves;
};
using ActorRolesPtr = std::shared_ptr<const ActorRoles>;

using PredicateFn = bool (*)(const ActorRoles&, const sim::SystemView&);
using FindFn = std::optional<Violation> (*)(const ActorRoles&, const sim::SystemView&);

// The part of the state that a predicate reads.
enum class Scope : std::uint8_t {
  cluster,  // the current state of nodes, operators and clients
  data,     // stored values, or the values that clients have read
  history,  // a record of past events, which outlasts a recovery
};

// A set of ways to run a scenario.
using Backends = unsigned;
inline constexpr Backends kModel = 1;       // `check` and `fuzz`
inline constexpr Backends kServerFuzz = 2;  // their random runs with --server
inline constexpr Backends kToolTest = 4;    // `test`
inline constexpr Backends kRunningCluster = kServerFuzz | kToolTest;
inline constexpr Backends kEverywhere = kModel | kRunningCluster;

// The information from which a property is decided in a running cluster.
enum class Input : std::uint8_t {
  views,   // the status of each node, its CLUSTER NODES and its cluster state; see snapshot.h
  actors,  // operators, clients and active faults
  keys,    // the keys that the nodes list
  values,  // the replies to reads
  run,     // anything else that the observer of the run sees; such a row has no predicate
};

struct PropertyInfo {
  std::string_view name = {};                      // as in scenario files and reports
  std::string_view description = {};               // shown by `slotlab list`
  sim::Modality modality = sim::Modality::always;  // the typical one; a scenario may choose another
  Backends backends = kModel;                      // those that can check it
  Backends defaults = 0;                           // those that do so although no scenario names it
  Input input = Input::views;
  Scope scope = Scope::cluster;
  // If set, a search evaluates the predicate once for all states that agree on this part.
  sim::Projection projection = nullptr;
  // The predicate, in at least one of two forms. `find` returns the first violation, and need not
  // set its `property`. A predicate that is false in many states should also have `holds`.
  PredicateFn holds = nullptr;
  FindFn find = nullptr;
  const char* message = "";  // of Violation::Kind::general; see violation_kinds.h
  std::string (*describe_approximation)(const sim::Actor&) = nullptr;  // see sim::Property
  bool is_skippable = false;  // by `skip-checks`, because a release has an unrelated bug

  bool has_predicate() const { return input != Input::run; }
  // Both REQUIRE has_predicate().
  bool is_true(const ActorRoles& roles, const sim::SystemView& view) const;
  std::optional<Violation> find_violation(const ActorRoles& roles,
                                          const sim::SystemView& view) const;
};

// Returns all rows in display order: correctness properties, reachability goals, then the rest.
const std::vector<PropertyInfo>& registry();
const PropertyInfo* find_property(std::string_view name);  // nullptr if unknown
// Returns the names of the rows that `is_selected` accepts, in display order.
std::vector<std::string> list_names(const std::function<bool(const PropertyInfo&)>& is_selected);
std::vector<std::string> list_default_checks(Backends backend);

// REQUIRES: the row `name` has a predicate, and `roles` describes the system that is checked.
sim::Property make_property(std::string_view name, sim::Modality modality, ActorRolesPtr roles);
// Builds the property "`from` leads to `to`".
// REQUIRES: as for make_property(), for both names.
sim::Property make_leads_to(std::string_view from, std::string_view to, ActorRolesPtr roles);

// The next three take a result of make_property() or make_leads_to(). For "P leads to Q", they
// refer to Q. Any other property has no row and no violation.
const PropertyInfo* find_property_info(const sim::Property& property);
bool is_built_in(const sim::Property& property, std::string_view name);
std::optional<Violation> find_violation(const sim::Property& property, const sim::SystemView& view);

}  // namespace slotlab::properties
