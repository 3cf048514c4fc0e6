// Failure detection. A node flags an unresponsive peer PFAIL and gossips the flag. When a majority
// of masters agree, it flags the peer FAIL and broadcasts that. This file handles these
// transitions, their reversal and the gossip section of heartbeats.
#pragma once

#include "models/node/context.h"
#include "models/protocol/packet.h"

namespace slotlab::node {

// Flags `node` PFAIL.
// REQUIRES: `node` is a known peer that is neither PFAIL nor FAIL.
// SOURCE: Redis 7.0.15, the node timeout check of clusterCron in src/cluster.c.
void suspect(Context& context, NodeId node);

// Records a failure report from `reporter` and flags `failing` FAIL if the quorum is reached. The
// count includes each reporter with an unexpired report, and this node if it is eligible.
// SOURCE: Redis 7.0.15, clusterNodeAddFailureReport and markNodeAsFailingIfNeeded.
void on_fail_report(Context& context, NodeId failing, NodeId reporter);

// Sends a FAIL packet about `failed` to all peers.
void broadcast_fail(Context& context, NodeId failed);

// Handles a FAIL packet about `failed`. It needs no quorum and is not forwarded.
// SOURCE: Redis 7.0.15, clusterProcessPacket (FAIL).
void on_fail_packet(Context& context, NodeId sender, NodeId failed);

// Handles a reply from `node` on the outbound link. Clears PFAIL. Clears FAIL if the node is a
// replica, owns no slots, or has been flagged for more than twice the node timeout.
// SOURCE: Redis 7.0.15, clusterProcessPacket (PONG) and clearNodeFailureIfNeeded.
void clear_failure_if_needed(Context& context, NodeId node);

// Applies the gossip section of a heartbeat: failure reports, and nodes not known before.
// REQUIRES: `sender` is known.
// SOURCE: Redis 7.0.15, clusterProcessGossipSection.
void process_gossip(Context& context, NodeId sender, const protocol::Packet& packet);

// Returns the time between two PINGs to a peer. A server pings one peer per second, and any that
// has been silent for half the node timeout. The model combines both rules into one timer per peer.
// SOURCE: Redis 7.0.15, clusterCron.
sim::Duration compute_ping_period(const NodeState& state, const NodeSettings& settings);

}  // namespace slotlab::node
