// Tests how a received packet changes identities, roles and peer state, and when that is saved.
// Unless a test names another source, it follows clusterProcessPacket of its dialect.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/models/node/claim_helpers.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace packet_processing_test {

using namespace claim_helpers;

using protocol::kOutbound;
using protocol::kReplies;
using protocol::Packet;

// A packet from D, which the receiver does not know.
Packet make_packet_of_d(PacketType type) {
  Packet packet;
  packet.header = {.type = type, .sender = D};
  return packet;
}

// --- Headers ---

TEST(ReceivedHeader, PingDoesNotClearSuspicion) {
  Harness a(A);
  a.record(B).pfail = true;
  a.receive(with_type(a.heartbeat_from(B), PacketType::ping));
  EXPECT_TRUE(a.record(B).pfail);
}

// Model only: offsets determine election delays, so only timed runs store them.
TEST(ReceivedHeader, OffsetIsStoredOnlyInTimedRuns) {
  for (const bool timed : {false, true}) {
    Harness a(A, failover_options(), timed);
    Packet packet = a.heartbeat_from(B);
    packet.header.offset = 5;
    a.receive(packet);
    EXPECT_EQ(a.peer(B).offset, timed ? 5u : 0u);
  }
}

// Model only: NodeSettings::replica_signals_failover_end. A reply can be older than MFSTART.
TEST(ReceivedHeader, EndsPauseOnlyInOrderAndWithoutForceAck) {
  const struct {
    std::uint8_t stream;
    bool force_ack, stays_paused;
  } cases[] = {{kOutbound, false, false}, {kOutbound, true, true}, {kReplies, false, true}};
  for (const auto& each : cases) {
    TestNode a(A, {.replicas = true, .streams = 2});
    Packet packet = a.heartbeat_from(A1);
    a.receive(with_type(packet, PacketType::mfstart));
    packet.header.force_ack = each.force_ack;
    a.receive(packet, each.stream);
    EXPECT_EQ(a.state.memory.manual.running, each.stays_paused);
  }
}

// Model only: has_link.
TEST(ReceivedHeader, RestartOfPeerClosesOutboundLink) {
  TestNode a(A);
  Packet packet = with_type(a.heartbeat_from(B), PacketType::ping);
  packet.header.first_after_start = true;
  a.receive(packet);
  EXPECT_FALSE(has_link(a.state, B));
}

TEST(ReceivedHeader, IsDroppedByDebugFilter) {
  TestNode c(C);
  c.state.jobs.debug_flags.drop_packets = true;
  c.receive(make_claim(c, B, 4, {kAnchorB, kSlot7}));
  EXPECT_EQ(c.owner(kSlot7), A);
}

TEST(ReceivedHeader, OlderEpochIsNoCollision) {
  TestNode a(A, {.epoch_a = 2});
  a.receive(make_claim(a, B, 1, {kAnchorB}));
  EXPECT_EQ(a.myself().config_epoch, 2u);
}

// Model only: Reason::sender.
TEST(ReceivedHeader, NamesSenderInReasons) {
  TestNode c(C);
  c.receive(make_claim(c, B, 4, {kAnchorB, kSlot7}));
  EXPECT_EQ(find_reason(c, Effect::list_owner).sender, "B");
}

// --- Identities ---

TEST(ReceivedIdentity, HandshakeIsAnsweredAndSaved) {
  Harness a(A, {.heartbeats = Heartbeats::ping_pong});
  a.receive(make_packet_of_d(PacketType::meet));
  EXPECT_EQ(a.count_packets(PacketType::pong), 1u);
  EXPECT_TRUE(a.todo.save);
  a.receive(make_packet_of_d(PacketType::pong));
  EXPECT_TRUE(a.state.written->nodes.contains(D));
}

TEST(ReceivedIdentity, MeetFromKnownNodeIsNotSaved) {
  TestNode a(A);
  a.receive(with_type(a.heartbeat_from(B), PacketType::meet));
  EXPECT_FALSE(a.todo.save);
}

TEST(ReceivedIdentity, ReplyFromOtherAddressDoesNotEndHandshake) {
  TestNode a(A);
  a.config().nodes[B1].handshake = true;
  a.receive(make_packet_of_d(PacketType::pong));
  EXPECT_FALSE(a.config().nodes.contains(D));
  EXPECT_TRUE(has_effect(a, Effect::ignore));
  EXPECT_EQ(a.effects.notes.size(), 1u);
}

TEST(ReceivedIdentity, MismatchIsSaved) {
  TestNode a(A);
  a.receive_from(to_actor(C), make_packet_of_d(PacketType::pong));
  EXPECT_TRUE(a.state.written->nodes.at(C).no_addr);
  a.receive_from(to_actor(C), make_packet_of_d(PacketType::pong));
  EXPECT_FALSE(a.todo.save);  // only once
  EXPECT_FALSE(has_effect(a, Effect::lose_address));
}

TEST(ReceivedIdentity, MismatchFlagsNeitherMyselfNorHandshake) {
  for (const NodeId address : {A, D}) {
    TestNode a(A);
    a.config().nodes[D].handshake = true;
    a.receive_from(to_actor(address), a.heartbeat_from(B));
    for (const auto& [id, record] : a.config().nodes) EXPECT_FALSE(record.no_addr) << id;
  }
}

// See handle_ping_or_meet: Valkey 9 trusts the MEET for which it creates a record.
TEST(ReceivedIdentity, GossipOfRepeatedMeetIsIgnored) {
  TestNode a(A, {.dialect = "valkey-9", .heartbeats = Heartbeats::ping_pong});
  Packet meet = make_packet_of_d(PacketType::meet);
  for (const NodeId gossiped : {A1, B1}) {
    meet.gossip = {{.node = gossiped}};
    a.receive(meet);
    EXPECT_EQ(a.config().nodes.contains(gossiped), gossiped == A1);
  }
}

// Model only: PeerState::no_inbound_link and set_receiver_fields.
TEST(ReceivedIdentity, MissingInboundLinkIsNoticedByValkey9) {
  for (const std::string dialect : {"valkey-8.0", "valkey-9"}) {
    Harness a(A, {.dialect = dialect});
    Packet packet = a.heartbeat_from(B);
    for (const NodeId subject : {B, A}) {
      packet.subject = subject;
      a.receive(packet);
      EXPECT_EQ(a.peer(B).no_inbound_link, dialect == "valkey-9" && subject == B);
    }
  }
}

// Model only: PeerState::awaits_reply and set_receiver_fields.
TEST(ReceivedIdentity, OnlyMergedHeartbeatOfUnknownNodeAwaitsReply) {
  const auto awaits_reply = [](const TestOptions& options, NodeId sender, NodeId subject) {
    Harness a(A, options);
    Packet packet = a.heartbeat_from(B);
    if (options.heartbeats == Heartbeats::ping_pong) packet.header.type = PacketType::ping;
    packet.header.sender = sender;
    packet.subject = subject;
    a.receive(packet);
    return a.peer(sender).awaits_reply;
  };
  EXPECT_TRUE(awaits_reply({.dialect = "valkey-9"}, D, A));
  EXPECT_FALSE(awaits_reply({.dialect = "valkey-9"}, D, D));
  EXPECT_FALSE(awaits_reply({.dialect = "valkey-9"}, B, A));
  EXPECT_FALSE(awaits_reply({.dialect = "valkey-8.0"}, D, A));
  EXPECT_FALSE(awaits_reply({.dialect = "valkey-9", .heartbeats = Heartbeats::ping_pong}, D, A));
}

// --- Roles ---

TEST(ReceivedRole, IsSavedOnlyIfMasterChanges) {
  Harness c(C);
  c.receive(make_role(c, A1, A));
  EXPECT_FALSE(c.todo.save);
  c.receive(make_role(c, A1, B));
  EXPECT_EQ(c.state.written->nodes.at(A1).master, B);
}

// Valkey broadcasts changes of role since 8.1.
TEST(ReceivedRole, SubReplicaSyncsAndAnnouncesNewMaster) {
  for (const std::string dialect : {"valkey-8.0", "valkey-9"}) {
    TestNode a1(A1, {.dialect = dialect, .replicas = true, .power_loss = true});
    a1.config().nodes[D] = a1.myself();
    a1.receive(make_role(a1, A, D));
    EXPECT_EQ(a1.state.synced->nodes.at(A1).master, D);
    EXPECT_EQ(a1.sent_to(C).size(), dialect == "valkey-9" ? 1u : 0u);
  }
}

// Valkey 9 drops the whole packet. Valkey 8.0.1 lowers the successor's epoch.
TEST(ReceivedRole, DemotionOlderThanSuccessorIsDroppedByValkey9) {
  for (const std::string dialect : {"valkey-8.0", "valkey-9"}) {
    TestNode c(C, failover_options(dialect));
    c.receive(make_claim(c, A1, 5, {kAnchorA, kSlot7}));
    Packet packet = make_role(c, A, A1);
    packet.header.config_epoch = 4;
    packet.gossip = {{.node = D}};
    c.receive(packet);
    const bool is_applied = dialect == "valkey-8.0";
    EXPECT_EQ(c.record(A).replica, is_applied);
    EXPECT_EQ(c.record(A1).config_epoch, is_applied ? 4u : 5u);
    EXPECT_EQ(c.config().nodes.contains(D), is_applied);
  }
}

// --- UPDATE ---

// Reports that B has its anchor slot at epoch 4.
Packet make_update(Packet packet) {
  packet.subject = B;
  packet.subject_epoch = 4;
  packet.subject_slots.add(kAnchorB);
  return with_type(packet, PacketType::update);
}

TEST(ReceivedUpdate, NewEpochIsSyncedWithoutNewSlots) {
  TestNode c(C, {.power_loss = true});
  c.receive(make_update(c.heartbeat_from(A)));
  EXPECT_EQ(c.state.synced->nodes.at(B).config_epoch, 4u);
}

TEST(ReceivedUpdate, IsIgnoredFromUnknownSender) {
  TestNode c(C);
  c.receive(make_update(make_packet_of_d(PacketType::update)));
  EXPECT_EQ(c.record(B).config_epoch, 2u);
}

// --- Model only: under `handover`, records and terms decide (docs/handover.md) ---

TEST(ReceivedUnderHandover, ClaimsDoNotTakeSlot) {
  TestNode a(A, {.dialect = "handover"});
  a.put_key(kSlot7);
  Packet update = make_update(a.heartbeat_from(C));
  update.subject_slots.add(kSlot7);
  a.receive(update);
  a.receive(make_claim(a, B, 5, {kAnchorB, kSlot7}));
  EXPECT_EQ(a.owner(kSlot7), A);
  EXPECT_EQ(a.state.keys[kSlot7].size(), 1u);
}

TEST(ReceivedUnderHandover, NewerRecordTakesSlot) {
  TestNode c(C, {.dialect = "handover"});
  Packet packet = c.heartbeat_from(A);
  packet.handover->records[kSlot7] = {2, B};
  c.receive(packet);
  EXPECT_EQ(c.owner(kSlot7), B);
}

}  // namespace packet_processing_test
}  // namespace slotlab::node
