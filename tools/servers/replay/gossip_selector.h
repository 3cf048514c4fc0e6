// A server gossips about a random choice of nodes, which may differ from that of the model. For
// example, A's PONG tells B about C, but the model's B must not learn of C yet. The replay then
// requests more heartbeats from A (samples) until one omits C, and copies its gossip into the PONG.
// An activation is one call of a model node's handler, with its input and its outputs.
#pragma once

#include "tools/servers/replay/bus_links.h"

namespace slotlab::replay {

class GossipSelector {
 public:
  GossipSelector(const ModelExecutor& model, ServerGroup& servers, BusLinks& links)
      : model_(model), servers_(servers), links_(links) {}

  // Notes which nodes the receiver of each packet will not know when the packet arrives. Before the
  // replay, run the model alone, and call this for each activation.
  void look_ahead(const Activation& activation);
  // Returns the server's heartbeat `sent` with gossip that affects the receiver as that of `wanted`
  // does, or as nearly as possible. `wanted` is the model's packet, activation.outputs[output].
  BusPacket select(const Activation& activation, std::size_t output, const BusPacket& wanted,
                   BusPacket sent);

  // A PING can carry the extension "forget C". The receiver replies before it forgets C, so its
  // PONG may still name C, but no later sample does. Call the first function before a server gets a
  // PING, and the second after select() has handled the reply.
  void save_gossip_for_reply(const Activation& activation);
  void discard_saved_gossip() { saved_samples_.clear(); }

 private:
  // The number of the activation that sends a packet, and its index among the outputs. Unlike a
  // MessageKey, which holds a pointer, it is the same in the look-ahead and in the replay.
  using PacketId = std::pair<std::size_t, std::size_t>;
  using Mentions = std::map<std::string, bool>;  // by node ID: gossip must name (true) or omit it

  Mentions list_required_mentions(ActorId from, ActorId to, const BusPacket& wanted,
                                  const protocol::NodeSet& new_nodes);
  BusPacket take_sample(ActorId from, ActorId to, const BusPacket& wanted, int attempt);

  const ModelExecutor& model_;
  ServerGroup& servers_;
  BusLinks& links_;
  std::map<MessageKey, PacketId> packet_ids_;  // of the look-ahead
  // For each packet that will be delivered, the nodes that its gossip could add to the receiver.
  std::map<PacketId, protocol::NodeSet> new_nodes_;
  // By sender and receiver: the IDs that the model has ever gossiped as PFAIL or FAIL.
  std::map<std::pair<ActorId, ActorId>, std::set<std::string>> reported_as_failing_;
  std::vector<BusPacket> saved_samples_;
};

}  // namespace slotlab::replay
