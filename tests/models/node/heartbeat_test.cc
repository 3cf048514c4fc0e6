// Tests the header, gossip section and recipients of outgoing cluster bus packets.
#include "models/node/heartbeat.h"

#include <gtest/gtest.h>

#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace heartbeat_test {

using protocol::Packet;
using protocol::PacketType;
using protocol::Rule;

Packet make_test_packet(TestNode& test_node, PacketType type, NodeId to = kNoNode) {
  sim::Effects effects;
  const Context context{test_node.state, *test_node.settings, effects};
  return build_packet(context, type, to);
}

std::vector<NodeId> gossiped_nodes(const Packet& packet) {
  std::vector<NodeId> nodes;
  for (const protocol::GossipEntry& entry : packet.gossip) nodes.push_back(entry.node);
  return nodes;
}

TEST(PacketHeader, MasterAdvertisesOwnSlots) {
  TestNode a(A);
  const Packet packet = make_test_packet(a, PacketType::heartbeat);
  EXPECT_EQ(packet.header.sender, A);
  EXPECT_EQ(packet.header.config_epoch, 1u);
  EXPECT_EQ(packet.header.current_epoch, 3u);
  EXPECT_TRUE(packet.header.slots.has(kSlot7) && packet.header.slots.has(kAnchorA));
  EXPECT_EQ(packet.header.slots.count(), 2u);
  EXPECT_EQ(packet.header.replica_of, kNoNode);
}

TEST(PacketHeader, ReplicaAdvertisesLocalViewOfMaster) {
  TestNode a1(A1, {.replicas = true});
  a1.config().owner[kSlot7] = B;
  EXPECT_FALSE(make_test_packet(a1, PacketType::heartbeat).header.no_failover);
  a1.myself().no_failover = true;
  const Packet packet = make_test_packet(a1, PacketType::heartbeat);
  EXPECT_TRUE(packet.header.replica && packet.header.no_failover);
  EXPECT_EQ(packet.header.replica_of, A);
  EXPECT_EQ(packet.header.config_epoch, 1u);
  EXPECT_FALSE(packet.header.slots.has(kSlot7));
  EXPECT_TRUE(packet.header.slots.has(kAnchorA));
}

TEST(PacketHeader, ReplicaWithUnknownMasterAdvertisesNoSlots) {
  TestNode a1(A1, {.replicas = true});
  a1.myself().master = kNoNode;
  const Packet packet = make_test_packet(a1, PacketType::heartbeat);
  EXPECT_TRUE(packet.header.replica);
  EXPECT_TRUE(packet.header.slots.empty());
}

TEST(PacketHeader, IncludesOffsetOnlyWhenNeeded) {
  TestNode a(A);
  a.state.memory.offset = 5;
  EXPECT_EQ(make_test_packet(a, PacketType::heartbeat).header.offset, 0u);
  a.state.memory.manual.running = true;  // a paused master
  EXPECT_EQ(make_test_packet(a, PacketType::heartbeat).header.offset, 5u);
  EXPECT_TRUE(make_test_packet(a, PacketType::heartbeat).header.paused);
}

TEST(Gossip, MergedHeartbeatListsOnlyFailingNodes) {
  TestNode a(A, {.failure_detection = true});
  EXPECT_TRUE(make_test_packet(a, PacketType::heartbeat, B).gossip.empty());
  a.record(C).pfail = true;
  EXPECT_EQ(gossiped_nodes(make_test_packet(a, PacketType::heartbeat, B)), std::vector<NodeId>{C});
  EXPECT_TRUE(make_test_packet(a, PacketType::heartbeat, C).gossip.empty());  // omits the receiver
  TestNode no_detection(A);
  no_detection.record(C).pfail = true;
  EXPECT_TRUE(make_test_packet(no_detection, PacketType::heartbeat, B).gossip.empty());
}

TEST(Gossip, MergedHeartbeatListsAllNodesWhenNodesCanJoin) {
  TestNode a(A);
  auto settings = std::make_shared<NodeSettings>(*a.settings);
  settings->partial_membership = true;
  a.settings = settings;
  EXPECT_EQ(gossiped_nodes(make_test_packet(a, PacketType::heartbeat, B)), std::vector<NodeId>{C});
  EXPECT_EQ(gossiped_nodes(make_test_packet(a, PacketType::meet, D)), (std::vector<NodeId>{B, C}));
}

TEST(Gossip, PingOmitsReceiverHandshakeAndNoaddrNodes) {
  TestNode a(A, {.replicas = true, .heartbeats = Heartbeats::ping_pong});
  EXPECT_EQ(gossiped_nodes(make_test_packet(a, PacketType::ping, B)),
            (std::vector<NodeId>{C, A1, B1}));
  EXPECT_EQ(gossiped_nodes(make_test_packet(a, PacketType::ping, A1)),
            (std::vector<NodeId>{B, C, B1}));
  a.config().nodes[D].handshake = true;
  EXPECT_EQ(gossiped_nodes(make_test_packet(a, PacketType::ping, B1)),
            (std::vector<NodeId>{B, C, A1}));
  a.record(C).no_addr = true;
  EXPECT_EQ(gossiped_nodes(make_test_packet(a, PacketType::ping, B)),
            (std::vector<NodeId>{A1, B1}));
}

TEST(Gossip, IsOnlyInHeartbeats) {
  TestNode a(A, {.failure_detection = true});
  a.record(C).fail = true;
  EXPECT_TRUE(make_test_packet(a, PacketType::auth_request, B).gossip.empty());
}

TEST(Extensions, IncludeShardAndForgottenNodesSinceRedis72) {
  for (const auto& [dialect, included] :
       {std::pair{"redis-7.0", false}, std::pair{"redis-7.2", true}}) {
    TestNode a1(A1, {.dialect = dialect, .replicas = true});
    a1.state.memory.blacklist.insert(D);
    const Packet packet = make_test_packet(a1, PacketType::heartbeat);
    EXPECT_EQ(packet.shard == A, included) << dialect;
    EXPECT_EQ(packet.forgotten == std::vector<NodeId>{D}, included) << dialect;
  }
}

TEST(Broadcast, SkipsNodesInHandshakeOrWithoutAddressOrLink) {
  TestNode a(A, {.replicas = true});
  a.config().nodes[D].handshake = true;
  a.record(C).no_addr = true;
  sim::Effects effects;
  Context context{a.state, *a.settings, effects};
  broadcast_pong(context);
  std::vector<sim::ActorId> to;
  for (const sim::Output& output : effects.outputs) to.push_back(output.to);
  EXPECT_EQ(to, (std::vector<sim::ActorId>{to_actor(B), to_actor(A1), to_actor(B1)}));
  effects = {};
  broadcast_pong_to_local_replicas(context);
  ASSERT_EQ(effects.outputs.size(), 1u);
  EXPECT_EQ(effects.outputs[0].to, to_actor(A1));
  effects = {};
  for (const NodeId node : {B, B1}) a.state.memory.peers[node].no_link = true;
  broadcast_packet(context, make_test_packet(a, PacketType::fail));
  ASSERT_EQ(effects.outputs.size(), 1u);
  EXPECT_EQ(effects.outputs[0].to, to_actor(A1));
}

TEST(Header, ReplicaWithoutMasterDoesNotClaimUnassignedSlots) {
  TestNode a1(A1, {.replicas = true, .slots_a = {kAnchorA}});  // slot 7 is unassigned
  a1.myself().master = kNoNode;
  sim::Effects effects;
  const Context context{a1.state, *a1.settings, effects};
  const Packet packet = build_packet(context, PacketType::heartbeat, B);
  EXPECT_FALSE(packet.header.slots.has(kSlot7));
  EXPECT_EQ(packet.header.config_epoch, a1.myself().config_epoch);
}

}  // namespace heartbeat_test
}  // namespace slotlab::node
