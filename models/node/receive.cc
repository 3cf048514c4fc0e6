// Packet processing. Address and link maintenance is omitted: the simulator owns the links and the
// Directory owns the addresses.
#include "models/node/receive.h"

#include "models/node/failover/detection.h"
#include "models/node/failover/election.h"
#include "models/node/failover/manual.h"
#include "models/node/failover/membership.h"
#include "models/node/failover/peer_state.h"
#include "models/node/handover_hooks.h"
#include "models/node/heartbeat.h"
#include "models/node/migration/reconcile.h"
#include "models/node/ownership/epochs.h"
#include "models/node/ownership/slot_table.h"
#include "models/node/ownership/update_slots.h"
#include "models/protocol/rules.h"

namespace slotlab::node {
namespace {

using protocol::Header;
using protocol::Packet;

// The packet being processed.
struct IncomingPacket {
  Context& context;
  const Packet& packet;
  sim::ActorId from;
  NodeId sender = kNoNode;  // kNoNode while unknown or in handshake
  bool is_reply = false;    // received on this node's outbound link

  const Header& header() const { return packet.header; }
  NodeRecord& record() const { return *context.find(sender); }
};

// With a single stream, only the packet type identifies a reply. With merged heartbeats both sides
// of a handshake may keep sending MEET, so a MEET from a recorded node also counts.
bool is_reply_packet(Context& context, const Packet& packet, std::uint8_t stream) {
  const PacketType type = packet.header.type;
  const bool repeated_meet = type == PacketType::meet &&
                             context.settings.heartbeats == Heartbeats::merged &&
                             context.find(packet.header.sender) != nullptr;
  if (type != PacketType::pong && type != PacketType::heartbeat && !repeated_meet) return false;
  return context.settings.streams == 1 || stream == protocol::kReplies;
}

// Applies the header fields common to all packet types.
void apply_header(const IncomingPacket& in) {
  Context& context = in.context;
  const Header& header = in.header();
  if (header.current_epoch > context.config().current_epoch) {
    context.config().current_epoch = header.current_epoch;
  }
  NodeRecord& record = in.record();
  const bool may_raise =
      header.replica_of == kNoNode || context.rule(Rule::replica_header_raises_epoch);
  if (may_raise && context.is_older(record.config_epoch, header.config_epoch)) {
    record.config_epoch = header.config_epoch;
    if (header.replica_of == kNoNode)
      context.record(Effect::list_epoch, {}, {.peer = in.sender, .epoch = header.config_epoch});
    context.todo.save = context.todo.fsync = true;
    on_config_epoch_raised(context, header.config_epoch);
  }
  if (context.settings.timed_guards &&
      peer_state(context.state, in.sender).offset != header.offset) {
    update_peer_state(context, in.sender,
                      [&](PeerState& memory) { memory.offset = header.offset; });
  }
  if (header.paused) on_paused_header(context, header);
  // Replies use a separate connection, so they can arrive after newer packets.
  const bool in_order = context.settings.streams == 1 || !in.is_reply;
  if (!header.force_ack && in_order) on_header_without_force_ack(context, in.sender);
}

// Renames the handshake record when an unexpected identity replies from its address. Returns
// nullptr if no handshake with that address is in progress.
NodeRecord* rename_handshake(const IncomingPacket& in) {
  auto& nodes = in.context.config().nodes;
  for (auto at = nodes.begin(); at != nodes.end(); ++at) {
    if (!at->second.handshake || in.context.actor_of(at->first) != in.from) continue;
    NodeRecord record = at->second;
    nodes.erase(at);
    return &nodes.emplace(in.header().sender, record).first->second;
  }
  return nullptr;
}

// Completes a handshake, or flags an old identity NOADDR if its process now replies with a new ID.
// Returns false if the rest of the packet must be ignored.
bool apply_identity(const IncomingPacket& in) {
  Context& context = in.context;
  NodeRecord* sender_record = context.find(in.header().sender);
  if (sender_record == nullptr) sender_record = rename_handshake(in);
  if (sender_record != nullptr && sender_record->handshake) {
    sender_record->handshake = false;
    sender_record->replica = in.header().replica;
    context.todo.save = true;
    context.record(Effect::end_handshake);
    return false;  // role and slots are learned from the next packet
  }
  for (auto& [id, record] : context.config().nodes) {
    if (id == context.me() || id == in.header().sender || record.no_addr || record.handshake ||
        context.actor_of(id) != in.from) {
      continue;
    }
    record.no_addr = true;
    context.todo.save = true;
    context.record(Effect::lose_address, {}, {.peer = id});
  }
  if (sender_record != nullptr) return true;
  context.record(Effect::ignore, Trigger::unknown_node);
  return false;
}

void apply_liveness(const IncomingPacket& in) {
  NodeRecord& record = in.record();
  record.no_failover = in.header().no_failover;
  const bool no_inbound_link =
      in.packet.subject == in.sender && in.context.rule(Rule::meet_without_inbound_link);
  if (no_inbound_link != peer_state(in.context.state, in.sender).no_inbound_link) {
    update_peer_state(in.context, in.sender,
                      [&](PeerState& memory) { memory.no_inbound_link = no_inbound_link; });
  }
  if (!in.is_reply || (!record.pfail && !record.fail)) return;
  clear_failure_if_needed(in.context, in.sender);
}

void start_following(Context& context, NodeId sender, NodeId master) {
  NodeRecord& record = *context.find(sender);
  if (!is_known_node(context.state, master)) {
    context.record(Effect::ignore_role, Trigger::unknown_node);
    return;
  }
  if (record.master == master) return;
  record_master(context, sender, master);
  set_shard(context, sender, context.find(master)->shard);
  context.todo.save = true;
}

// Valkey 8.0: if this node's master has become a replica, follows its new master immediately.
void follow_grand_master_on_role_change(const IncomingPacket& in) {
  Context& context = in.context;
  const NodeRecord* master = context.find(context.my_record().master);
  if (!context.rule(Rule::grand_master_at_role_change) || master == nullptr ||
      context.find(master->master) == nullptr || master->master == context.me()) {
    return;
  }
  const NodeId grand_master = master->master;
  set_my_master(context, {.master = grand_master,
                          .close_slots = !same_shard(context, context.me(), grand_master),
                          .trigger = Trigger::sub_replica});
  close_all_slots(
      context, Trigger::demotion);  // even if the node keeps its shard and its replication history
  context.todo.save = context.todo.fsync = context.todo.update_state = true;
  context.todo.broadcast |= context.rule(Rule::epoch_change_broadcast);
}

// True if a demoted master's header is older than the recorded epoch of it or its successor.
bool is_stale_role(const IncomingPacket& in, NodeId successor) {
  const Epoch header_epoch = in.header().config_epoch;
  if (in.context.is_older(header_epoch, in.record().config_epoch)) return true;
  return in.context.rule(Rule::stale_role_ignored) &&
         in.context.is_older(
             header_epoch, in.context.find(top_master(in.context.state, successor))->config_epoch);
}

// The successor may be this node. It then adopts the header's epoch, even a lower one.
void learn_successor(const IncomingPacket& in, NodeId successor) {
  Context& context = in.context;
  if (context.rule(Rule::stale_role_ignored) && !context.find(successor)->replica) return;
  if (context.rule(Rule::failover_moves_slots)) move_node_slots(context, in.sender, successor);
  set_node_as_master(context, successor);
  const Epoch epoch = in.header().config_epoch;
  const Epoch old_epoch = std::exchange(context.find(successor)->config_epoch, epoch);
  if (successor == context.me() && epoch != old_epoch) {
    context.record(Effect::new_epoch, Trigger::successor,
                   {.peer = in.sender, .epoch = epoch, .rival_epoch = old_epoch});
  }
}

// Handles the first header in which a recorded master reports that it is a replica. Returns false
// if the header is stale and must be ignored.
bool demote_sender(const IncomingPacket& in) {
  Context& context = in.context;
  const NodeId master = in.header().replica_of;
  const bool stays_in_shard = context.rule(Rule::same_shard_keeps_slots) &&
                              is_known_node(context.state, master) &&
                              same_shard(context, master, in.sender);
  if (!stays_in_shard) {
    del_node_slots(context, in.sender, Trigger::demotion);
  } else if (!is_stale_role(in, master)) {
    learn_successor(in, master);
  } else {
    context.record(Effect::ignore_role, Trigger::late);
    if (context.rule(Rule::stale_role_ignored)) return false;
  }
  in.record().replica = true;
  context.todo.save = context.todo.update_state = true;
  context.todo.fsync |= context.settings.dialect.descends_from(Release::valkey_9);
  return true;
}

// Returns false if the rest of the header must be ignored.
bool apply_role(const IncomingPacket& in) {
  Context& context = in.context;
  if (in.header().replica_of == kNoNode) {
    set_node_as_master(context, in.sender);
    return true;
  }
  if (!in.record().replica && !demote_sender(in)) return false;
  const NodeId before = in.record().master;
  start_following(context, in.sender, in.header().replica_of);
  if (in.record().master != before) follow_grand_master_on_role_change(in);
  return true;
}

// Sends one UPDATE if the sender claims a slot whose owner has a greater epoch.
void update_stale_sender(const IncomingPacket& in) {
  Context& context = in.context;
  if (!context.rule(Rule::update_to_stale_sender)) return;
  const NodeId newer =
      find_newer_owner(context, in.header().slots, in.header().config_epoch, in.sender);
  if (newer != kNoNode) send_update(context, in.sender, newer);
}

void apply_slots(const IncomingPacket& in, bool was_replica) {
  Context& context = in.context;
  const NodeRecord& record = in.record();
  const NodeId claimant = record.replica ? record.master : in.sender;
  const bool known = context.find(claimant) != nullptr;
  const bool dirty = known && !context.config().owner.has_exact_slots(claimant, in.header().slots);
  const bool promoted = context.rule(Rule::promotion_always_updates) && was_replica;
  const bool replica = record.replica;
  if (!replica && (dirty || promoted)) {
    update_slots_config_with(context, in.sender, in.header().config_epoch, in.header().slots,
                             cancel_overlapping_tasks);
  }
  if (replica ? dirty && context.rule(Rule::update_to_replicas) : dirty || promoted) {
    update_stale_sender(in);
  }
}

void apply_collision(const IncomingPacket& in) {
  if (in.header().config_epoch != in.context.my_record().config_epoch) return;
  handle_config_epoch_collision(in.context, in.sender);
}

void handle_ping_or_meet(const IncomingPacket& in) {
  Context& context = in.context;
  const PacketType type = in.header().type;
  if (type == PacketType::meet && in.sender == kNoNode) {
    const bool is_first = context.find(in.header().sender) == nullptr;
    start_handshake(context, in.header().sender, PacketType::ping);
    context.todo.save = true;
    // Such a server ties the link to the new record, and therefore trusts the gossip.
    if (is_first && context.rule(Rule::meet_without_inbound_link)) {
      process_gossip(context, in.header().sender, in.packet);
    }
  } else if (context.rule(Rule::meet_without_inbound_link) && in.packet.subject == context.me() &&
             context.find(in.header().sender) == nullptr &&
             context.settings.heartbeats == Heartbeats::merged) {
    update_peer_state(context, in.header().sender,
                      [](PeerState& memory) { memory.awaits_reply = true; });
  }
  const bool expects_pong = type == PacketType::ping || type == PacketType::meet;
  if (expects_pong && context.settings.heartbeats == Heartbeats::ping_pong) {
    send_reply_packet(context, in.from,
                      build_packet(context, PacketType::pong, in.header().sender));
  }
}

// Processes PING, PONG, MEET or a merged heartbeat in this order: reply, identity, failure flags,
// role, slots, epoch collision, gossip.
void apply_heartbeat(const IncomingPacket& in) {
  handle_ping_or_meet(in);
  if (in.is_reply && !apply_identity(in)) return;
  if (in.sender == kNoNode) {
    in.context.record(Effect::ignore, Trigger::unknown_node);
    return;
  }
  apply_liveness(in);
  if (!in.context.uses_handover()) {
    const bool was_replica = in.record().replica;
    if (!apply_role(in)) return;
    apply_slots(in, was_replica);
  }
  apply_collision(in);
  process_gossip(in.context, in.sender, in.packet);
  if (in.packet.shard != kNoNode) set_shard(in.context, in.sender, in.packet.shard);
  process_forgotten(in.context, in.packet);
}

void apply_update(const IncomingPacket& in) {
  Context& context = in.context;
  NodeRecord* subject = context.find(in.packet.subject);
  if (subject == nullptr || subject->handshake) {
    context.record(Effect::ignore, Trigger::unknown_node);
    return;
  }
  if (!context.is_older(subject->config_epoch, in.packet.subject_epoch)) {
    context.record(Effect::ignore, Trigger::late);
    return;
  }
  set_node_as_master(context, in.packet.subject);
  subject->config_epoch = in.packet.subject_epoch;
  context.todo.save = context.todo.fsync = true;
  update_slots_config_with(context, in.packet.subject, in.packet.subject_epoch,
                           in.packet.subject_slots, cancel_overlapping_tasks);
}

void apply_other(const IncomingPacket& in) {
  if (in.sender == kNoNode) {
    in.context.record(Effect::ignore, Trigger::unknown_node);
    return;
  }
  switch (in.header().type) {
    case PacketType::fail:
      on_fail_packet(in.context, in.sender, in.packet.subject);
      break;
    case PacketType::auth_request:
      on_auth_request(in.context, in.packet);
      break;
    case PacketType::auth_ack:
      on_auth_ack(in.context, in.packet);
      break;
    case PacketType::mfstart:
      on_mfstart(in.context, in.sender);
      break;
    case PacketType::update:
      if (!in.context.uses_handover()) apply_update(in);
      break;
    case PacketType::ping:
    case PacketType::pong:
    case PacketType::meet:
    case PacketType::heartbeat:
      break;
  }
}

}  // namespace

std::vector<MessageHandler> bus_messages() {
  return {make_message_handler<Packet, receive_packet>()};
}

void receive_packet(Context& context, Sender from, const Packet& packet) {
  if (context.state.jobs.debug_flags.drop_packets)
    return context.record(Effect::ignore, Trigger::command);
  const bool known = is_known_node(context.state, packet.header.sender);
  if (packet.header.sender == context.me()) {
    context.record(Effect::ignore, Trigger::myself);
    return;
  }
  const IncomingPacket in{.context = context,
                          .packet = packet,
                          .from = from.actor,
                          .sender = known ? packet.header.sender : kNoNode,
                          .is_reply = is_reply_packet(context, packet, from.stream)};
  context.sender = in.sender;
  if (known) {
    if (context.settings.failure_detection) {
      context.effects.rearm(make_step(StepKind::suspect, in.sender, 0));
      context.effects.rearm(make_step(StepKind::suspect, in.sender, 1));
    }
    if (packet.header.first_after_start) {
      update_peer_state(context, in.sender, [](PeerState& memory) { memory.no_link = true; });
    }
    apply_header(in);
    if (context.uses_handover()) handover::receive_gossip(context, in.sender, *packet.handover);
  }
  is_heartbeat(packet.header.type) ? apply_heartbeat(in) : apply_other(in);
}

}  // namespace slotlab::node
