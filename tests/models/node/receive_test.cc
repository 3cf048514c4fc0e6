// Tests packet processing on one node: header effects, processing order and ignored packets. By
// default, A, B and C have config epochs 1, 2 and 3, and A owns slot 7.
#include <gtest/gtest.h>

#include "models/protocol/rules.h"
#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace receive_test {

using protocol::kReplies;
using protocol::Packet;
using protocol::PacketType;
using protocol::Rule;

Packet make_update_packet(const TestNode& test_node, NodeId sender, NodeId subject, Epoch epoch) {
  Packet packet = with_type(test_node.heartbeat_from(sender), PacketType::update);
  packet.subject = subject;
  packet.subject_epoch = epoch;
  packet.subject_slots = test_node.heartbeat_from(subject).header.slots;
  return packet;
}

Packet make_replica_header(const TestNode& test_node, NodeId sender, NodeId master) {
  Packet packet = test_node.heartbeat_from(sender);
  packet.header.replica = true;
  packet.header.replica_of = master;
  return packet;
}

// --- Headers ---

TEST(Header, RaisesCurrentEpochWithoutSaving) {
  TestNode c(C);
  Packet packet = c.heartbeat_from(A);
  packet.header.current_epoch = 8;
  c.receive(packet);
  EXPECT_EQ(c.config().current_epoch, 8u);
  EXPECT_FALSE(c.todo.save);
  packet.header.current_epoch = 5;
  c.receive(packet);
  EXPECT_EQ(c.config().current_epoch, 8u);
}

TEST(Header, IsAppliedForEveryPacketType) {
  for (const PacketType type : {PacketType::update, PacketType::auth_request, PacketType::fail,
                                PacketType::mfstart, PacketType::auth_ack}) {
    TestNode c(C);
    Packet packet = with_type(c.heartbeat_from(A), type);
    packet.header.current_epoch = packet.header.config_epoch = 8;
    packet.subject = C;
    c.receive(packet);
    EXPECT_EQ(c.config().current_epoch, 8u);
    EXPECT_EQ(c.record(A).config_epoch, 8u);
    EXPECT_TRUE(c.todo.save && c.todo.fsync);
  }
}

TEST(Header, RaisesReplicaConfigEpochBeforeValkey) {
  for (const auto& [dialect, epoch] : {std::pair{"redis-7.2", 9u}, std::pair{"valkey-8.0", 0u}}) {
    TestNode c(C, {.dialect = dialect, .replicas = true});
    Packet packet = c.heartbeat_from(A1);
    packet.header.config_epoch = 9;
    c.receive(packet);
    EXPECT_EQ(c.record(A1).config_epoch, epoch) << dialect;
    EXPECT_EQ(c.record(A).config_epoch, 1u);
  }
}

TEST(Header, UpdatesNoFailoverFlag) {
  TestNode c(C, {.replicas = true});
  Packet packet = c.heartbeat_from(A1);
  for (const bool no_failover : {true, false}) {
    packet.header.no_failover = no_failover;
    c.receive(packet);
    EXPECT_EQ(c.record(A1).no_failover, no_failover);
  }
}

TEST(Header, IgnoresUnknownSender) {
  TestNode c(C);
  Packet packet = c.heartbeat_from(A);
  packet.header.sender = D;
  packet.header.current_epoch = 9;
  c.receive(packet);
  EXPECT_EQ(c.config().current_epoch, 3u);
  EXPECT_TRUE(c.has_reason("ignore/unknown-node"));
  c.receive(with_type(packet, PacketType::update));
  EXPECT_TRUE(c.has_reason("ignore/unknown-node"));
}

TEST(Header, IgnoresOwnId) {
  TestNode c(C);
  Packet packet = c.heartbeat_from(C);
  packet.header.current_epoch = 9;
  c.receive(packet);
  EXPECT_EQ(c.config().current_epoch, 3u);
  EXPECT_TRUE(c.has_reason("ignore/myself"));
}

// --- Replies ---

TEST(Ping, RepliesBeforeUpdatingSlots) {
  TestNode a(A, {.heartbeats = Heartbeats::ping_pong, .streams = 2});
  Packet ping = with_type(a.heartbeat_from(B), PacketType::ping);
  ping.header.slots.add(kSlot7);
  ping.header.config_epoch = ping.header.current_epoch = 4;
  a.receive(ping);
  EXPECT_EQ(a.owner(kSlot7), B);
  ASSERT_EQ(a.sent_to(B).size(), 1u);
  const Packet pong = a.sent_to(B)[0];
  EXPECT_EQ(pong.header.type, PacketType::pong);
  EXPECT_TRUE(pong.header.slots.has(kSlot7));  // the slots from before the PING
  EXPECT_EQ(pong.header.current_epoch, 4u);    // epochs are updated before the reply
  EXPECT_EQ(a.effects.outputs[0].stream, kReplies);
}

TEST(Ping, OnlyRepliesToUnknownSender) {
  TestNode a(A, {.heartbeats = Heartbeats::ping_pong});
  Packet ping = with_type(a.heartbeat_from(B), PacketType::ping);
  ping.header.sender = D;
  a.receive(ping);
  EXPECT_EQ(a.sent_to(D).size(), 1u);
  EXPECT_EQ(a.config().nodes.count(D), 0u);
}

TEST(Heartbeat, GetsNoReply) {
  TestNode a(A);
  a.receive(a.heartbeat_from(B));
  EXPECT_TRUE(a.effects.outputs.empty());
}

TEST(Pong, ClearsPfailOnlyOnReplyStream) {
  TestNode a(A, {.failure_detection = true, .heartbeats = Heartbeats::ping_pong, .streams = 2});
  a.record(B).pfail = true;
  const Packet pong = with_type(a.heartbeat_from(B), PacketType::pong);
  a.receive(pong, protocol::kOutbound);  // a broadcast
  EXPECT_TRUE(a.record(B).pfail);
  a.receive(pong, kReplies);
  EXPECT_FALSE(a.record(B).pfail);
}

TEST(Heartbeat, CountsAsPongOnReplyStreamOrSingleStream) {
  TestNode two(A, {.failure_detection = true, .streams = 2});
  two.record(B).pfail = true;
  two.receive(two.heartbeat_from(B), protocol::kOutbound);
  EXPECT_TRUE(two.record(B).pfail);
  two.receive(two.heartbeat_from(B), kReplies);
  EXPECT_FALSE(two.record(B).pfail);
  TestNode one(A, {.failure_detection = true});
  one.record(B).pfail = true;
  one.receive(one.heartbeat_from(B));
  EXPECT_FALSE(one.record(B).pfail);
}

// --- Roles ---

TEST(Role, DemotedMasterLosesSlots) {
  TestNode c(C);
  c.receive(make_replica_header(c, A, B));
  EXPECT_TRUE(c.record(A).replica);
  EXPECT_EQ(c.record(A).master, B);
  EXPECT_EQ(c.owner(kSlot7), kNoNode);
  EXPECT_EQ(c.owner(kAnchorA), kNoNode);
  EXPECT_TRUE(c.todo.save && c.todo.update_state);
}

TEST(Role, DoesNotRecordUnknownMaster) {
  for (const std::string dialect : {"redis-7.0", "valkey-8.0"}) {
    TestNode c(C, {.dialect = dialect});
    c.receive(make_replica_header(c, A, D));
    EXPECT_TRUE(c.record(A).replica);
    EXPECT_EQ(c.record(A).master, kNoNode);
    EXPECT_EQ(c.owner(kSlot7), kNoNode);
    EXPECT_TRUE(c.has_reason("ignore-role/unknown-node"));
  }
}

TEST(Role, RecordsPromotion) {
  TestNode c(C, {.replicas = true});
  Packet packet = c.heartbeat_from(A1);
  packet.header.replica = false;
  packet.header.replica_of = kNoNode;
  packet.header.slots = {};
  c.receive(packet);
  EXPECT_FALSE(c.record(A1).replica);
  EXPECT_EQ(c.record(A1).master, kNoNode);
}

TEST(RoleValkey, MasterDemotedWithinShardKeepsSlotsUntilSuccessorClaims) {
  TestNode c(C, {.dialect = "valkey-8.0", .replicas = true});
  Packet packet = make_replica_header(c, A, A1);
  packet.header.config_epoch = packet.header.current_epoch = 4;
  c.receive(packet);
  EXPECT_EQ(c.owner(kSlot7), A);
  EXPECT_FALSE(c.record(A1).replica);
  EXPECT_EQ(c.record(A1).config_epoch, 4u);

  TestNode without(C, {.dialect = "valkey-8.0",
                       .rules = {{Rule::same_shard_keeps_slots, false}},
                       .replicas = true});
  without.receive(packet);
  EXPECT_EQ(without.owner(kSlot7), kNoNode);
}

TEST(RoleValkey, StaleHeaderStillDemotesMaster) {
  TestNode c(C, {.dialect = "valkey-8.0", .epoch_a = 5, .replicas = true});
  Packet packet = make_replica_header(c, A, A1);
  packet.header.config_epoch = 4;
  c.receive(packet);
  EXPECT_TRUE(c.record(A).replica);
  EXPECT_TRUE(c.record(A1).replica);  // not promoted
  EXPECT_TRUE(c.has_reason("ignore-role/late"));
}

TEST(RoleValkey, MasterDemotedIntoAnotherShardLosesSlots) {
  TestNode c(C, {.dialect = "valkey-8.0"});
  c.receive(make_replica_header(c, A, B));
  EXPECT_EQ(c.owner(kSlot7), kNoNode);
}

TEST(RoleValkey, AdvertisedShardOverridesMasterShard) {
  TestNode c(C, {.dialect = "valkey-8.0", .replicas = true});
  Packet packet = make_replica_header(c, A1, B);  // A1 has moved to B
  packet.shard = A;                               // but still advertises its old shard
  c.receive(packet);
  EXPECT_EQ(c.record(A1).master, B);
  EXPECT_EQ(c.record(A1).shard, A);  // the advertised shard id is applied last
  packet.shard = B;
  c.receive(packet);
  EXPECT_EQ(c.record(A1).shard, B);
  packet.shard = kNoNode;  // the sender's version has no shard ids
  packet.header.replica_of = A;
  c.receive(packet);
  EXPECT_EQ(c.record(A1).shard, A);
}

TEST(RoleValkey, ReplicaSwitchesMasterWhenMasterIsDemoted) {
  for (const auto& [dialect, master] : {std::pair{"valkey-8.0", B}, std::pair{"redis-3.0", A}}) {
    TestNode a1(A1, {.dialect = dialect, .replicas = true, .slots_a = {}});
    a1.receive(make_replica_header(a1, A, B));
    EXPECT_EQ(a1.myself().master, master) << dialect;
  }
}

TEST(RoleValkey, ReplicaSwitchesMasterOnlyAtDemotion) {
  TestNode a1(A1, {.dialect = "valkey-8.0", .replicas = true, .slots_a = {}});
  a1.record(A).replica = true;
  a1.record(A).master = B;
  a1.receive(make_replica_header(a1, A, B));
  EXPECT_EQ(a1.myself().master, A);
}

// --- Slots and UPDATE ---

TEST(StaleSender, ReceivesOneUpdate) {
  TestNode c(C);  // in C's view, B owns all of A's slots at epoch 9; A's view is stale
  c.record(B).config_epoch = c.config().current_epoch = 9;
  const Packet stale = c.heartbeat_from(A);
  c.config().owner[kSlot7] = c.config().owner[kAnchorA] = B;
  c.receive(stale);
  ASSERT_EQ(c.sent_to(A).size(), 1u);
  const Packet update = c.sent_to(A)[0];
  EXPECT_EQ(update.header.type, PacketType::update);
  EXPECT_EQ(update.subject, B);
  EXPECT_EQ(update.subject_epoch, 9u);
  EXPECT_TRUE(update.subject_slots.has(kSlot7));
  EXPECT_EQ(c.owner(kSlot7), B);
}

TEST(StaleSender, EqualEpochIsNotStale) {
  TestNode c(C);
  c.record(B).config_epoch = 1;  // equal to A's epoch
  const Packet same = c.heartbeat_from(A);
  c.config().owner[kSlot7] = B;
  c.receive(same);
  EXPECT_TRUE(c.effects.outputs.empty());
}

TEST(StaleSender, ReceivesNoUpdateWhenRuleIsDisabled) {
  TestNode c(C, {.rules = {{Rule::update_to_stale_sender, false}}});
  c.record(B).config_epoch = 9;
  const Packet stale = c.heartbeat_from(A);
  c.config().owner[kSlot7] = B;
  c.receive(stale);
  EXPECT_TRUE(c.effects.outputs.empty());
}

TEST(StaleSender, ReceivesNoUpdateForUnclaimedSlot) {
  TestNode c(C);
  c.record(B).config_epoch = 9;
  const Packet stale = c.heartbeat_from(A);
  c.config().owner[kSlot7] = B;
  c.config().owner[kAnchorA] = B;
  c.state.memory.not_claiming.add(kSlot7);
  Packet only_slot7 = stale;
  only_slot7.header.slots.remove(kAnchorA);
  c.receive(only_slot7);
  EXPECT_EQ(c.owner(kSlot7), A);  // the claim wins instead
  EXPECT_TRUE(c.effects.outputs.empty());
}

TEST(StaleSender, UpdateOmitsUnclaimedSlotsSinceRedis70) {
  for (const auto& [masked, has] : {std::pair{true, false}, std::pair{false, true}}) {
    TestNode c(C, {.rules = {{Rule::update_masks_not_claiming, masked}}});
    c.record(B).config_epoch = 9;
    c.state.memory.not_claiming.add(kAnchorB);
    const Packet stale = c.heartbeat_from(A);
    c.config().owner[kSlot7] = B;
    c.receive(stale);
    ASSERT_EQ(c.sent_to(A).size(), 1u);
    EXPECT_EQ(c.sent_to(A)[0].subject_slots.has(kAnchorB), has);
  }
}

TEST(StaleSender, ReplicaReceivesUpdateBeforeValkey) {
  for (const auto& [dialect, updates] : {std::pair{"redis-7.0", 1u}, std::pair{"valkey-8.0", 0u}}) {
    TestNode c(C, {.dialect = dialect, .replicas = true});
    c.record(B).config_epoch = 9;
    const Packet stale = c.heartbeat_from(A1);
    c.config().owner[kSlot7] = B;
    c.receive(stale);
    EXPECT_EQ(c.sent_to(A1).size(), updates) << dialect;
  }
}

TEST(StaleSender, ReplicaOfUnknownMasterReceivesNoUpdate) {
  TestNode c(C, {.replicas = true});
  c.record(B).config_epoch = 9;
  Packet stale = c.heartbeat_from(A1);
  stale.header.replica_of = D;
  c.record(A1).master = kNoNode;
  c.config().owner[kSlot7] = B;
  c.receive(stale);
  EXPECT_TRUE(c.sent_to(A1).empty());
}

TEST(StaleSender, ReplicaWithOldEpochAndCorrectSlotsReceivesNoUpdate) {
  TestNode c(C, {.replicas = true});
  Packet packet = c.heartbeat_from(A1);
  c.record(A).config_epoch = 9;
  c.receive(packet);
  EXPECT_TRUE(c.effects.outputs.empty());
}

TEST(Slots, ReplicaHeaderNeverReassignsSlots) {
  TestNode c(C, {.replicas = true, .slots_a = {kAnchorA}});
  Packet packet = c.heartbeat_from(A1);
  packet.header.slots.add(kSlot7);
  packet.header.config_epoch = 9;
  c.receive(packet);
  EXPECT_EQ(c.owner(kSlot7), kNoNode);
}

TEST(Slots, PromotionAlwaysTriggersSlotUpdateInValkey) {
  for (const auto& [rule, updated] : {std::pair{true, true}, std::pair{false, false}}) {
    TestNode c(C, {.dialect = "valkey-8.0",
                   .rules = {{Rule::promotion_always_updates, rule}},
                   .replicas = true});
    // A1 claims no slots, so only the rule triggers an update
    c.config().importing_from[kSlot7] = A1;
    Packet packet = c.heartbeat_from(A1);
    packet.header.replica = false;
    packet.header.replica_of = kNoNode;
    packet.header.slots = {};
    c.receive(packet);
    EXPECT_EQ(c.owner(kSlot7) == C, updated);
  }
}

TEST(Update, ReassignsSlotsToThirdNode) {
  TestNode a(A);
  Packet update = make_update_packet(a, C, B, 9);
  update.subject_slots.add(kSlot7);
  a.receive(update);
  EXPECT_EQ(a.owner(kSlot7), B);
  EXPECT_EQ(a.record(B).config_epoch, 9u);
  EXPECT_TRUE(a.todo.save && a.todo.fsync);
}

TEST(Update, IsIgnoredWithoutGreaterEpoch) {
  TestNode a(A);
  Packet update = make_update_packet(a, C, B, 2);  // B has epoch 2 already
  update.subject_slots.add(kSlot7);
  a.receive(update);
  EXPECT_EQ(a.owner(kSlot7), A);
  EXPECT_TRUE(a.has_reason("ignore/late"));
}

TEST(Update, IsIgnoredForUnknownNode) {
  TestNode a(A);
  Packet update = with_type(a.heartbeat_from(C), PacketType::update);
  update.subject = D;
  update.subject_epoch = 9;
  a.receive(update);
  EXPECT_TRUE(a.has_reason("ignore/unknown-node"));
}

TEST(Update, MarksReplicaAsMaster) {
  TestNode a(A, {.replicas = true});
  Packet update = with_type(a.heartbeat_from(C), PacketType::update);
  update.subject = B1;
  update.subject_epoch = 9;
  a.receive(update);
  EXPECT_FALSE(a.record(B1).replica);
}

TEST(Update, IsIgnoredForNodeInHandshake) {
  TestNode c(C);
  const Packet update = make_update_packet(c, A, B, 9);
  c.record(B).handshake = true;
  c.receive(update);
  EXPECT_EQ(c.record(B).config_epoch, 2u);
  EXPECT_TRUE(c.has_reason("ignore/unknown-node"));
}

}  // namespace receive_test
}  // namespace slotlab::node
