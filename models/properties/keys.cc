// Detects orphaned and lost keys.
#include "models/properties/keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "models/properties/view.h"

namespace slotlab::properties {

namespace {

using protocol::SlotClass;

// Describes the first key on a live master that does not own the key's slot. Returns an empty
// string if there is none.
std::string describe_orphaned_key(const ActorRoles& roles, const sim::SystemView& view) {
  for (const sim::ActorId id : roles.nodes) {
    if (!is_live(view, id)) continue;
    const node::NodeState& state = node_state(view, id);
    if (!is_master(state.config)) continue;
    for (std::size_t i = 0; i < roles.slots.count(); ++i) {
      const auto slot = static_cast<SlotClass>(i);
      if (state.keys[i].empty() || claims(state.config, slot)) continue;
      return fmt::format("{} keeps the key {} without owning {}",
                         roles.directory[state.config.me].name, state.keys[i].begin()->first,
                         format_slot_class(roles, slot));
    }
  }
  return {};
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

bool key_exists(const ActorRoles& roles, const sim::SystemView& view, SlotClass slot,
                const std::string& key) {
  return std::any_of(roles.nodes.begin(), roles.nodes.end(), [&](sim::ActorId id) {
    return status(view, id) != sim::Status::permanently_down &&
           node_state(view, id).keys[slot].contains(key) &&
           !is_left_on_replica(roles, view, id, slot);
  });
}

std::optional<std::string> find_lost_key(const ActorRoles& roles, const sim::SystemView& view) {
  for (const auto& [slot, key] : roles.initial_keys) {
    if (!key_exists(roles, view, slot, key)) return key;
  }
  return std::nullopt;
}

}  // namespace

bool no_orphaned_keys(const ActorRoles& roles, const sim::SystemView& view) {
  return describe_orphaned_key(roles, view).empty();
}

std::string explain_no_orphaned_keys(const ActorRoles& roles, const sim::SystemView& view) {
  return describe_orphaned_key(roles, view);
}

bool no_key_loss(const ActorRoles& roles, const sim::SystemView& view) {
  return !find_lost_key(roles, view).has_value();
}

std::string explain_no_key_loss(const ActorRoles& roles, const sim::SystemView& view) {
  const auto key = find_lost_key(roles, view);
  return key ? *key + " is lost" : "";
}

}  // namespace slotlab::properties
