// Example: the model's A sends a PONG to B. collect() gets a PONG from the server A (`sent`),
// checks it against the model's (`wanted`), and stores it until deliver() writes it to B.
// A probe is a PING from an unknown node. Its only effect is that the server replies with a PONG.
// A sample is an extra heartbeat that is requested only for its random choice of gossip.
#include "tools/analysis/replay/bus_proxy.h"

#include <stdexcept>

#include "models/node/heartbeat.h"

namespace slotlab::replay {
namespace {

using protocol::PacketType;

constexpr int kMaxSamples = 200;  // for one packet

// A merged heartbeat matches a PONG, or the PING with which a paused master replies to MFSTART.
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
  // The replay may put off scheduling an election, and its PONGs, until the model requests votes.
  if (activation.is_step(StepKind::election_scheduled))
    return !activation.after.memory.election.sent;
  // After these timeouts the model sends a heartbeat at once, which stands for a later one.
  const bool is_timeout = activation.is_step(StepKind::manual_failover_timeout) ||
                          activation.is_step(StepKind::membership_timeout);
  return is_timeout || activation.is_step(StepKind::heartbeat) ||
         activation.is_step(StepKind::ping);
}

}  // namespace

void BusProxy::anticipate(const Activation& activation) {
  for (std::size_t i = 0; i < activation.outputs.size(); ++i) {
    const sim::Output& output = activation.outputs[i];
    anticipated_[{output.message, output.to}] = {activation.number, i};
  }
  if (activation.packet() == nullptr) return;
  protocol::NodeSet& learnable = learnable_[anticipated_.at({activation.message, activation.node})];
  const protocol::Directory& directory = model_.settings().directory;
  const node::NodeState& state = activation.before;
  for (const protocol::Identity& identity : directory.identities) {
    const protocol::NodeId id = directory.by_id(identity.id);
    const auto record = state.config.nodes.find(id);
    const bool is_known = record != state.config.nodes.end() && !record->second.handshake;
    if (!is_known && !state.memory.blacklist.contains(id)) learnable.insert(id);
  }
}

// The reply to a PING can gossip about a node that the same PING makes the server forget. No later
// sample would name that node, so deliver() takes some first, and the next collect() uses them.
void BusProxy::sample_gossip_before_forget(const Activation& activation) {
  if (activation.after.memory.blacklist == activation.before.memory.blacklist) return;
  const BusPacket any_pong{.type = PacketType::pong};
  while (samples_before_forget_.size() < kMaxSamples / 4) {
    samples_before_forget_.push_back(request_heartbeat(activation.node, activation.from, any_pong));
  }
}

std::size_t BusProxy::collect(const Activation& activation) {
  poll(activation.node);
  std::size_t count = 0;
  for (std::size_t i = 0; i < activation.outputs.size(); ++i) {
    const sim::Output& output = activation.outputs[i];
    const auto* packet = message_as<protocol::Packet>(output.message);
    if (packet == nullptr || output.to == activation.node) continue;
    servers_.catch_and_report([&] {
      const BusPacket wanted = to_bus_packet(*packet, model_.settings());
      const BusPacket sent = pair_packet(activation, i, wanted);
      in_flight_[{output.message, output.to}] = sent;
      if (sent.fields == wanted.fields) return;
      throw make_divergence(activation.node, output.to, &wanted, &sent);
    });
    ++count;
  }
  samples_before_forget_.clear();
  report_surplus_packets(activation);
  drop_unpaired(activation.node);
  return count;
}

// Unpaired packets are a divergence, except heartbeats and packets to a peer that has no link in
// the model. The proxy opens a link at once, but the model only with its next heartbeat.
void BusProxy::report_surplus_packets(const Activation& activation) {
  std::set<ActorId> unlinked;
  for (const auto& [id, record] : activation.after.config.nodes) {
    if (!node::has_link(activation.after, id)) unlinked.insert(model_.actor_of(id));
  }
  for (const ActorId peer : model_.nodes()) {
    for (const BusPacket& sent : links_[{activation.node, peer}].unpaired) {
      if (!is_heartbeat(sent.type) && !unlinked.contains(peer))
        servers_.report(make_divergence(activation.node, peer, nullptr, &sent));
    }
  }
}

// Returns the server's packet for activation.outputs[output].
BusPacket BusProxy::pair_packet(const Activation& activation, std::size_t output,
                                const BusPacket& wanted) {
  const ActorId from = activation.node, to = activation.outputs[output].to;
  const bool can_request = !is_blocked(activation.after);  // a server in MIGRATE does not reply
  if (!is_heartbeat(wanted.type) || !can_request) return take_sent(from, to, wanted);
  BusPacket sent = is_sent_by_timer(activation, to, model_) ? request_heartbeat(from, to, wanted)
                                                            : take_sent(from, to, wanted);
  const auto learnable = learnable_.find({activation.number, output});
  if (learnable == learnable_.end()) return sent;  // never delivered, so any gossip will do
  for (const auto& [id, is_failing] : wanted.gossip) {
    if (is_failing) links_[{from, to}].reported.insert(id);
  }
  const Mentions required = list_required_mentions(from, to, wanted, learnable->second);
  return improve_gossip(from, to, wanted, std::move(sent), required);
}

// Gossip about a node matters in two cases: the node is `learnable`, so the receiver would add it,
// or the sender has reported it as failing, so the receiver would renew or withdraw that report.
BusProxy::Mentions BusProxy::list_required_mentions(ActorId from, ActorId to,
                                                    const BusPacket& wanted,
                                                    const protocol::NodeSet& learnable) {
  const protocol::Directory& directory = model_.settings().directory;
  const bool is_merged = model_.settings().heartbeats == node::Heartbeats::merged;
  Mentions required;
  for (const protocol::Identity& identity : directory.identities) {
    if (identity.actor == from || identity.actor == to) continue;
    if (learnable.contains(directory.by_id(identity.id))) {
      required[identity.id] = wanted.gossip.contains(identity.id);
    } else if (links_[{from, to}].reported.contains(identity.id)) {
      // A merged heartbeat updates every report, which a server's does only by naming the node.
      required[identity.id] = is_merged || wanted.gossip.contains(identity.id);
    }
  }
  return required;
}

// Returns `sent` with the gossip of the sample that comes closest to `required`.
BusPacket BusProxy::improve_gossip(ActorId from, ActorId to, const BusPacket& wanted,
                                   BusPacket sent, const Mentions& required) {
  const auto count_errors = [&](const BusPacket& packet) {
    return std::ranges::count_if(required, [&](const auto& mention) {
      return packet.gossip.contains(mention.first) != mention.second;
    });
  };
  const auto consider = [&](const BusPacket& sample) {
    if (count_errors(sample) < count_errors(sent)) sent = replace_gossip(std::move(sent), sample);
  };
  std::ranges::for_each(samples_before_forget_, consider);
  for (int samples = 0; count_errors(sent) > 0 && samples < kMaxSamples; ++samples) {
    // Replies to probes may never mention some node, because of the order of the server's hash
    // table. The second half of the attempts therefore uses PINGs on the real link.
    const bool uses_link =
        samples >= kMaxSamples / 2 && servers_.is_open(links_[{from, to}].outbound);
    // Only the gossip of a sample is used, so it needs no extensions, and no link to the receiver.
    consider(uses_link ? request_ping(from, to, wanted)
                       : request_heartbeat(from, to, {.type = wanted.type}));
  }
  return sent;
}

// Takes the packet that equals `wanted`, or else the latest one of its type.
BusPacket BusProxy::take_sent(ActorId from, ActorId to, const BusPacket& wanted) {
  std::vector<BusPacket>& unpaired = links_[{from, to}].unpaired;
  auto best = unpaired.end();
  for (auto sent = unpaired.begin(); sent != unpaired.end(); ++sent) {
    if (!has_wanted_type(*sent, wanted)) continue;
    best = sent;
    if (sent->fields == wanted.fields) break;
  }
  if (best == unpaired.end()) throw make_divergence(from, to, &wanted, nullptr);
  BusPacket packet = std::move(*best);
  unpaired.erase(best);
  return packet;
}

// Makes the server send a heartbeat now: a PONG by a probe where that will do, and else a PING.
// With merged heartbeats, a PONG also does for a MEET, since deliver() substitutes the real one.
BusPacket BusProxy::request_heartbeat(ActorId from, ActorId to, const BusPacket& wanted) {
  const bool is_merged = model_.settings().heartbeats == node::Heartbeats::merged;
  const bool accepts_pong =
      is_merged ? wanted.type != PacketType::ping : wanted.type == PacketType::pong;
  if (accepts_pong) {
    Socket& probe = probes_[from];
    if (!servers_.is_open(probe)) probe = servers_.connect(from, Port::bus);
    servers_.send(probe, make_probe_packet());
    const std::vector<BusPacket> replies = read_packets(probe);
    if (replies.empty()) throw make_divergence(from, to, &wanted, nullptr);
    // Some versions omit the extensions in a reply to an unknown node.
    if (replies.back().has_extensions || !wanted.has_extensions) return replies.back();
  }
  return request_ping(from, to, wanted);
}

BusPacket BusProxy::request_ping(ActorId from, ActorId to, const BusPacket& wanted) {
  send_keepalives(from, model_.state(from));  // without an inbound link, Valkey reconnects slowly
  reconnect(from, to);
  const std::vector<BusPacket>& unpaired = links_[{from, to}].unpaired;
  if (unpaired.empty()) throw make_divergence(from, to, &wanted, nullptr);
  return unpaired.back();
}

Divergence BusProxy::make_divergence(ActorId from, ActorId to, const BusPacket* wanted,
                                     const BusPacket* sent) const {
  const protocol::Directory& nodes = model_.settings().directory;
  Divergence result{from, {FieldKind::packet, "packet to " + model_.name(to)}, "none", "none"};
  if (sent != nullptr) result.server = format_bus_packet(*sent, nodes);
  if (wanted == nullptr) return result;
  BusPacket shown = *wanted;  // a merged heartbeat is shown with the type that the server uses
  if (shown.type == PacketType::heartbeat) shown.type = sent ? sent->type : PacketType::pong;
  result.model = format_bus_packet(shown, nodes);
  return result;
}

void BusProxy::deliver(const Activation& activation, const protocol::Packet& packet) {
  // collect() has reported it if the server did not send the packet.
  if (!in_flight_.contains({activation.message, activation.node})) return;
  const protocol::NodeId sender = packet.header.sender;
  if (packet.header.type == PacketType::ping) sample_gossip_before_forget(activation);

  // The model repeats MEET during a handshake, but a server sends it once. A receiver that does not
  // know the sender yet gets that one MEET; any other receiver gets the paired heartbeat.
  const std::optional<BusPacket>& meet = links_[{activation.from, activation.node}].last_meet;
  const bool knows_sender = activation.before.config.nodes.contains(sender);
  const BusPacket& sent = in_flight_.at({activation.message, activation.node});
  if (packet.header.type == PacketType::meet && !knows_sender && meet) {
    return send_inbound(activation.node, sender, replace_gossip(*meet, sent).bytes);
  }

  const BusPacket adapted = adapt_to_model(sent, packet.header, knows_sender);
  // Only a PONG on the receiver's own link completes a handshake or clears a failure flag.
  const bool has_one_link = model_.settings().streams == 1;  // the model merges a pair's two links
  const bool is_on_own_link = has_one_link || activation.stream == protocol::kReplies;
  const bool is_reply = adapted.type == PacketType::pong && is_on_own_link;
  const Socket& outbound = links_[{activation.node, activation.from}].outbound;
  if (is_reply && servers_.is_open(outbound)) return servers_.send(outbound, adapted.bytes);
  send_inbound(activation.node, sender, adapted.bytes);
}

std::vector<BusPacket> BusProxy::read_packets(Socket& socket) {
  std::vector<BusPacket> packets;
  try {
    packets = take_bus_packets(servers_.receive(socket));
  } catch (const std::out_of_range&) {
    throw Divergence{socket.node, other_field("bus packet"), "well-formed", "malformed"};
  }
  for (BusPacket& packet : packets) {
    capabilities_ = packet.capabilities;
    packet.fields.master = servers_.to_model_ids(packet.fields.master);
    packet.fields.subject = servers_.to_model_ids(packet.fields.subject);
    for (const auto& [id, failing] : std::exchange(packet.gossip, {})) {
      packet.gossip[servers_.to_model_ids(id)] = failing;
    }
  }
  return packets;
}

void BusProxy::poll(ActorId node) {
  const auto read = [&](Link& link, Socket& socket) {
    for (BusPacket& packet : read_packets(socket)) {
      if (packet.type == PacketType::meet) link.last_meet = packet;
      link.unpaired.push_back(std::move(packet));
    }
  };
  for (InterceptedConnection& connection : servers_.accept(Port::bus)) {
    Link& link = links_[{connection.socket.node, connection.destination}];
    read(link, link.outbound);  // the last packets of the previous connection
    // A second link to one address belongs to a redundant handshake, which the model omits.
    if (servers_.is_open(link.outbound)) continue;
    servers_.close(link.outbound);  // frees our end, as the server has closed its own
    link.outbound = std::move(connection.socket);
  }
  for (const ActorId peer : model_.nodes()) {
    Link& link = links_[{node, peer}];
    read(link, link.outbound);
    for (auto& [identity, socket] : link.inbound) read(link, socket);
  }
}

void BusProxy::open_links(ActorId node, const node::NodeState& state) {
  poll(node);
  for (const auto& [id, record] : state.config.nodes) {
    const ActorId peer = model_.actor_of(id);
    if (peer == node || record.no_addr || servers_.is_open(links_[{node, peer}].outbound)) continue;
    servers_.tick(node);  // in which the server connects
    poll(node);
  }
}

void BusProxy::end_redundant_handshakes(const Activation& activation) {
  for (const auto& [id, record] : activation.before.config.nodes) {
    const ActorId peer = model_.actor_of(id);
    const auto after = activation.after.config.nodes.find(id);
    const bool is_known = after != activation.after.config.nodes.end() && !after->second.handshake;
    const bool is_ended_by_gossip = record.handshake && is_known && peer != activation.from;
    if (!is_ended_by_gossip) continue;
    servers_.send(links_[{activation.node, peer}].outbound,
                  make_handshake_reply(servers_.id_of(id), servers_.port_number(peer, Port::client),
                                       servers_.port_number(peer, Port::bus), capabilities_));
  }
}

void BusProxy::close_outbound(ActorId node, ActorId peer) {
  poll(node);
  servers_.close(links_[{node, peer}].outbound);
}

void BusProxy::reconnect(ActorId node, ActorId peer) {
  close_outbound(node, peer);
  servers_.tick(node);
  poll(node);
}

void BusProxy::close_inbound(ActorId node, protocol::NodeId peer) {
  servers_.close(links_[{node, model_.actor_of(peer)}].inbound[peer]);
}

void BusProxy::send_keepalive_on_outbound(ActorId node, protocol::NodeId peer) {
  servers_.send(links_[{node, model_.actor_of(peer)}].outbound,
                make_keepalive_packet(servers_.id_of(peer), capabilities_));
}

void BusProxy::expect_meet(ActorId from, ActorId to) {
  std::optional<BusPacket>& meet = links_[{from, to}].last_meet;
  meet.reset();
  poll(from);
  if (!meet)
    servers_.report({from, {FieldKind::packet, "packet to " + model_.name(to)}, "MEET", "none"});
}

void BusProxy::send_inbound(ActorId node, protocol::NodeId sender, const std::string& bytes) {
  Socket& socket = links_[{node, model_.actor_of(sender)}].inbound[sender];
  if (!servers_.is_open(socket)) {
    servers_.close(socket);  // frees our end, if the server has closed its own
    socket = servers_.connect(node, Port::bus);
  }
  servers_.send(socket, bytes);
}

void BusProxy::send_keepalives(ActorId node, const node::NodeState& state,
                               protocol::NodeId except) {
  for (const auto& [id, record] : state.config.nodes) {
    if (id == state.config.me || id == except || record.handshake) continue;
    send_inbound(node, id, make_keepalive_packet(servers_.id_of(id), capabilities_));
  }
}

void BusProxy::set_initial_epochs(ActorId node) {
  const node::DurableState& config = model_.state(node).config;
  for (const auto& [id, record] : config.nodes) {
    if (id == config.me || !record.replica) continue;
    send_inbound(node, id,
                 make_keepalive_packet(servers_.id_of(id), capabilities_, record.config_epoch));
  }
}

void BusProxy::drop_unpaired(ActorId node) {
  for (const ActorId peer : model_.nodes()) {
    for (const BusPacket& sent : std::exchange(links_[{node, peer}].unpaired, {})) {
      if (sent.type == PacketType::ping || sent.type == PacketType::meet) continue;
      dropped_[{node, peer}].insert(format_bus_packet(sent, model_.settings().directory));
    }
  }
}

}  // namespace slotlab::replay
