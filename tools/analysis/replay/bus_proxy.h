// Carries cluster bus packets between the servers. When the model's A sends a PONG to B, collect()
// pairs it with a PONG from the server A, and checks that their fields are equal. When the model's
// B receives its PONG, deliver() writes that of the server A to the server B.
// An activation is one call of a model node's handler. A heartbeat is a PING, PONG or MEET.
#pragma once

#include "tools/analysis/replay/gossip_selector.h"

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

  // Drops the packets that the server has sent, but the model has not. collect() ends with this.
  void drop_unpaired(ActorId node);
  // Describes the packets dropped since the last call, by sender and receiver, so that two binaries
  // can be compared. It omits MEETs, and PINGs because a server sends them to random peers.
  DroppedPackets take_dropped() { return std::exchange(dropped_, {}); }

 private:
  // `wanted` is the packet of the model. ERRORS: these throw Divergence if the server sends none.
  BusPacket obtain_server_packet(const Activation& activation, std::size_t output_index,
                                 const BusPacket& wanted);
  BusPacket take_sent(ActorId from, ActorId to, const BusPacket& wanted);
  void report_unpaired(const Activation& activation);
  BusPacket choose_packet(const Activation& activation, const BusPacket& paired);

  const ModelExecutor& model_;
  ServerGroup& servers_;
  BusLinks& links_;
  GossipSelector& gossip_;  // replaces a server's random gossip with some that suits the model
  DroppedPackets dropped_;
  std::map<MessageKey, BusPacket> in_flight_;  // the server's packet for each of the model's
};

}  // namespace slotlab::replay
