// Carries cluster bus packets between the servers. Each packet that a model node sends is paired
// with an equal one from its server. The proxy delivers that one when the model delivers its own.
// The servers' other PINGs and PONGs are dropped; any other unpaired packet is a divergence.
// An activation is one call of a model node's handler (model_run.h). A heartbeat is a PING, PONG or
// MEET. A model with "merged" heartbeats has one packet type that stands for both PING and PONG.
#pragma once

#include "tools/analysis/replay/bus_packet.h"
#include "tools/analysis/replay/server_group.h"

namespace slotlab::replay {

class BusProxy {
 public:
  BusProxy(const ModelRun& model, ServerGroup& servers) : model_(model), servers_(servers) {}

  // Notes for each packet which nodes its receiver does not know yet, because the random gossip of
  // a server would add them. Call it for each activation before the replay starts.
  void anticipate(const Activation& activation);
  // Pairs the packets of an activation that the server has executed, and returns their number.
  // ERRORS: throws Divergence.
  std::size_t collect(const Activation& activation);
  void poll(ActorId node);  // accepts new links, and reads the server's packets as unpaired ones
  void drop_unpaired(ActorId node);
  // Returns a description of the packets that were dropped since the last call, by sender and
  // receiver. It omits MEETs, and PINGs because a server sends them to random peers.
  using DroppedPackets = std::map<std::pair<ActorId, ActorId>, std::set<std::string>>;
  DroppedPackets take_dropped() { return std::exchange(dropped_, {}); }
  // Delivers the counterpart of the packet that the model node receives.
  void deliver(const Activation& activation, const protocol::Packet& packet);

  // If gossip adds a node with which a handshake is in progress, the model merges the two records.
  // A server keeps both until that node replies, so this sends the reply in the node's place.
  void end_redundant_handshakes(const Activation& activation);

  // Lets the server connect to each node in `state` to which it has no link.
  void open_links(ActorId node, const node::NodeState& state);
  // Closes the server's link to `peer` until its next tick.
  void close_outbound(ActorId node, ActorId peer);
  // Resets the server's link to `peer`. It reconnects and sends a PING.
  void reconnect(ActorId node, ActorId peer);
  void close_inbound(ActorId node, protocol::NodeId peer);
  // ERRORS: throws Divergence unless the server has sent MEET since it was last polled.
  void expect_meet(ActorId from, ActorId to);
  // Restarts the server's node timeout for each peer in `state` other than `except`.
  void send_keepalives(ActorId node, const node::NodeState& state,
                       protocol::NodeId except = protocol::kNoNode);
  void send_keepalive_on_outbound(ActorId node, protocol::NodeId peer);  // opens no inbound link
  // Gives the server the initial config epochs of replicas, which nodes.conf does not store.
  void set_initial_epochs(ActorId node);

 private:
  // The traffic between one server and the proxy, which acts as one of the server's peers.
  struct Link {
    Socket outbound;                             // opened by the server
    std::map<protocol::NodeId, Socket> inbound;  // opened by the proxy, per identity of the peer
    std::vector<BusPacket> unpaired;             // sent by the server, oldest first
    std::optional<BusPacket> last_meet;  // kept because the model repeats MEET, unlike a server
    std::set<std::string> reported;      // the nodes that the model has ever gossiped as failing
  };

  void report_surplus_packets(const Activation& activation);
  void sample_gossip_before_forget(const Activation& activation);
  std::vector<BusPacket> read_packets(Socket& socket);
  void send_inbound(ActorId node, protocol::NodeId sender, const std::string& bytes);
  BusPacket pair_packet(const Activation& activation, std::size_t output, const BusPacket& wanted);
  BusPacket take_sent(ActorId from, ActorId to, const BusPacket& wanted);
  BusPacket request_ping(ActorId from, ActorId to, const BusPacket& wanted);
  BusPacket request_heartbeat(ActorId from, ActorId to, const BusPacket& wanted);
  using Mentions = std::map<std::string, bool>;  // by node ID: whether gossip must name or omit it
  Mentions list_required_mentions(ActorId from, ActorId to, const BusPacket& wanted,
                                  const protocol::NodeSet& learnable);
  BusPacket improve_gossip(ActorId from, ActorId to, const BusPacket& wanted, BusPacket sent,
                           const Mentions& required);
  Divergence make_divergence(ActorId from, ActorId to, const BusPacket* wanted,
                             const BusPacket* sent) const;

  const ModelRun& model_;
  ServerGroup& servers_;
  std::map<std::pair<ActorId, ActorId>, Link> links_;  // by server and peer
  std::map<ActorId, Socket> probes_;  // by server: a connection on which to ask it for a PONG
  DroppedPackets dropped_;
  std::map<MessageKey, BusPacket> in_flight_;     // the server's packet for each of the model's
  std::vector<BusPacket> samples_before_forget_;  // see sample_gossip_before_forget()
  // Identifies a packet: the number of the activation that sends it, and its index in the outputs.
  using Origin = std::pair<std::size_t, std::size_t>;
  std::map<MessageKey, Origin> anticipated_;  // lets anticipate() trace a delivery to its sending
  // For each packet that will be delivered, the nodes that its receiver could learn from gossip.
  std::map<Origin, protocol::NodeSet> learnable_;
  std::uint64_t capabilities_ = 0;  // of the binary, as seen in its packets
};

}  // namespace slotlab::replay
