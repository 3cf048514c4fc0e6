// Builds the packets in which a node claims slots or reports a role, and finds recorded reasons.
#pragma once

#include <algorithm>
#include <any>
#include <initializer_list>

#include "tests/models/node/test_node.h"

namespace slotlab::node::claim_helpers {

// A heartbeat in which `sender` is a master with exactly `slots`.
inline protocol::Packet make_claim(const TestNode& receiver, NodeId sender, Epoch epoch,
                                   std::initializer_list<SlotClass> slots) {
  protocol::Packet packet = receiver.heartbeat_from(sender);
  packet.header.replica = false;
  packet.header.replica_of = kNoNode;
  packet.header.config_epoch = epoch;
  packet.header.current_epoch = std::max(packet.header.current_epoch, epoch);
  packet.header.slots = {};
  for (const SlotClass slot : slots) packet.header.slots.add(slot);
  return packet;
}

// A heartbeat in which `sender` is a replica of `master`.
inline protocol::Packet make_role(const TestNode& receiver, NodeId sender, NodeId master) {
  protocol::Packet packet = receiver.heartbeat_from(sender);
  packet.header.replica = true;
  packet.header.replica_of = master;
  return packet;
}

// The last event's first reason with `effect`, or an empty one.
inline protocol::Reason find_reason(const TestNode& node, Effect effect) {
  for (const sim::Note& note : node.effects.notes) {
    const auto* reason = std::any_cast<protocol::Reason>(&note.value);
    if (reason != nullptr && reason->effect == effect) return *reason;
  }
  return {};
}

inline bool has_effect(const TestNode& node, Effect effect) {
  return find_reason(node, effect).effect == effect;
}

}  // namespace slotlab::node::claim_helpers
