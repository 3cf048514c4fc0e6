// Carries cluster bus packets between the servers. When the model's A sends a PONG to B, collect()
// pairs it with a PONG from the server A, and checks that their fields are equal. When the model's
// B receives its PONG, deliver() writes that of the server A to the server B.
// The model has no event for a packet of another type, so that is a divergence. A replay that
// continues after it delivers the packet as early as the model's links allow.
// An activation is one call of a model node's handler. A heartbeat is a PING, PONG or MEET.
#pragma once

#include "tools/servers/replay/gossip_selector.h"

namespace slotlab::replay {

class BusProxy {
 public:
  using DroppedPackets = std::map<std::pair<ActorId, ActorId>, std::set<std::string>>;

  BusProxy(const ModelExecutor& model, ServerGroup& servers, BusLinks& links,
           GossipSelector& gossip)
      : model_(model), servers_(servers), links_(links), gossip_(gossip) {}

  // Pairs the packets of an activation that the server has executed, and returns their number.
  // Differences go to ServerGroup::report(), which throws unless the replay is to continue.
  std::size_t collect(const Activation& activation);
  void deliver(const Activation& activation, const protocol::Packet& packet);

  // Reports the unmodelled packets that the server has sent since its last activation.
  void collect_unmodelled(ActorId node);
  // Delivers those that no packet of the model precedes on their link. Returns their receivers.
  std::set<ActorId> deliver_unmodelled();

  // Drops the packets that the server has sent, but the model has not. It keeps the unmodelled ones
  // for delivery. collect() ends with this.
  void drop_unpaired(ActorId node);
  // Describes the packets dropped since the last call, by sender and receiver, so that two binaries
  // can be compared. It omits MEETs, and PINGs because a server sends them to random peers.
  DroppedPackets take_dropped() { return std::exchange(dropped_, {}); }

 private:
  // An unmodelled packet in flight. It follows those that the model had sent to the same receiver.
  struct QueuedPacket {
    BusPacket packet;
    std::vector<sim::MessagePtr> predecessors;
  };

  // `wanted` is the packet of the model. ERRORS: these throw Divergence if the server sends none.
  BusPacket obtain_server_packet(const Activation& activation, std::size_t output_index,
                                 const BusPacket& wanted);
  BusPacket take_sent(ActorId from, ActorId to, const BusPacket& wanted);
  void pair_publish(ActorId from, ActorId to);
  void report_unpaired(const Activation& activation);
  void report_unmodelled(ActorId node);
  std::vector<sim::MessagePtr> list_in_flight(ActorId from, ActorId to, bool is_reply) const;
  void send(ActorId from, ActorId to, protocol::NodeId sender, const std::string& bytes,
            bool is_reply);
  BusPacket choose_packet(const Activation& activation, const BusPacket& paired);

  const ModelExecutor& model_;
  ServerGroup& servers_;
  BusLinks& links_;
  GossipSelector& gossip_;  // replaces a server's random gossip with some that suits the model
  DroppedPackets dropped_;
  std::map<std::pair<ActorId, ActorId>, std::vector<QueuedPacket>> queued_;  // by sender, receiver
  std::map<MessageKey, BusPacket> in_flight_;  // the server's packet for each of the model's
};

}  // namespace slotlab::replay
