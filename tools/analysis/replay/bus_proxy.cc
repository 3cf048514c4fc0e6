#include "tools/analysis/replay/bus_proxy.h"

#include "models/node/heartbeat.h"

namespace slotlab::replay {
namespace {

using protocol::PacketType;

// Some models merge PING and PONG into one type, `heartbeat`. It matches a server's PONG, or the
// PING with which a paused master replies to MFSTART.
bool has_wanted_type(const BusPacket& sent, const BusPacket& wanted) {
  if (wanted.type != PacketType::heartbeat) return sent.type == wanted.type;
  return sent.type == PacketType::pong || (sent.type == PacketType::ping && sent.fields.paused);
}

// Returns true if the model now sends a heartbeat that a server would send only at a later cron
// tick. The replay then requests one from the server. Any other packet must come without a request.
bool must_request_heartbeat(const Activation& activation, ActorId peer, const ModelRun& model) {
  using node::StepKind;
  // The first heartbeat on a link follows the tick in which the server connects.
  if (activation.kind == Activation::Kind::restart) return true;
  for (const auto& [id, record] : activation.after.config.nodes) {
    const bool is_connecting = record.handshake || !activation.before.config.nodes.contains(id);
    if (is_connecting && model.actor_of(id) == peer) return true;
  }
  // A replica broadcasts PONGs when it schedules an election. Until the model requests the votes,
  // the replay may disable failover on the server, which then neither schedules nor broadcasts.
  if (activation.is_step(StepKind::election_scheduled))
    return !has_requested_votes(activation.after);
  // After these timeouts the model sends a heartbeat at once, which stands for a later one.
  const bool is_timeout = activation.is_step(StepKind::manual_failover_timeout) ||
                          activation.is_step(StepKind::membership_timeout);
  return is_timeout || activation.is_step(StepKind::heartbeat) ||
         activation.is_step(StepKind::ping);
}

}  // namespace

std::size_t BusProxy::collect(const Activation& activation) {
  links_.poll(activation.node);
  std::size_t count = 0;
  for (std::size_t i = 0; i < activation.outputs.size(); ++i) {
    const sim::Output& output = activation.outputs[i];
    const auto* packet = message_as<protocol::Packet>(output.message);
    if (packet == nullptr || output.to == activation.node) continue;
    servers_.catch_and_report([&] {
      const BusPacket wanted = to_bus_packet(*packet, model_.settings());
      const BusPacket sent = obtain_server_packet(activation, i, wanted);
      in_flight_[{output.message, output.to}] = sent;
      if (sent.fields != wanted.fields)
        throw make_packet_divergence(model_, activation.node, output.to, &wanted, &sent);
    });
    ++count;
  }
  gossip_.discard_saved_gossip();  // If the input was a PING, its reply has now been handled.
  report_unpaired(activation);
  drop_unpaired(activation.node);
  return count;
}

// Unpaired packets are a divergence, except heartbeats and packets to a peer that has no link in
// the model. The proxy opens a link at once, but the model only with its next heartbeat.
void BusProxy::report_unpaired(const Activation& activation) {
  std::set<ActorId> unlinked;
  for (const auto& [id, record] : activation.after.config.nodes) {
    if (!node::has_link(activation.after, id)) unlinked.insert(model_.actor_of(id));
  }
  for (const ActorId peer : model_.nodes()) {
    for (const BusPacket& sent : links_.at(activation.node, peer).packets) {
      if (!node::is_heartbeat(sent.type) && !unlinked.contains(peer))
        servers_.report(make_packet_divergence(model_, activation.node, peer, nullptr, &sent));
    }
  }
}

// Returns the server's counterpart of the model's packet, activation.outputs[output_index].
BusPacket BusProxy::obtain_server_packet(const Activation& activation, std::size_t output_index,
                                         const BusPacket& wanted) {
  const ActorId from = activation.node, to = activation.outputs[output_index].to;
  const bool can_be_prompted = !is_blocked(activation.after);  // not while it is inside MIGRATE
  if (!node::is_heartbeat(wanted.type) || !can_be_prompted) return take_sent(from, to, wanted);
  const bool must_request = must_request_heartbeat(activation, to, model_);
  const BusPacket heartbeat =
      must_request ? links_.request_heartbeat(from, to, wanted) : take_sent(from, to, wanted);
  // Gossip is random, so this requests more heartbeats until one has gossip like that of `wanted`.
  return gossip_.select(activation, output_index, wanted, heartbeat);
}

// Takes the packet that equals `wanted`, or else the latest one of its type.
BusPacket BusProxy::take_sent(ActorId from, ActorId to, const BusPacket& wanted) {
  std::vector<BusPacket>& unpaired = links_.at(from, to).packets;
  auto best = unpaired.end();
  for (auto sent = unpaired.begin(); sent != unpaired.end(); ++sent) {
    if (!has_wanted_type(*sent, wanted)) continue;
    best = sent;
    if (sent->fields == wanted.fields) break;
  }
  if (best == unpaired.end()) throw make_packet_divergence(model_, from, to, &wanted, nullptr);
  BusPacket packet = std::move(*best);
  unpaired.erase(best);
  return packet;
}

void BusProxy::deliver(const Activation& activation, const protocol::Packet& packet) {
  // collect() has reported it if the server did not send the packet.
  if (!in_flight_.contains({activation.message, activation.node})) return;
  const protocol::NodeId sender = packet.header.sender;
  // A PING may tell the receiver to forget C, while its reply in the model still gossips about C.
  // Sample the receiver's gossip while it knows C, so that the next collect() can build that reply.
  if (packet.header.type == PacketType::ping) gossip_.save_gossip_for_reply(activation);

  // The model repeats MEET during a handshake. A server sends it once, so a repetition was paired
  // with an ordinary heartbeat, which would not introduce the sender. A receiver that does not know
  // the sender therefore gets the original MEET again, with the gossip of that heartbeat.
  const std::optional<BusPacket>& meet = links_.at(activation.from, activation.node).last_meet;
  const bool knows_sender = activation.before.config.nodes.contains(sender);
  const BusPacket& paired = in_flight_.at({activation.message, activation.node});
  if (packet.header.type == PacketType::meet && !knows_sender && meet)
    return links_.send_inbound(activation.node, sender, replace_gossip(*meet, paired).bytes);

  // This adjusts what collect() does not compare. For example, the model's `heartbeat` from a known
  // sender acts as a PONG, so a PING that was paired with it is turned into a PONG.
  const BusPacket adapted = adapt_to_model(paired, packet.header, knows_sender);

  // Only a PONG on the link that the receiver has opened completes a handshake or clears a failure
  // flag. The model calls that link kReplies, unless it has just one link between two nodes.
  const bool model_has_one_link = model_.settings().streams == 1;
  const bool model_uses_outbound = model_has_one_link || activation.stream == protocol::kReplies;
  const bool is_reply = adapted.type == PacketType::pong && model_uses_outbound;
  const Socket& outbound = links_.at(activation.node, activation.from).outbound;
  if (is_reply && servers_.is_open(outbound)) return servers_.send(outbound, adapted.bytes);
  links_.send_inbound(activation.node, sender, adapted.bytes);
}

void BusProxy::drop_unpaired(ActorId node) {
  for (const ActorId peer : model_.nodes()) {
    for (const BusPacket& sent : std::exchange(links_.at(node, peer).packets, {})) {
      if (sent.type == PacketType::ping || sent.type == PacketType::meet) continue;
      dropped_[{node, peer}].insert(format_bus_packet(sent, model_.settings().directory));
    }
  }
}

}  // namespace slotlab::replay
