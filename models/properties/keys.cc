// Properties of the keys that the nodes store, independent of what clients observe.
#include <algorithm>
#include <optional>

#include "models/properties/own_writes.h"
#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/protocol/key_slot.h"

namespace slotlab::properties {

namespace {

using protocol::SlotClass;

std::optional<Violation> find_orphaned_key(const ActorRoles& roles, const sim::SystemView& view) {
  for (const sim::ActorId id : roles.nodes) {
    if (!is_live(view, id)) continue;
    const node::NodeState& state = node_state(view, id);
    if (!is_master(state.config)) continue;
    for (SlotClass slot = 0; slot < roles.slots.count(); ++slot) {
      if (state.keys[slot].empty() || claims(state.config, slot)) continue;
      const std::string& key = state.keys[slot].begin()->first;
      const protocol::Slot number = protocol::key_slot(key);
      return Violation{.slots = protocol::SlotRange{number, number},
                       .key = key,
                       .nodes = {node_name(roles, state.config.me)}};
    }
  }
  return std::nullopt;
}

// The copy of a replica does not count once its live master has given up the slot, because no
// failover makes it readable.
std::optional<Violation> find_lost_key(const ActorRoles& roles, const sim::SystemView& view) {
  for (const auto& [slot, key] : roles.initial_keys) {
    if (!key_exists(roles, view, slot, key) && !list_executed_writes(roles, view)[key].may_remove())
      return at_slot(roles, slot, {.key = key});
  }
  return std::nullopt;
}

// Before Redis 7.2, a master that loses a slot deletes its keys without informing its replicas.
bool is_left_on_replica(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id,
                        SlotClass slot) {
  const node::DurableState& config = node_state(view, id).config;
  const protocol::NodeId master_id = config.nodes.at(config.me).master;
  if (is_master(config) || master_id == protocol::kNoNode || config.owner[slot] == master_id) {
    return false;
  }
  const sim::ActorId master = roles.directory[master_id].actor;
  const node::DurableState& source = node_state(view, master).config;
  return is_live(view, master) && is_master(source) && !claims(source, slot) &&
         source.importing_from[slot] == protocol::kNoNode;
}

}  // namespace

bool key_exists(const ActorRoles& roles, const sim::SystemView& view, SlotClass slot,
                const std::string& key) {
  return std::ranges::any_of(roles.nodes, [&](sim::ActorId id) {
    return status(view, id) != sim::Status::permanently_down &&
           node_state(view, id).keys[slot].contains(key) &&
           !is_left_on_replica(roles, view, id, slot);
  });
}

std::vector<PropertyInfo> list_key_properties() {
  return {
      {.name = kNoKeyLoss,
       .description = "Every initial key is stored on a node that is live or can restart.",
       .backends = kEverywhere,
       .defaults = kToolTest,
       .input = Input::keys,
       .scope = Scope::data,
       .projection = encode_slots_and_keys,
       .find = find_lost_key,
       .message = "{key} is lost"},
      {.name = kNoOrphanedKeys,
       .description = "No live master stores a key in a slot that it does not own.",
       .modality = sim::Modality::eventually_always,
       .backends = kEverywhere,
       .defaults = kToolTest,
       .input = Input::keys,
       .projection = encode_slots_and_keys,
       .find = find_orphaned_key,
       .message = "{node} keeps the key {key} without owning {slots}"},
  };
}

}  // namespace slotlab::properties
