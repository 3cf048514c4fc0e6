// Tests the header fields, gossip and receivers of the packets that a node sends.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "models/node/heartbeat_timers.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace packet_contents_test {

using protocol::Packet;

Packet build(Harness& node, PacketType type = PacketType::ping, NodeId to = B) {
  return build_packet({node.state, *node.settings, node.effects}, type, to);
}

// clusterBuildMessageHdr. Without clocks, no receiver uses the offset of a node that is not paused.
TEST(SentHeader, HasOffsetInTimedRuns) {
  Harness a1(A1, failover_options(), /*timed_guards=*/true);
  a1.state.memory.offset = 5;
  EXPECT_EQ(build(a1).header.offset, 5u);
}

// clusterBuildMessageHdr and clusterRequestFailoverAuth.
TEST(SentHeader, ReplicaInManualFailoverFlagsOnlyVoteRequest) {
  Harness a1(A1, failover_options(), /*timed_guards=*/true);
  a1.run("CLUSTER FAILOVER");
  EXPECT_FALSE(build(a1).header.paused);
  EXPECT_FALSE(build(a1).header.force_ack);
  EXPECT_TRUE(build(a1, PacketType::auth_request).header.force_ack);
}

// clusterBuildMessageHdr.
TEST(SentHeader, MasterInManualFailoverSetsOnlyPaused) {
  Harness a(A);
  a.state.memory.manual.running = true;
  EXPECT_TRUE(build(a).header.paused);
  EXPECT_FALSE(build(a).header.force_ack);
}

// Header::has_no_stream. In Redis 3.0, clusterHandleManualFailover takes offset 0 for unknown.
TEST(SentHeader, PausedMasterReportsMissingBacklog) {
  for (const std::string dialect : {"redis-3.0", "redis-7.0"}) {
    Harness a(A, failover_options(dialect));
    a.state.memory.manual.running = true;
    EXPECT_FALSE(build(a).header.has_no_stream);
    a.state.memory.history = {};
    EXPECT_EQ(build(a).header.has_no_stream, dialect == "redis-7.0");
  }
}

// writePingExt has the shard ID since Redis 7.2. Under `handover`, HandoverGossip has it instead.
TEST(SentHeader, HasOnlyExtensionsOfDialect) {
  for (const std::string dialect : {"redis-7.0", "redis-7.2", "handover"}) {
    Harness a(A, failover_options(dialect));
    a.myself().shard = A;
    EXPECT_EQ(build(a).shard, dialect == "redis-7.2" ? A : kNoNode);
    EXPECT_EQ(build(a).handover.has_value(), dialect == "handover");
  }
}

// Model only: set_receiver_fields.
TEST(SentHeader, NamesEachReceiverOnlyIfDialectChecksInboundLinks) {
  for (const std::string dialect : {"redis-7.0", "valkey-9"}) {
    Harness a(A, failover_options(dialect));
    a.run_handler(broadcast_pong);
    for (const NodeId peer : {B, C})
      EXPECT_EQ(a.sent_to(peer).at(0).subject, dialect == "valkey-9" ? peer : kNoNode);
  }
}

// Redis 7.0, `wanted` in clusterSendPing.
TEST(SentGossip, ListsThreeNodesOfSmallCluster) {
  MigrationHarness a(A, "redis-8");
  a.edit_settings([](NodeSettings& settings) {
    settings.heartbeats = Heartbeats::ping_pong;
    settings.partial_membership = true;
  });
  a.config().nodes[D] = {};
  EXPECT_EQ(build(a).gossip.size(), 3u);
}

// build_gossip lists the failing nodes. clusterSendPing skips nodes in a handshake.
TEST(SentGossip, ListsFailedNodeButNoHandshake) {
  Harness a(A);
  a.record(C).fail = true;
  a.config().nodes[D] = {.pfail = true, .handshake = true};
  EXPECT_TRUE((build(a).gossip == std::vector<protocol::GossipEntry>{{.node = C, .fail = true}}));
}

// Redis 7.0, clusterProcessPacket, answers MFSTART on the connection that delivered it.
TEST(PacketReceivers, ReplyNeedsNoOutboundLink) {
  Harness a(A, {.replicas = true, .streams = 2});
  a.state.memory.peers[A1].no_link = true;
  a.receive(with_type(a.heartbeat_from(A1), PacketType::mfstart));
  EXPECT_EQ(a.sent_to(A1).size(), 1u);
}

// Redis 7.0 calls clusterBroadcastPong, and Redis 8.6 sets CLUSTER_TODO_BROADCAST_PONG.
TEST(PacketReceivers, AnnouncementsOfOneEventAreCombinedSinceRedis8) {
  for (const std::string dialect : {"redis-7.0", "redis-8"}) {
    Harness a(A, failover_options(dialect));
    a.run_handler([](Context& context) {
      announce(context);
      announce(context);
    });
    EXPECT_EQ(a.sent_to(B).size(), dialect == "redis-8" ? 1u : 2u);
  }
}

// Redis 7.0, clusterNodeCronHandleReconnect skips the node itself and nodes without an address.
TEST(PacketReceivers, ExcludeSenderAndNodesWithoutAddress) {
  for (const auto send : {ping_all_peers, broadcast_pong_to_local_replicas}) {
    Harness a(A);
    a.record(A1).no_addr = true;
    a.run_handler(send);
    EXPECT_TRUE(a.sent_to(A).empty());
    EXPECT_TRUE(a.sent_to(A1).empty());
  }
}

// Model only: send_heartbeat.
TEST(MergedHeartbeatStep, SendsMeetDuringHandshake) {
  Harness a(A);
  a.config().nodes[D].handshake = true;
  a.take(make_step(StepKind::heartbeat, D));
  EXPECT_EQ(a.count_packets(PacketType::meet), 1u);
}

std::vector<sim::EnabledStep> find_heartbeats(const Harness& node, NodeId to) {
  std::vector<sim::EnabledStep> steps;
  for (const TimerHandler& handler : heartbeat_steps())
    handler.append_enabled(node.state, *node.settings, steps);
  std::erase_if(steps, [&](const sim::EnabledStep& step) { return step.peer != to_actor(to); });
  return steps;
}

// clusterProcessPacket answers the PING of an unknown node. See PeerState::awaits_reply.
TEST(MergedHeartbeatStep, RepliesOnceToUnknownNode) {
  for (const std::uint8_t streams : {std::uint8_t{1}, std::uint8_t{2}}) {
    Harness a(A, {.dialect = "valkey-9", .streams = streams});
    a.state.memory.peers[D].awaits_reply = true;
    const auto steps = find_heartbeats(a, D);
    ASSERT_EQ(steps.size(), 1u);
    EXPECT_EQ(steps[0].stream, streams == 1 ? protocol::kOutbound : protocol::kReplies);
    a.take(steps[0].code);
    EXPECT_EQ(a.sent_to(D).size(), 1u);
    EXPECT_TRUE(find_heartbeats(a, D).empty());
  }
}

// Model only: PeerState::awaits_reply.
TEST(MergedHeartbeatStep, HasNoSeparateReplyForOtherPeers) {
  Harness a(A, {.dialect = "valkey-9"});
  a.state.memory.peers[B].awaits_reply = true;  // has become known since
  a.state.memory.peers[D].no_link = true;
  EXPECT_EQ(find_heartbeats(a, B).size(), 1u);
  EXPECT_TRUE(find_heartbeats(a, D).empty());
}

}  // namespace packet_contents_test
}  // namespace slotlab::node
