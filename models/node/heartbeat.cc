#include "models/node/heartbeat.h"

#include <algorithm>
#include <memory>

#include "models/node/handover_hooks.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/replication_history.h"
#include "models/protocol/rules.h"
#include "sim/random/random.h"

namespace slotlab::node {
namespace {

using protocol::GossipEntry;
using protocol::Header;
using protocol::Packet;

// Returns 0 unless the receiver uses the offset, because each distinct value adds states.
std::uint64_t advertised_offset(const Context& context, bool paused) {
  if (!paused && !context.settings.timed_guards) return 0;
  return context.state.memory.offset;
}

Header build_header(const Context& context, PacketType type) {
  const NodeState& state = context.state;
  const NodeRecord& mine = state.config.nodes.at(state.config.me);
  const auto master = state.config.nodes.find(mine.master);
  const bool advertises_master = mine.replica && master != state.config.nodes.end();
  const NodeId claimant = advertises_master ? mine.master : state.config.me;
  Header header;
  header.type = type;
  header.sender = state.config.me;
  header.current_epoch = state.config.current_epoch;
  header.config_epoch = advertises_master ? master->second.config_epoch : mine.config_epoch;
  header.slots = state.config.owner.slots_of(claimant);
  header.replica_of = mine.replica ? mine.master : kNoNode;
  header.replica = mine.replica;
  header.no_failover = mine.no_failover;
  header.paused = !mine.replica && state.memory.manual.running;
  // Redis 3.0 takes the offset 0 for an unknown one. SOURCE: redis#8651.
  header.has_no_stream = header.paused && has_zero_offset(state) &&
                         context.settings.dialect.descends_from(Release::redis_7_0);
  header.force_ack =
      state.memory.manual.running && mine.replica &&
      (type == PacketType::auth_request || context.settings.replica_signals_failover_end());
  header.offset = advertised_offset(context, header.paused);
  return header;
}

GossipEntry gossip_entry(NodeId id, const NodeRecord& record) {
  return {.node = id,
          .replica = record.replica,
          .pfail = record.pfail,
          .fail = record.fail,
          .no_addr = record.no_addr};
}

// Adds up to `wanted` nodes that follow `from` in the node table, wrapping around at the end.
void choose_successors(NodeId from, std::size_t wanted, const Context& context, NodeId to,
                       NodeSet& chosen) {
  const auto& nodes = context.state.config.nodes;
  auto at = nodes.upper_bound(from);
  for (std::size_t visited = 0; visited < nodes.size() && wanted > 0; ++visited) {
    if (at == nodes.end()) at = nodes.begin();
    const auto& [id, record] = *at++;
    if (id == context.state.config.me || id == to || record.handshake || record.no_addr) continue;
    if (!chosen.contains(id)) --wanted;
    chosen.insert(id);
  }
}

NodeId sample_node(const Context& context) {
  std::uint64_t source = (*context.settings.random_seed << 32) +
                         (++context.state.memory.gossip_count << 8) + index(context.me());
  const auto& nodes = context.state.config.nodes;
  std::uint64_t chosen = sim::splitmix64(source) % nodes.size();
  if (sim::Draws* const draws = context.settings.draws)
    chosen = (*draws)["gossip"].take(chosen, 0, nodes.size() - 1);
  return nodes.begin()[static_cast<std::ptrdiff_t>(chosen)].first;
}

// Merged heartbeats list the failing nodes, or all nodes if membership is partial. Other heartbeats
// list the failing nodes plus as many nodes as a server samples randomly. Without a seed, these are
// the sender's successors in the table and the receiver's successor. Every node is thus gossiped to
// its predecessor, which gossips it to all peers.
std::vector<GossipEntry> build_gossip(const Context& context, NodeId to) {
  const auto& nodes = context.state.config.nodes;
  const bool merged = context.settings.heartbeats == Heartbeats::merged;
  std::vector<GossipEntry> gossip;
  if (merged && !context.settings.failure_detection && !context.settings.partial_membership)
    return gossip;
  NodeSet chosen;
  for (const auto& [id, record] : nodes) {
    if (record.pfail || record.fail) chosen.insert(id);
  }
  if (merged && context.settings.partial_membership) {
    choose_successors(context.state.config.me, nodes.size(), context, to, chosen);
  } else if (!merged) {
    const std::size_t wanted = std::max<std::size_t>(3, nodes.size() / 10);
    const bool is_random = context.settings.random_seed.has_value();
    choose_successors(is_random ? sample_node(context) : context.me(), wanted - 1, context, to,
                      chosen);
    choose_successors(is_random ? sample_node(context) : to, 1, context, to, chosen);
  }
  chosen.erase(context.state.config.me);
  chosen.erase(to);
  gossip.reserve(chosen.size());
  for (const NodeId id : chosen) {
    const NodeRecord& record = nodes.at(id);
    if (!record.handshake) gossip.push_back(gossip_entry(id, record));
  }
  return gossip;
}

void set_receiver_fields(const Context& context, Packet& packet, NodeId to) {
  packet.gossip = build_gossip(context, to);
  if (!context.rule(Rule::meet_without_inbound_link)) return;
  // A server sees on which connection a packet arrives. Here the subject is the receiver if the
  // sender has a link to it, and otherwise the sender.
  packet.subject = context.state.config.nodes.contains(to) ? to : context.me();
}

}  // namespace

bool is_heartbeat(PacketType type) {
  return type == PacketType::ping || type == PacketType::pong || type == PacketType::meet ||
         type == PacketType::heartbeat;
}

Packet build_packet(const Context& context, PacketType type, NodeId to) {
  Packet packet;
  packet.header = build_header(context, type);
  if (context.uses_handover()) packet.handover = handover::make_gossip(context.state);
  if (!is_heartbeat(type)) return packet;
  set_receiver_fields(context, packet, to);
  const DurableState& config = context.state.config;
  if (context.rule(Rule::shard_ids) && !context.uses_handover())
    packet.shard = config.nodes.at(config.me).shard;
  if (context.rule(Rule::forget_gossiped)) {
    packet.forgotten.assign(context.state.memory.blacklist.begin(),
                            context.state.memory.blacklist.end());
    packet.ban_ends = context.state.memory.ban_ends;
  }
  return packet;
}

bool has_link(const NodeState& state, NodeId to) {
  const auto at = state.memory.peers.find(to);
  return at == state.memory.peers.end() || !at->second.no_link;
}

void send_packet(Context& context, NodeId to, Packet packet, std::uint8_t stream) {
  if (stream == protocol::kOutbound && !has_link(context.state, to)) {
    context.record(Effect::wait, Trigger::no_address);
    return;
  }
  context.effects.send(context.actor_of(to), stream,
                       std::make_shared<const Packet>(std::move(packet)));
}

void send_reply_packet(Context& context, sim::ActorId to, Packet packet) {
  const std::uint8_t stream =
      context.settings.streams == 1 ? protocol::kOutbound : protocol::kReplies;
  context.effects.send(to, stream, std::make_shared<const Packet>(std::move(packet)));
}

void broadcast_packet(Context& context, const Packet& packet) {
  const auto shared = std::make_shared<const Packet>(packet);
  for (const auto& [id, record] : context.config().nodes) {
    if (id == context.me() || record.handshake || record.no_addr) continue;
    if (!has_link(context.state, id)) continue;
    context.effects.send(context.actor_of(id), protocol::kOutbound, shared);
  }
}

PacketType select_heartbeat(const Context& context, PacketType type) {
  return context.settings.heartbeats == Heartbeats::merged ? PacketType::heartbeat : type;
}

void broadcast_pong(Context& context) {
  Packet pong = build_packet(context, select_heartbeat(context, PacketType::pong));
  for (const auto& [id, record] : context.config().nodes) {
    if (id == context.me() || record.handshake || record.no_addr) continue;
    set_receiver_fields(context, pong, id);
    send_packet(context, id, pong);
  }
}

void announce(Context& context) {
  if (context.rule(Rule::epoch_change_broadcast)) {
    context.todo.broadcast = true;
  } else {
    broadcast_pong(context);
  }
}

void broadcast_pong_to_local_replicas(Context& context) {
  const NodeRecord& mine = context.my_record();
  const NodeId master = mine.replica ? mine.master : context.me();
  for (const auto& [id, record] : context.config().nodes) {
    if (id == context.me() || record.handshake || record.no_addr) continue;
    if (!record.replica || record.master != master) continue;
    send_packet(context, id,
                build_packet(context, select_heartbeat(context, PacketType::pong), id));
  }
}

void send_update(Context& context, NodeId to, NodeId subject) {
  Packet packet = build_packet(context, PacketType::update);
  packet.subject = subject;
  packet.subject_epoch = context.find(subject)->config_epoch;
  packet.subject_slots = context.config().owner.slots_of(subject);
  if (context.rule(Rule::update_masks_not_claiming)) {
    packet.subject_slots.remove_all(context.memory().not_claiming);
  }
  send_packet(context, to, std::move(packet));
  context.record(Effect::send_update);
}

}  // namespace slotlab::node
