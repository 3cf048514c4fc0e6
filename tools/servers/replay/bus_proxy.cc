#include "tools/servers/replay/bus_proxy.h"

#include "models/node/heartbeat.h"

namespace slotlab::replay {
namespace {

using protocol::PacketType;

// Some models have one packet type for both PING and PONG.
constexpr PacketType kPingOrPong = PacketType::heartbeat;

// kPingOrPong matches a server's PONG, or the PING with which a paused master replies to MFSTART.
bool has_wanted_type(const BusPacket& sent, const BusPacket& wanted) {
  if (wanted.type != kPingOrPong) return sent.type == wanted.type;
  return sent.type == PacketType::pong || (sent.type == PacketType::ping && sent.fields.paused);
}

// Returns true if the model now sends a heartbeat that a server would send only at a later cron
// tick. The replay then requests one from the server. Any other packet must come without a request.
bool must_request_heartbeat(const Activation& activation, ActorId peer,
                            const ModelExecutor& model) {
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
  const bool is_periodic =
      activation.is_step(StepKind::heartbeat) || activation.is_step(StepKind::ping);
  return is_timeout || is_periodic;
}

// Whether the model's packet arrives on the link that its receiver has opened.
bool arrives_on_outbound_link(const Activation& activation) {
  const bool has_one_link_per_peer = activation.settings->streams == 1;
  return has_one_link_per_peer || activation.stream == protocol::kReplies;
}

// On the bus, the model sends only packets and the messages of Pub/Sub.
bool is_published_message(const sim::Output& output, const ModelExecutor& model) {
  return output.kind == sim::Output::Kind::send && model.is_node(output.to) &&
         output.stream == protocol::kOutbound &&
         message_as<protocol::Packet>(output.message) == nullptr;
}

}  // namespace

std::size_t BusProxy::collect(const Activation& activation) {
  links_.poll(activation.node);
  std::size_t count = 0;
  for (std::size_t i = 0; i < activation.outputs.size(); ++i) {
    const sim::Output& output = activation.outputs[i];
    const auto* packet = message_as<protocol::Packet>(output.message);
    if (output.to == activation.node) continue;
    if (is_published_message(output, model_)) pair_publish(activation.node, output.to);
    if (packet == nullptr) continue;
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
  report_unmodelled(activation.node);
  drop_unpaired(activation.node);
  return count;
}

// The packet stays in flight, because a replay ends as inconclusive if the model delivers its own.
void BusProxy::pair_publish(ActorId from, ActorId to) {
  std::vector<BusPacket>& unpaired = links_.at(from, to).unmodelled;
  const auto sent = std::ranges::find_if(unpaired, is_publish);
  if (sent == unpaired.end())
    return servers_.report(
        {from, {FieldKind::packet, "packet to", model_.name(to)}, "PUBLISH", "none"});
  dropped_[{from, to}].insert(format_bus_packet(*sent, model_.settings().directory));
  unpaired.erase(sent);
}

void BusProxy::report_unmodelled(ActorId node) {
  for (const ActorId peer : model_.nodes()) {
    const std::vector<BusPacket>& sent = links_.at(node, peer).unmodelled;
    if (sent.empty()) continue;
    const Field field(FieldKind::unmodelled_packet, "unmodelled packet to", model_.name(peer));
    servers_.report({node, field, "none", format_bus_packet(sent[0], model_.settings().directory)});
  }
}

void BusProxy::collect_unmodelled(ActorId node) {
  links_.poll(node);
  report_unmodelled(node);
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
      if (!node::is_heartbeat(sent.type.value()) && !unlinked.contains(peer))
        servers_.report(make_packet_divergence(model_, activation.node, peer, nullptr, &sent));
    }
  }
}

// Returns the server's counterpart of the model's packet, activation.outputs[output_index].
BusPacket BusProxy::obtain_server_packet(const Activation& activation, std::size_t output_index,
                                         const BusPacket& wanted) {
  const ActorId from = activation.node, to = activation.outputs[output_index].to;
  const bool can_be_prompted = !is_blocked(activation.after);  // not while it is inside MIGRATE
  if (!node::is_heartbeat(wanted.type.value()) || !can_be_prompted)
    return take_sent(from, to, wanted);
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
  const ActorId sender = activation.from, receiver = activation.node;
  const BusPacket* paired = find_or_null(in_flight_, MessageKey{activation.message, receiver});
  if (paired == nullptr) return;  // collect() has reported that the server did not send it.
  // A PING may make the receiver forget a node about which its reply must still gossip.
  if (packet.header.type == PacketType::ping) gossip_.save_gossip_for_reply(activation);

  const BusPacket chosen = choose_packet(activation, *paired);
  // A PONG completes a handshake or clears a failure flag only on the receiver's outbound link.
  const bool is_reply = chosen.type == PacketType::pong && arrives_on_outbound_link(activation);
  send(sender, receiver, packet.header.sender, chosen.bytes, is_reply);
}

void BusProxy::send(ActorId from, ActorId to, protocol::NodeId sender, const std::string& bytes,
                    bool is_reply) {
  const Socket& outbound = links_.at(to, /*peer=*/from).outbound;
  if (is_reply && servers_.is_open(outbound)) return servers_.send(outbound, bytes);
  links_.send_inbound(to, sender, bytes);
}

// Returns the messages on the model's link for the replies of `from`, or for its other packets.
std::vector<sim::MessagePtr> BusProxy::list_in_flight(ActorId from, ActorId to,
                                                      bool is_reply) const {
  const bool has_own_link = is_reply && model_.settings().streams > 1;
  const sim::LinkId link = model_.world().system().link(
      from, to, has_own_link ? protocol::kReplies : protocol::kOutbound);
  if (link == sim::kNoLink) return {};
  const auto messages = model_.world().link(link);
  return {messages.begin(), messages.end()};
}

std::set<ActorId> BusProxy::deliver_unmodelled() {
  const sim::System& system = model_.world().system();
  const sim::Environment& faults = model_.world().environment();
  std::set<ActorId> receivers;
  for (auto& [link, queue] : queued_) {
    const auto [from, to] = link;
    if (!system.is_connected(faults, from, to)) {
      if (!model_.is_alive(from) || !model_.is_alive(to))
        queue.clear();  // lost with the connection
      continue;
    }
    if (!system.is_up(faults, to) || is_blocked(model_.state(to))) continue;
    for (QueuedPacket& each : std::exchange(queue, {})) {
      const auto ahead = list_in_flight(from, to, each.packet.is_reply);
      if (std::ranges::find_first_of(ahead, each.predecessors) != ahead.end()) {
        queue.push_back(std::move(each));
        continue;
      }
      send(from, to, model_.state(from).config.me, each.packet.bytes, each.packet.is_reply);
      receivers.insert(to);
    }
  }
  for (const ActorId node : receivers) {  // Whatever it has sent in return is unpaired.
    links_.poll(node);
    drop_unpaired(node);
  }
  return receivers;
}

// Returns a packet that affects the receiving server as the model's packet affects its node.
BusPacket BusProxy::choose_packet(const Activation& activation, const BusPacket& paired) {
  const protocol::Header& header = activation.received_packet()->header;
  const bool knows_sender = activation.before.config.nodes.contains(header.sender);
  // The model repeats MEET during a handshake, but a server sends it once. A repetition was thus
  // paired with a PING or PONG, which would not introduce the sender, so use the original MEET.
  if (header.type == PacketType::meet && !knows_sender) {
    const auto& original = links_.at(activation.from, /*peer=*/activation.node).last_meet;
    if (original) return replace_gossip(*original, paired);
  }
  return adapt_to_model(paired, header, knows_sender);  // in what collect() does not compare
}

void BusProxy::drop_unpaired(ActorId node) {
  for (const ActorId peer : model_.nodes()) {
    for (const BusPacket& sent : std::exchange(links_.at(node, peer).packets, {})) {
      if (sent.type == PacketType::ping || sent.type == PacketType::meet) continue;
      dropped_[{node, peer}].insert(format_bus_packet(sent, model_.settings().directory));
    }
    for (BusPacket& sent : std::exchange(links_.at(node, peer).unmodelled, {})) {
      dropped_[{node, peer}].insert(format_bus_packet(sent, model_.settings().directory));
      std::vector<sim::MessagePtr> predecessors = list_in_flight(node, peer, sent.is_reply);
      queued_[{node, peer}].push_back({std::move(sent), std::move(predecessors)});
    }
  }
}

}  // namespace slotlab::replay
