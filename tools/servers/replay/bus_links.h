// The cluster bus connections of the servers. Each of them ends at the replay, which acts as the
// peer. A server opens an outbound link to each peer, and the replay opens the inbound links.
// An ActorId names a process. A NodeId stands for its ID, which changes on CLUSTER RESET HARD.
#pragma once

#include "tools/servers/replay/bus_packet.h"
#include "tools/servers/replay/server_group.h"

namespace slotlab::replay {

class BusLinks {
 public:
  struct Peer {  // as one server sees it
    Socket outbound;
    std::map<protocol::NodeId, Socket> inbound;  // one for each ID that the peer has had
    std::vector<BusPacket> packets;              // sent by the server to the peer, oldest first
    std::vector<BusPacket> unmodelled;           // the same, for the packets without a PacketType
    std::optional<BusPacket> last_meet;          // remains when the caller empties `packets`
  };

  BusLinks(const ModelExecutor& model, ServerGroup& servers) : model_(model), servers_(servers) {}

  Peer& at(ActorId node, ActorId peer) { return peers_[{node, peer}]; }
  void poll(ActorId node);  // appends the server's new packets to the lists of its peers
  void send_inbound(ActorId node, protocol::NodeId sender, const std::string& bytes);

  // Lets the server connect to each node in `state` to which it has no link.
  void open_links(ActorId node, const node::NodeState& state);
  void close_outbound(ActorId node, ActorId peer);  // The server reconnects at its next cron tick.
  // Closes the outbound link and runs that tick. The server sends a PING on the new link.
  void reconnect(ActorId node, ActorId peer);

  // These make the server `from` send a PING or PONG now, in place of the model's packet `wanted`.
  // ERRORS: they throw Divergence if it sends none.
  BusPacket request_heartbeat(ActorId from, ActorId to, const BusPacket& wanted);
  BusPacket request_ping(ActorId from, ActorId to, const BusPacket& wanted);
  // Reports a divergence unless the server has sent MEET since it was last polled.
  void expect_meet(ActorId from, ActorId to);

  // A keepalive is an empty packet in the name of a peer. It restarts the node timeout for it.
  void send_keepalives(ActorId node, const node::NodeState& state,
                       protocol::NodeId except = protocol::kNoNode);
  void send_keepalive_on_outbound(ActorId node, protocol::NodeId peer);
  // Gives the server the initial config epochs of replicas, which nodes.conf does not store.
  void send_replica_epochs(ActorId node);
  // A is in a handshake with C when gossip from B adds C. The model merges the two records of C.
  // A server keeps both until C replies, so this sends that reply. `activation` is A's event.
  void end_redundant_handshakes(const Activation& activation);

 private:
  // Returns the new packets, except the unmodelled ones, which go to `peer`.
  std::vector<BusPacket> read_packets(Socket& socket, Peer& peer);
  void store_packets(Socket& socket, Peer& peer);
  void accept_links();

  const ModelExecutor& model_;
  ServerGroup& servers_;
  std::map<std::pair<ActorId, ActorId>, Peer> peers_;
  std::map<ActorId, Socket> probes_;  // by server: the link on which an unknown node sends PINGs
  std::uint64_t capabilities_ = 0;    // copied from the servers' packets into those of the replay
};

// Describes that the model sends `wanted`, but the server `sent`. Null means no packet.
Divergence make_packet_divergence(const ModelExecutor& model, ActorId from, ActorId to,
                                  const BusPacket* wanted, const BusPacket* sent);

}  // namespace slotlab::replay
