// Tests handshakes, and a node id that changes at a known address.
#include <gtest/gtest.h>

#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace identity_test {

using protocol::Packet;
using protocol::PacketType;

TEST(Meet, StartsHandshakeWithUnknownSender) {
  TestNode a(A);
  Packet meet = with_type(a.heartbeat_from(B), PacketType::meet);
  meet.header.sender = D;
  a.receive(meet);
  ASSERT_EQ(a.config().nodes.count(D), 1u);
  EXPECT_TRUE(a.record(D).handshake);
  ASSERT_EQ(a.sent_to(D).size(), 1u);
  EXPECT_EQ(a.sent_to(D)[0].header.type, PacketType::heartbeat);
  EXPECT_EQ(a.owner(kAnchorB), B);  // D's slot claims have no effect yet
}

TEST(Handshake, CompletesOnReplyAndAppliesNextHeader) {
  TestNode a(A);
  Packet meet = with_type(a.heartbeat_from(B), PacketType::meet);
  meet.header.sender = D;
  meet.header.slots = {};
  a.receive(meet);
  Packet reply = with_type(meet, PacketType::heartbeat);
  reply.header.config_epoch = 5;
  a.receive(reply);
  EXPECT_FALSE(a.record(D).handshake);
  EXPECT_TRUE(a.has_reason("end-handshake"));
  EXPECT_EQ(a.record(D).config_epoch, 0u);
  a.receive(reply);
  EXPECT_EQ(a.record(D).config_epoch, 5u);
}

TEST(Handshake, RecordsReplicaRole) {
  TestNode a(A);
  a.config().nodes[D].handshake = true;
  Packet reply = a.heartbeat_from(B);
  reply.header.sender = D;
  reply.header.replica = true;
  a.receive(reply);
  EXPECT_TRUE(a.record(D).replica);
}

TEST(Handshake, SimultaneousMeetCompletesWithMergedHeartbeats) {
  TestNode a(A);
  a.config().nodes[D].handshake = true;
  Packet meet = with_type(a.heartbeat_from(B), PacketType::meet);
  meet.header.sender = D;
  a.receive(meet);
  EXPECT_FALSE(a.record(D).handshake);
  TestNode ping_pong(A, {.heartbeats = Heartbeats::ping_pong});
  ping_pong.config().nodes[D].handshake = true;
  ping_pong.receive(meet);
  EXPECT_TRUE(ping_pong.record(D).handshake);  // it waits for the PONG
}

TEST(Identity, NewIdAtSameAddressSetsNoaddrOnOldNode) {
  TestNode a(A);
  auto settings = std::make_shared<NodeSettings>(*a.settings);
  settings->directory.identities[protocol::index(D)].actor = to_actor(B);  // B was reset to D
  a.settings = settings;
  Packet reply = a.heartbeat_from(B);
  reply.header.sender = D;
  reply.header.slots = {};
  a.receive_from(to_actor(B), reply);
  EXPECT_TRUE(a.record(B).no_addr);
  EXPECT_TRUE(a.has_reason("lose-address"));
  EXPECT_EQ(a.owner(kAnchorB), B);
  EXPECT_EQ(a.config().nodes.count(D), 0u);
}

TEST(Handshake, AdoptsIdOfReplyingNode) {
  TestNode a(A);
  auto settings = std::make_shared<NodeSettings>(*a.settings);
  settings->directory.identities[protocol::index(D)].actor = to_actor(B);  // B was reset to D
  a.settings = settings;
  a.record(B).handshake = true;
  Packet reply = a.heartbeat_from(B);
  reply.header.sender = D;
  a.receive_from(to_actor(B), reply);
  EXPECT_EQ(a.config().nodes.count(B), 0u);
  ASSERT_EQ(a.config().nodes.count(D), 1u);
  EXPECT_FALSE(a.record(D).handshake);
}

}  // namespace identity_test
}  // namespace slotlab::node
