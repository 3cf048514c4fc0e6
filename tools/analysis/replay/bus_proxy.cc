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

// Whether a server would send the activation's heartbeat to `peer` only when a timer fires. The
// replay has to request such a heartbeat. The server must send all other packets unprompted.
bool is_sent_by_timer(const Activation& activation, ActorId peer, const ModelRun& model) {
  using node::StepKind;
  // The first heartbeat on a link follows the tick in which the server connects.
  if (activation.kind == Activation::Kind::restart) return true;
  for (const auto& [id, record] : activation.after.config.nodes) {
    const bool is_connecting = record.handshake || !activation.before.config.nodes.contains(id);
    if (is_connecting && model.actor_of(id) == peer) return true;
  }
  // A replica sends PONGs when it schedules an election. Unless the model also requests the votes
  // in this step, the replay may not have let the server schedule its election yet.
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
  gossip_.discard_early_samples();  // those that deliver() has taken for this activation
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

// Returns the server's packet for activation.outputs[output].
BusPacket BusProxy::obtain_server_packet(const Activation& activation, std::size_t output,
                                         const BusPacket& wanted) {
  const ActorId from = activation.node, to = activation.outputs[output].to;
  // A server that is blocked in MIGRATE would not answer a request for another heartbeat.
  if (!node::is_heartbeat(wanted.type) || is_blocked(activation.after))
    return take_sent(from, to, wanted);
  if (is_sent_by_timer(activation, to, model_))
    return gossip_.select(activation, output, wanted, links_.request_heartbeat(from, to, wanted));
  return gossip_.select(activation, output, wanted, take_sent(from, to, wanted));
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
  // A PING can make its receiver forget a node that the reply must still gossip about.
  if (packet.header.type == PacketType::ping) gossip_.take_early_samples(activation);

  // The model repeats MEET during a handshake, but a server sends it once. A receiver that does not
  // know the sender yet gets that one MEET; any other receiver gets the paired heartbeat.
  const std::optional<BusPacket>& meet = links_.at(activation.from, activation.node).last_meet;
  const bool knows_sender = activation.before.config.nodes.contains(sender);
  const BusPacket& sent = in_flight_.at({activation.message, activation.node});
  if (packet.header.type == PacketType::meet && !knows_sender && meet) {
    return links_.send_inbound(activation.node, sender, replace_gossip(*meet, sent).bytes);
  }

  const BusPacket adapted = adapt_to_model(sent, packet.header, knows_sender);
  // Only a PONG on the receiver's own link completes a handshake or clears a failure flag.
  const bool has_one_link = model_.settings().streams == 1;  // the model merges a pair's two links
  const bool is_on_own_link = has_one_link || activation.stream == protocol::kReplies;
  const bool is_reply = adapted.type == PacketType::pong && is_on_own_link;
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
