#include "tools/servers/replay/bus_links.h"

#include <stdexcept>

namespace slotlab::replay {

std::vector<BusPacket> BusLinks::read_packets(Socket& socket, Peer& peer) try {
  std::vector<BusPacket> packets;
  for (BusPacket& packet : take_bus_packets(servers_.peek_input(socket))) {
    if (packet.type) capabilities_ = packet.capabilities;
    packet.is_reply = &socket != &peer.outbound;
    packet.fields.master = servers_.to_model_ids(packet.fields.master);
    packet.fields.subject = servers_.to_model_ids(packet.fields.subject);
    for (const auto& [id, failing] : std::exchange(packet.gossip, {})) {
      packet.gossip[servers_.to_model_ids(id)] = failing;
    }
    (packet.type ? packets : peer.unmodelled).push_back(std::move(packet));
  }
  return packets;
} catch (const std::out_of_range&) {
  throw Divergence{socket.node, other_field("bus", "bus packet"), "well-formed", "malformed"};
}

void BusLinks::store_packets(Socket& socket, Peer& peer) {
  for (BusPacket& packet : read_packets(socket, peer)) {
    if (packet.type == protocol::PacketType::meet) peer.last_meet = packet;
    peer.packets.push_back(std::move(packet));
  }
}

// Accepts the new outbound links of all servers, which arrive in one queue.
void BusLinks::accept_links() {
  for (InterceptedConnection& connection : servers_.accept(PortKind::bus)) {
    Peer& peer = at(connection.socket.node, connection.destination);
    store_packets(peer.outbound, peer);  // the last ones of the previous link
    // A second link to one address belongs to a redundant handshake, which the model omits.
    // It is left open and unread, since the server would replace a closed one.
    if (servers_.is_open(peer.outbound)) continue;
    servers_.close(peer.outbound);  // frees our end, as the server has closed its own
    peer.outbound = std::move(connection.socket);
  }
}

void BusLinks::poll(ActorId node) {
  accept_links();
  for (const ActorId other : model_.nodes()) {
    Peer& peer = at(node, other);
    store_packets(peer.outbound, peer);
    for (auto& [id, socket] : peer.inbound) store_packets(socket, peer);
  }
}

void BusLinks::send_inbound(ActorId node, protocol::NodeId sender, const std::string& bytes) {
  Socket& socket = at(node, model_.actor_of(sender)).inbound[sender];
  if (!servers_.is_open(socket)) {
    servers_.close(socket);  // frees our end, if the server has closed its own
    socket = servers_.connect(node, PortKind::bus);
  }
  servers_.send(socket, bytes);
}

void BusLinks::open_links(ActorId node, const node::NodeState& state) {
  poll(node);
  for (const auto& [id, record] : state.config.nodes) {
    const ActorId peer = model_.actor_of(id);
    if (peer == node || record.no_addr || servers_.is_open(at(node, peer).outbound)) continue;
    servers_.tick(node);  // in which the server connects
    poll(node);
  }
}

void BusLinks::close_outbound(ActorId node, ActorId peer) {
  poll(node);
  servers_.close(at(node, peer).outbound);
}

void BusLinks::reconnect(ActorId node, ActorId peer) {
  close_outbound(node, peer);
  servers_.tick(node);
  poll(node);
}

// A server answers a PING from an unknown node (a probe) with a PONG, and otherwise ignores it.
// That is the preferred way, because it resets no link.
BusPacket BusLinks::request_heartbeat(ActorId from, ActorId to, const BusPacket& wanted) {
  // A model with merged heartbeats sends the type `heartbeat` instead of periodic PINGs and PONGs.
  // A server's PONG can stand for that type, and for the MEETs that such a model repeats.
  using enum protocol::PacketType;
  const bool is_merged = model_.settings().heartbeats == node::Heartbeats::merged;
  const bool can_use_pong =
      wanted.type == pong || (is_merged && (wanted.type == heartbeat || wanted.type == meet));
  if (!can_use_pong) return request_ping(from, to, wanted);
  Socket& probe = probes_[from];
  if (!servers_.is_open(probe)) probe = servers_.connect(from, PortKind::bus);
  servers_.send(probe, make_probe_packet());
  const std::vector<BusPacket> replies = read_packets(probe, at(from, to));
  if (replies.empty()) throw make_packet_divergence(model_, from, to, &wanted, nullptr);
  // Some versions omit the extensions in a reply to an unknown node.
  const bool lacks_extensions = wanted.has_extensions && !replies.back().has_extensions;
  return lacks_extensions ? request_ping(from, to, wanted) : replies.back();
}

BusPacket BusLinks::request_ping(ActorId from, ActorId to, const BusPacket& wanted) {
  send_keepalives(from, model_.state(from));  // without an inbound link, Valkey reconnects slowly
  reconnect(from, to);  // appends the PING to the packets that the caller has not yet removed
  const std::vector<BusPacket>& packets = at(from, to).packets;
  if (packets.empty()) throw make_packet_divergence(model_, from, to, &wanted, nullptr);
  return packets.back();
}

void BusLinks::expect_meet(ActorId from, ActorId to) {
  std::optional<BusPacket>& meet = at(from, to).last_meet;
  meet.reset();
  poll(from);
  if (!meet)
    servers_.report({from, {FieldKind::packet, "packet to", model_.name(to)}, "MEET", "none"});
}

void BusLinks::send_keepalives(ActorId node, const node::NodeState& state,
                               protocol::NodeId except) {
  for (const auto& [id, record] : state.config.nodes) {
    if (id == state.config.me || id == except || record.handshake) continue;
    send_inbound(node, id, make_keepalive_packet(servers_.id_of(id), capabilities_));
  }
}

void BusLinks::send_keepalive_on_outbound(ActorId node, protocol::NodeId peer) {
  servers_.send(at(node, model_.actor_of(peer)).outbound,
                make_keepalive_packet(servers_.id_of(peer), capabilities_));
}

void BusLinks::send_replica_epochs(ActorId node) {
  const node::DurableState& config = model_.state(node).config;
  for (const auto& [id, record] : config.nodes) {
    if (id == config.me || !record.replica) continue;
    send_inbound(node, id,
                 make_keepalive_packet(servers_.id_of(id), capabilities_, record.config_epoch));
  }
}

void BusLinks::end_redundant_handshakes(const Activation& activation) {
  for (const auto& [id, record] : activation.before.config.nodes) {
    const ActorId peer = model_.actor_of(id);
    const bool is_known = has_completed_handshake(activation.after, id);
    const bool is_ended_by_gossip = record.handshake && is_known && peer != activation.from;
    if (!is_ended_by_gossip) continue;
    servers_.send(
        at(activation.node, peer).outbound,
        make_handshake_reply(servers_.id_of(id), servers_.port_number(peer, PortKind::client),
                             servers_.port_number(peer, PortKind::bus), capabilities_));
  }
}

Divergence make_packet_divergence(const ModelExecutor& model, ActorId from, ActorId to,
                                  const BusPacket* wanted, const BusPacket* sent) {
  const protocol::Directory& nodes = model.settings().directory;
  Divergence result{from, {FieldKind::packet, "packet to", model.name(to)}, "none", "none"};
  if (sent != nullptr) result.server = format_bus_packet(*sent, nodes);
  if (wanted == nullptr) return result;
  BusPacket shown = *wanted;  // a merged heartbeat is shown with the type that the server uses
  if (shown.type == protocol::PacketType::heartbeat)
    shown.type = sent ? sent->type : protocol::PacketType::pong;
  result.model = format_bus_packet(shown, nodes);
  return result;
}

}  // namespace slotlab::replay
