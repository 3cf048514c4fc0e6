// Manual failover: a replica replaces a running master at an operator's request. The master pauses
// writes and sends its replication offset. The replica starts an election when it reaches that
// offset.
#pragma once

#include "models/node/context.h"
#include "models/protocol/packet.h"

namespace slotlab::node {

// Clears the manual failover state. On a master this resumes writes.
// SOURCE: Redis 7.0.15, resetManualFailover in src/cluster.c.
void reset_manual_failover(Context& context);

// Lets the replica's manual failover proceed to its election.
// SOURCE: Valkey 9.1.0, manualFailoverCanStart in src/cluster_legacy.c.
void allow_manual_election(Context& context);

// Master side: pauses writes and immediately sends a PING with the PAUSED flag and the offset.
// SOURCE: Redis 7.0.15, clusterProcessPacket (MFSTART).
void on_mfstart(Context& context, NodeId sender);

// Replica side: handles a header in which the sender reports that it is paused.
// SOURCE: Redis 7.0.15, clusterProcessPacket (CLUSTERMSG_FLAG0_PAUSED).
void on_paused_header(Context& context, const protocol::Header& header);

// Replica side: starts the election once the replica has reached the paused master's offset. The
// server polls continuously; the model retries when the replica has caught up.
// SOURCE: Redis 7.0.15, clusterHandleManualFailover.
void manual_failover_step(Context& context);

// Aborts a manual failover that has timed out. Runs on both the master and the replica.
// SOURCE: Redis 7.0.15, manualFailoverCheckTimeout.
void on_manual_failover_timeout(Context& context);

// Master side: resumes writes if `sender` has ended its manual failover attempt. See
// NodeSettings::replica_signals_failover_end.
void on_header_without_force_ack(Context& context, NodeId sender);

// True if this master has paused writes for a manual failover or a slot handoff.
bool writes_are_paused(const NodeState& state);

// Begins a client pause. An existing one can only become longer or stricter.
void pause_clients(Context& context, ClientPause pause);

}  // namespace slotlab::node
