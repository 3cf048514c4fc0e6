#include "models/properties/view.h"

#include "models/properties/violation_text.h"
#include "sim/base/assert.h"

namespace slotlab::properties {
namespace {

bool knows_peer(const sim::SystemView& view, sim::ActorId node, sim::ActorId peer) {
  const auto& table = node_state(view, node).config.nodes;
  const auto* record = find_or_null(table, node_state(view, peer).config.me);
  return record != nullptr && !record->handshake;
}

}  // namespace

const oper::Operator& get_operator(const sim::SystemView& view, sim::ActorId id) {
  const auto* op = dynamic_cast<const oper::Operator*>(&view.actor(id));
  SIM_ASSERT(op != nullptr);
  return *op;
}

bool is_in_other_cluster(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  return contains(roles.unjoined, id) && std::ranges::none_of(roles.nodes, [&](sim::ActorId peer) {
           return !contains(roles.unjoined, peer) &&
                  (knows_peer(view, id, peer) || knows_peer(view, peer, id));
         });
}

bool has_left_cluster(const ActorRoles& roles, const sim::SystemView& view, sim::ActorId id) {
  bool has_owner = false;
  for (const sim::ActorId peer : roles.nodes) {
    const node::DurableState& config = node_state(view, peer).config;
    if (!config.owner.has(config.me)) continue;
    if (knows_peer(view, id, peer) && knows_peer(view, peer, id)) return false;  // or is `peer`
    has_owner = true;
  }
  return has_owner;
}

const node::DurableState* effective_config(const sim::SystemView& view, sim::ActorId id) {
  if (is_live(view, id)) return &node_state(view, id).config;
  return status(view, id) == sim::Status::down ? &*node_state(view, id).written : nullptr;
}

Violation at_slot(const ActorRoles& roles, protocol::SlotClass slot, Violation violation) {
  violation.slots = roles.slots.range(slot);
  if (slot < roles.anchor_owner.size() && roles.anchor_owner[slot] != sim::kNoActor) {
    const auto owner = std::ranges::find(roles.directory.identities, roles.anchor_owner[slot],
                                         &protocol::Identity::actor);
    violation.anchor_owner = owner->name;
  }
  return violation;
}

std::string format_slot_class(const ActorRoles& roles, protocol::SlotClass slot) {
  return format_slots(at_slot(roles, slot));
}

void encode_slots_and_keys(const sim::Actor& actor, sim::Encoder& out) {
  const node::Node* const node = cast_node(actor);
  if (node == nullptr) return actor.encode(out);
  const node::NodeState& state = node->state();
  for (const node::DurableState* config : {&state.config, &*state.written}) {
    sim::encode(out, std::tie(config->me, config->owner));
    sim::encode(out, std::tie(config->migrating_to, config->importing_from));
    sim::encode(out, config->nodes.size());
    for (const auto& [id, record] : config->nodes) {
      sim::encode(out, std::tie(id, record.replica, record.handshake));
      if (id == config->me)
        sim::encode(out, std::tie(record.master, record.config_epoch, record.shard));
    }
  }
  sim::encode(out, std::tie(state.keys, state.removed_keys));
}

}  // namespace slotlab::properties
