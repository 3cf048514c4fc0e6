// Replica election. After a rank-based delay, a replica requests votes from all masters in a new
// epoch. With a majority it claims its master's slots at that epoch. The delays are timers in
// steps.h; this file contains their handlers.
#pragma once

#include <string_view>

#include "models/node/context.h"
#include "models/protocol/packet.h"

namespace slotlab::node {

// Returns the number of sibling replicas ranked ahead of this node. Each adds a second of delay.
// SOURCE: Redis 7.0.15, clusterGetSlaveRank in src/cluster.c.
std::uint8_t election_rank(const NodeState& state, const NodeSettings& settings);

// Returns the reason why no election is possible, or an empty string.
std::string_view check_election_preconditions(const NodeState& state, const NodeSettings& settings);

// Returns the reason to deny a vote, or an empty string. May send UPDATE to a stale candidate.
std::string_view check_vote_request(Context& context, const protocol::Header& header);

// True if an election may start or continue: this node replicates a known master with slots, and
// that master is flagged FAIL or a manual failover is ready to start.
bool can_run_election(const NodeState& state, const NodeSettings& settings);

// True if this replica ranks first and may skip the election delay. A server with sibling replicas
// skips it only after they report the failure too; the model never skips it in that case.
// SOURCE: Valkey 9.1.0, myselfIsBestRankedReplica in src/cluster_legacy.c.
bool is_best_replica(const NodeState& state, const NodeSettings& settings);

// Advances the election: schedules it, requests votes or takes over. A server does this every 100
// ms and when a handler requests it. Data age is not modelled, which corresponds to
// cluster-replica-validity-factor 0.
// SOURCE: Redis 7.0.15, clusterHandleSlaveFailover.
void election_step(Context& context);

// Ends the election delay.
// REQUIRES: the election is scheduled and not yet due.
void on_election_due(Context& context);
// Discards the election and its votes. With timed guards, a retry delay follows.
// REQUIRES: the election is due.
void on_election_timeout(Context& context);
// Ends the retry delay.
void on_election_retry(Context& context);
// Abandons an election that cannot outrank a master's new config epoch, if the dialect does so.
// SOURCE: Valkey 9.1.0, clusterProcessPacket in src/cluster_legacy.c.
void on_config_epoch_raised(Context& context, Epoch epoch);

// Handles a vote request. Grants at most one vote per epoch; a denial is not reported.
// SOURCE: Redis 7.0.15, clusterSendFailoverAuthIfNeeded.
void on_auth_request(Context& context, const protocol::Packet& packet);
// Counts a vote.
// SOURCE: Redis 7.0.15, clusterProcessPacket (FAILOVER_AUTH_ACK).
void on_auth_ack(Context& context, const protocol::Packet& packet);

// Promotes this node, claims the slots that its old master owns in the local view, and broadcasts
// the change.
// SOURCE: Redis 7.0.15, clusterFailoverReplaceYourMaster.
void take_over(Context& context, Trigger trigger);

}  // namespace slotlab::node
