// Accessors for the node and operator state that predicates read.
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "models/node/node.h"
#include "models/node/state.h"
#include "models/operator/operator.h"
#include "models/properties/registry.h"
#include "sim/base/ranges.h"

namespace slotlab::properties {

// Returns null for any other actor. It is much faster than dynamic_cast.
inline const node::Node* cast_node(const sim::Actor& actor) {
  return &typeid(actor) == &typeid(node::Node) ? static_cast<const node::Node*>(&actor) : nullptr;
}
inline const node::NodeState& node_state(const sim::SystemView& view, sim::ActorId id) {
  const node::Node* const node = cast_node(view.actor(id));
  SIM_ASSERT(node != nullptr);
  return node->state();
}
const oper::Operator& get_operator(const sim::SystemView& view, sim::ActorId id);

inline sim::Status status(const sim::SystemView& view, sim::ActorId id) {
  return view.environment().status[sim::index(id)];
}
// A node is live if it is up or paused, and so retains its in-memory state.
inline bool is_live(const sim::SystemView& view, sim::ActorId id) {
  return status(view, id) <= sim::Status::paused;
}

// Returns true for a node of `roles.unjoined` that knows no node of the cluster, and that none of
// these knows. Such a node forms another cluster, which the properties of ownership ignore.
bool is_in_other_cluster(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id);
// The rule of is_outside_cluster() in snapshot.h, for a state of the model.
bool has_left_cluster(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id);
inline bool is_member(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  if (roles.can_lose_members && has_left_cluster(roles, view, id)) return false;
  return roles.unjoined.empty() || !is_in_other_cluster(roles, view, id);
}
inline bool is_live_member(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  return is_live(view, id) && is_member(roles, view, id);
}

// Returns the in-memory configuration of a live node, the persisted configuration of a node that
// can restart, or nullptr for a permanently down node.
const node::DurableState* effective_config(const sim::SystemView& view, sim::ActorId id);

inline bool claims(const node::DurableState& config, protocol::SlotClass slot) {
  return config.owner[slot] == config.me;
}
inline bool is_master(const node::DurableState& config) {
  return !config.nodes.at(config.me).replica;
}
inline protocol::Epoch own_epoch(const node::DurableState& config) {
  return config.nodes.at(config.me).config_epoch;
}

// Whether the node is in a MIGRATE or an atomic migration.
inline bool sends_keys(const node::NodeState& state) {
  const auto is_running = [](const node::Job& job) { return !node::is_finished(job.phase); };
  return state.memory.migration || std::ranges::any_of(state.jobs.list, is_running);
}

inline std::optional<std::string> find_value(const node::Keys& keys, const std::string& key) {
  const std::string* const value = find_or_null(keys, key);
  return value ? std::optional(*value) : std::nullopt;
}

inline const std::string& node_name(const ActorRoles& roles, protocol::NodeId id) {
  return roles.directory[id].name;
}

// A projection. Of a node: its slot tables, the nodes and roles that it knows, its own config epoch
// and its keys, but not failure detection, elections or replication. Of any other actor: all.
void encode_slots_and_keys(const sim::Actor& actor, sim::Encoder& out);

// Returns `violation` with its slots set.
Violation at_slot(const ActorRoles& roles, protocol::SlotClass slot, Violation violation = {});
// Examples: "slot 7", "slots 0-5460".
std::string format_slot_class(const ActorRoles& roles, protocol::SlotClass slot);

// Whether `matches(id, state)` is true of a live node.
template <class Matches>
bool any_live_node(const ActorRoles& roles, const sim::SystemView& view, Matches matches) {
  return std::ranges::any_of(roles.nodes, [&](sim::ActorId id) {
    return is_live(view, id) && matches(id, node_state(view, id));
  });
}

// Returns the first slot class for which `matches` is true.
template <class Matches>
std::optional<protocol::SlotClass> find_slot(const ActorRoles& roles, Matches matches) {
  for (protocol::SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
    if (matches(slot)) return slot;
  }
  return std::nullopt;
}

// Returns the first pair of live masters, in the order of `roles.nodes`, for which `conflict` is
// true, or two null pointers.
template <class Conflict>
std::pair<const node::DurableState*, const node::DurableState*> find_conflicting_masters(
    const ActorRoles& roles, const sim::SystemView& view, Conflict conflict) {
  for (std::size_t i = 0; i < roles.nodes.size(); ++i) {
    if (!is_live_member(roles, view, roles.nodes[i])) continue;
    const node::DurableState& a = node_state(view, roles.nodes[i]).config;
    if (!is_master(a)) continue;
    for (std::size_t j = i + 1; j < roles.nodes.size(); ++j) {
      if (!is_live_member(roles, view, roles.nodes[j])) continue;
      const node::DurableState& b = node_state(view, roles.nodes[j]).config;
      if (is_master(b) && conflict(a, b)) return {&a, &b};
    }
  }
  return {nullptr, nullptr};
}

}  // namespace slotlab::properties
