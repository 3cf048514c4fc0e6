#include "models/node/failover/membership.h"

#include "models/node/failover/peer_state.h"
#include "models/node/heartbeat.h"
#include "models/node/migration/reconcile.h"
#include "models/node/ownership/slot_table.h"
#include "models/protocol/rules.h"
#include "sim/base/assert.h"

namespace slotlab::node {

namespace {

void remove_node(Context& context, NodeId node) {
  // A server frees the link before it has written the packets of this event.
  std::erase_if(context.effects.outputs, [&](const sim::Output& output) {
    const auto* packet = dynamic_cast<const protocol::Packet*>(output.message.get());
    return packet != nullptr && output.to == context.actor_of(node) &&
           packet->header.type != PacketType::pong;  // a reply may be for a new identity
  });
  del_node(context, node);
  cancel_tasks(context, "node deleted", [&](const Job& job) { return job.peer() == node; });
}

}  // namespace

void start_handshake(Context& context, NodeId node, PacketType type) {
  if (node == context.me()) return context.record(Effect::ignore, Trigger::myself);
  if (context.find(node) != nullptr) return context.record(Effect::keep_state);
  SIM_ASSERT(type == PacketType::ping || type == PacketType::meet);
  context.config().nodes[node].handshake = true;
  if (context.settings.connects_in_cron) {
    // SOURCE: Redis 7.0.15, clusterNodeCronHandleReconnect, which also sends the first packet.
    update_peer_state(context, node, [](PeerState& memory) { memory.no_link = true; });
  } else {
    if (type == PacketType::ping) type = select_heartbeat(context, type);
    send_packet(context, node, build_packet(context, type, node));
  }
  context.record(Effect::handshake, {}, {.peer = node});
}

NodeId find_identity(const NodeState& state, const NodeSettings& settings, std::string_view ip,
                     std::uint16_t port) {
  NodeId node = settings.directory.by_address(ip, port);
  while (node != kNoNode && state.config.nodes.count(node) != 0) {
    const auto& after = settings.directory.after_reset;
    SIM_ASSERT(index(node) < after.size());
    const NodeId next = after[index(node)];
    if (next == kNoNode) break;
    node = next;
  }
  return node;
}

void repeat_meet(Context& context, NodeId node) {
  update_peer_state(context, node, [](PeerState& memory) { memory.no_inbound_link = false; });
  send_packet(context, node, build_packet(context, PacketType::meet, node));
}

void expire_handshake(Context& context, NodeId node) {
  const NodeRecord* record = context.find(node);
  if (record == nullptr || !record->handshake) return;
  remove_node(context, node);
  context.record(Effect::end_handshake, Trigger::timeout, {.peer = node});
}

void process_unknown_node_gossip(Context& context, const protocol::GossipEntry& entry) {
  if (entry.node == context.me()) return context.record(Effect::ignore_gossip, Trigger::myself);
  if (entry.no_addr)
    return context.record(Effect::ignore_gossip, Trigger::no_address, {.peer = entry.node});
  if (context.memory().blacklist.count(entry.node) != 0) {
    return context.record(Effect::ignore_gossip, Trigger::forget, {.peer = entry.node});
  }
  if (!context.rule(Rule::gossip_adds_nodes)) {
    return start_handshake(context, entry.node, PacketType::meet);
  }
  // During a handshake, a server would have two records, under the real and the handshake ID, until
  // the next reply removes the second. The model keeps one.
  NodeRecord record;
  record.replica = entry.replica;
  record.pfail = entry.pfail;
  record.fail = entry.fail;
  context.config().nodes[entry.node] = record;
  update_peer_state(context, entry.node, [&](PeerState& memory) {
    memory.no_link = true;  // a broadcast misses the node until clusterCron has connected
    // The server leaves the failure time at zero, so the FAIL undo time has already elapsed.
    memory.fail_undo_elapsed = entry.fail;
  });
  context.record(Effect::add_node, {}, {.peer = entry.node});
}

void forget_node(Context& context, NodeId node) {
  context.memory().blacklist.insert(node);
  if (context.settings.clock && context.settings.blacklist_ttl)
    context.memory().ban_ends[node] = context.settings.clock() + *context.settings.blacklist_ttl;
  remove_node(context, node);
  context.todo.update_state = true;
  context.todo.save = true;
}

void process_forgotten(Context& context, const protocol::Packet& packet) {
  for (const NodeId node : packet.forgotten) {
    if (!is_known_node(context.state, node)) continue;
    if (node == context.me()) {
      context.record(Effect::ignore_gossip, Trigger::myself);
    } else if (node == context.my_record().master) {
      context.record(Effect::ignore_gossip, Trigger::replica, {.peer = node});
    } else {
      forget_node(context, node);
      // The gossip has the remaining time, so that all copies of a ban end together.
      // SOURCE: Redis 7.2, clusterProcessPingExtensions.
      if (packet.ban_ends.contains(node))
        context.memory().ban_ends[node] = packet.ban_ends.at(node);
    }
  }
}

}  // namespace slotlab::node
