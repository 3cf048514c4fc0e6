#include "tools/servers/replay/gossip_selector.h"

namespace slotlab::replay {

constexpr int kMaxSamples = 200;  // for one packet
constexpr int kSavedSamples = 50;

void GossipSelector::look_ahead(const Activation& activation) {
  for (std::size_t i = 0; i < activation.outputs.size(); ++i) {
    const sim::Output& output = activation.outputs[i];
    packet_ids_[{output.message, output.to}] = {activation.number, i};
  }
  if (activation.received_packet() == nullptr) return;
  const protocol::Directory& directory = model_.settings().directory;  // all nodes of the scenario
  const PacketId received = packet_ids_.at({activation.message, activation.node});
  protocol::NodeSet& new_nodes = new_nodes_[received];  // Even an empty set marks it as delivered.
  for (const protocol::Identity& identity : directory.identities) {
    const protocol::NodeId id = directory.by_id(identity.id);
    const bool is_blacklisted = activation.before.memory.blacklist.contains(id);
    if (!has_completed_handshake(activation.before, id) && !is_blacklisted) new_nodes.insert(id);
  }
}

BusPacket GossipSelector::select(const Activation& activation, std::size_t output,
                                 const BusPacket& wanted, BusPacket sent) {
  const PacketId packet{activation.number, output};
  if (!new_nodes_.contains(packet)) return sent;  // It is never delivered, so any gossip will do.
  const ActorId from = activation.node, to = activation.outputs[output].to;
  for (const auto& [id, is_failing] : wanted.gossip) {
    if (is_failing) reported_as_failing_[{from, to}].insert(id);
  }

  const Mentions required = list_required_mentions(from, to, wanted, new_nodes_.at(packet));
  const auto count_errors = [&](const BusPacket& heartbeat) {
    return std::ranges::count_if(required, [&](const auto& mention) {
      const auto& [id, must_be_named] = mention;
      return heartbeat.gossip.contains(id) != must_be_named;
    });
  };
  const auto use_if_better = [&](const BusPacket& sample) {
    if (count_errors(sample) < count_errors(sent)) sent = replace_gossip(std::move(sent), sample);
  };
  std::ranges::for_each(saved_samples_, use_if_better);
  for (int attempt = 0; count_errors(sent) > 0 && attempt < kMaxSamples; ++attempt)
    use_if_better(take_sample(from, to, wanted, attempt));
  return sent;
}

// Gossip about a node matters in two cases: the node is new, so the receiver would add it, or the
// sender has reported it as failing, so the receiver would renew or withdraw that report.
GossipSelector::Mentions GossipSelector::list_required_mentions(
    ActorId from, ActorId to, const BusPacket& wanted, const protocol::NodeSet& new_nodes) {
  const protocol::Directory& directory = model_.settings().directory;
  // With this setting, each heartbeat of the model updates all of its sender's failure reports. A
  // server updates only those about the nodes in the gossip, so that must name every reported node.
  const bool updates_all_reports = model_.settings().heartbeats == node::Heartbeats::merged;
  Mentions required;
  for (const protocol::Identity& identity : directory.identities) {
    if (identity.actor == from || identity.actor == to) continue;
    if (new_nodes.contains(directory.by_id(identity.id))) {
      required[identity.id] = wanted.gossip.contains(identity.id);
    } else if (reported_as_failing_[{from, to}].contains(identity.id)) {
      required[identity.id] = updates_all_reports || wanted.gossip.contains(identity.id);
    }
  }
  return required;
}

// Makes the server `from` produce one more heartbeat. The first half of the attempts prefer to ping
// it and take its PONG, which disturbs nothing. If none of those had the required gossip, the
// second half reset its link to `to`, and take the PING that it sends when it has reconnected.
BusPacket GossipSelector::take_sample(ActorId from, ActorId to, const BusPacket& wanted,
                                      int attempt) {
  if (attempt >= kMaxSamples / 2 && servers_.is_open(links_.at(from, to).outbound))
    return links_.request_ping(from, to, wanted);
  // Only the gossip of a sample is used, so it need not have the extensions of `wanted`.
  return links_.request_heartbeat(from, to, {.type = wanted.type, .has_extensions = false});
}

void GossipSelector::save_gossip_for_reply(const Activation& activation) {
  const bool forgets_node = activation.after.memory.blacklist != activation.before.memory.blacklist;
  const BusPacket any_pong{.type = protocol::PacketType::pong};
  while (forgets_node && saved_samples_.size() < kSavedSamples)
    saved_samples_.push_back(links_.request_heartbeat(activation.node, activation.from, any_pong));
}

}  // namespace slotlab::replay
