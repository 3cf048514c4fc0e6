// Accessors for the node and operator state that predicates read. Internal to models/properties.
#pragma once

#include <string>
#include <utility>

#include "models/node/node.h"
#include "models/node/state.h"
#include "models/operator/operator.h"
#include "models/properties/registry.h"

namespace slotlab::properties {

const node::NodeState& node_state(const sim::SystemView& view, sim::ActorId id);
const oper::Operator& operator_of(const sim::SystemView& view, sim::ActorId id);

inline sim::Status status(const sim::SystemView& view, sim::ActorId id) {
  return view.environment().status[sim::index(id)];
}
// A node is live if it is up or paused, and so retains its in-memory state.
inline bool alive(const sim::SystemView& view, sim::ActorId id) {
  return status(view, id) <= sim::Status::paused;
}

// Returns the in-memory configuration of a live node, the persisted configuration of a node that
// can restart, or nullptr for a permanently down node.
const node::Durable* lasting(const sim::SystemView& view, sim::ActorId id);

inline bool claims(const node::Durable& config, protocol::SlotClass slot) {
  return config.owner[slot] == config.me;
}
inline bool is_master(const node::Durable& config) { return !config.nodes.at(config.me).replica; }
inline protocol::Epoch own_epoch(const node::Durable& config) {
  return config.nodes.at(config.me).config_epoch;
}

// Examples: "slot 7", "slots 0-5460".
std::string slot_text(const Cast& cast, protocol::SlotClass slot);

// Returns the first pair of live masters, in the order of `roles.nodes`, for which `conflict` is
// true, or two null pointers.
template <class Clash>
std::pair<const node::Durable*, const node::Durable*> clashing_pair(const Cast& cast,
                                                                    const sim::SystemView& view,
                                                                    Clash clash) {
  for (std::size_t i = 0; i < cast.nodes.size(); ++i) {
    if (!alive(view, cast.nodes[i])) continue;
    const node::Durable& a = node_state(view, cast.nodes[i]).config;
    if (!is_master(a)) continue;
    for (std::size_t j = i + 1; j < cast.nodes.size(); ++j) {
      if (!alive(view, cast.nodes[j])) continue;
      const node::Durable& b = node_state(view, cast.nodes[j]).config;
      if (is_master(b) && clash(a, b)) return {&a, &b};
    }
  }
  return {nullptr, nullptr};
}

}  // namespace slotlab::properties
