// Builds and sends cluster bus packets: the common header, the gossip section and UPDATE. All
// handlers use these functions, so every header reflects the state at the time it is built.
#pragma once

#include "models/node/context.h"
#include "models/protocol/packet.h"

namespace slotlab::node {

bool is_heartbeat(protocol::PacketType type);  // only these packets have gossip
// Returns `type`, which is PING or PONG, or the merged heartbeat that replaces it in this run.
PacketType select_heartbeat(const Context& context, PacketType type);
// Builds a packet from the current state. The gossip section of a PING, PONG or MEET depends on the
// receiver `to`.
// SOURCE: Redis 7.0.15, clusterBuildMessageHdr in src/cluster.c.
protocol::Packet build_packet(const Context& context, protocol::PacketType type,
                              NodeId to = kNoNode);

// True if the outbound link to `to` is up in the local view. After a node restarts, its peers have
// no link to it until their next cron tick (timed driver only; see PeerState::no_link).
bool has_link(const NodeState& state, NodeId to);

// Queues `packet` for `to`. As on the server, it is dropped if there is no link.
void send_packet(Context& context, NodeId to, protocol::Packet packet,
                 std::uint8_t stream = protocol::kOutbound);
// Sends a reply to an actor whose node may be unknown, such as the sender of a MEET.
void send_reply_packet(Context& context, sim::ActorId to, protocol::Packet packet);

// Sends `packet` to every connected peer that has completed its handshake.
void broadcast_packet(Context& context, const protocol::Packet& packet);
// Sends PONG, or a merged heartbeat, to all peers.
// SOURCE: Redis 7.0.15, clusterBroadcastPong(CLUSTER_BROADCAST_ALL).
void broadcast_pong(Context& context);
// Broadcasts PONG, either immediately or at the end of the event, depending on the dialect.
void announce(Context& context);
// Sends PONG to this node's sibling replicas or, on a master, to its replicas.
// SOURCE: Redis 7.0.15, clusterBroadcastPong(CLUSTER_BROADCAST_LOCAL_SLAVES).
void broadcast_pong_to_local_replicas(Context& context);
// Sends `to` an UPDATE with the slots and config epoch of `subject`.
// SOURCE: Redis 7.0.15, clusterSendUpdate.
void send_update(Context& context, NodeId to, NodeId subject);

}  // namespace slotlab::node
