// Cluster membership: adding nodes by MEET, handshake or gossip, and removing them by FORGET.
//
// A server assigns a random ID during a handshake and replaces it when the peer replies. The model
// uses the peer's real identity with the handshake flag, and treats the node as unknown wherever a
// server's lookup by ID would fail.
#pragma once

#include "models/node/context.h"
#include "models/protocol/packet.h"

namespace slotlab::node {

// Adds `node` with the handshake flag and sends the first packet. Does nothing if `node` is this
// node, is already known or is in a handshake. `type` is PING, or MEET, which makes the peer start
// a handshake too.
// SOURCE: Redis 7.0.15, clusterStartHandshake in src/cluster.c.
void start_handshake(Context& context, NodeId node, PacketType type);

// Returns the node ID for a handshake with an address, or kNoNode if no node has that address. A
// hard reset changes the ID but not the address, so this is the first of that server's IDs that
// this node does not know, or the last if it knows them all.
NodeId find_identity(const NodeState& state, const NodeSettings& settings, std::string_view ip,
                     std::uint16_t port);

// Sends MEET to a known peer that does not know this node.
void repeat_meet(Context& context, NodeId node);

// Removes a node whose handshake timed out.
// SOURCE: Redis 7.0.15, clusterCron (handshake timeout).
void expire_handshake(Context& context, NodeId node);

// Adds an unknown node from a gossip entry. Before 7.0, starts a handshake instead.
// SOURCE: Redis 7.0.15, clusterProcessGossipSection.
void process_unknown_node_gossip(Context& context, const protocol::GossipEntry& entry);

// Removes `node` and blacklists it, so that gossip cannot add it until the entry expires.
// SOURCE: Redis 7.0.15, clusterCommand (FORGET): clusterBlacklistAddNode and clusterDelNode.
void forget_node(Context& context, NodeId node);

// Applies the list of forgotten nodes that 7.2 and later send with every heartbeat.
// SOURCE: Redis 7.2.6, clusterProcessPingExtensions in src/cluster.c.
void process_forgotten(Context& context, const protocol::Packet& packet);

}  // namespace slotlab::node
