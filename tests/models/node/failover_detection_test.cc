// Tests how one node sets and clears PFAIL and FAIL. A, B and C are masters with slots, so the
// quorum is two.
#include "models/node/failover/detection.h"

#include <gtest/gtest.h>

#include "models/node/failover/cluster_state.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace failover_detection_test {

using protocol::PacketType;
using protocol::Rule;

// Makes the node under test mark `node` as PFAIL.
void set_pfail(Harness& harness, NodeId node) {
  harness.run_handler([&](Context& context) { suspect(context, node); });
}
void deliver_fail_report(Harness& harness, NodeId failing, NodeId reporter) {
  harness.run_handler([&](Context& context) { on_fail_report(context, failing, reporter); });
}
void deliver_pong(Harness& harness, NodeId node) {
  harness.run_handler([&](Context& context) { clear_failure_if_needed(context, node); });
}

protocol::Packet make_gossip_packet(Harness& harness, NodeId sender, protocol::GossipEntry entry) {
  protocol::Packet packet = harness.heartbeat_from(sender);
  packet.gossip = {entry};
  return packet;
}

TEST(Suspicion, SetsPfailWithoutSaving) {
  Harness a(A);
  set_pfail(a, B);
  EXPECT_TRUE(a.record(B).pfail);
  EXPECT_FALSE(a.record(B).fail);
  EXPECT_FALSE(a.todo.save);
  EXPECT_FALSE(a.state.written->nodes.at(B).pfail);
  EXPECT_TRUE(a.effects.outputs.empty());
}

TEST(Suspicion, ClusterStateStaysOkUntilMajorityIsLost) {
  Harness a(A);
  set_pfail(a, B);
  EXPECT_TRUE(a.state.memory.state_ok);
  set_pfail(a, C);
  EXPECT_FALSE(a.state.memory.state_ok);
  EXPECT_TRUE(a.has_reason("stop-serving/minority"));
}

TEST(FailReport, MarksFailWithQuorum) {
  Harness a(A);
  set_pfail(a, B);
  deliver_fail_report(a, B, C);
  EXPECT_TRUE(a.record(B).fail);
  EXPECT_FALSE(a.record(B).pfail);
  EXPECT_TRUE(a.has_reason("mark-failed/quorum"));
  EXPECT_EQ(a.count_packets(PacketType::fail), 4u);  // B, C, A1 and B1
  EXPECT_EQ(a.sent_to(C).front().subject, B);
  EXPECT_TRUE(a.state.written->nodes.at(B).fail);
}

TEST(FailReport, DoesNotFailReachableNode) {
  Harness a(A);
  deliver_fail_report(a, B, C);
  EXPECT_FALSE(a.record(B).fail);
  EXPECT_TRUE(a.has_reason("wait/timeout"));
  EXPECT_EQ(a.peer(B).fail_reports.count(C), 1u);
}

TEST(FailReport, ReplicaDoesNotCountItself) {
  Harness a1(A1);
  set_pfail(a1, A);
  deliver_fail_report(a1, A, B);
  EXPECT_FALSE(a1.record(A).fail);
  EXPECT_TRUE(a1.has_reason("wait/quorum"));
  deliver_fail_report(a1, A, C);
  EXPECT_TRUE(a1.record(A).fail);
  EXPECT_GT(a1.count_packets(PacketType::fail), 0u);
}

TEST(FailReport, ReplicaDoesNotBroadcastFailInRedis30) {
  Harness a1(A1, failover_options("redis-3.0"));
  set_pfail(a1, A);
  deliver_fail_report(a1, A, B);
  deliver_fail_report(a1, A, C);
  EXPECT_TRUE(a1.record(A).fail);
  EXPECT_EQ(a1.count_packets(PacketType::fail), 0u);
}

TEST(FailReport, IsNoOpForFailedNode) {
  Harness a(A);
  set_pfail(a, B);
  deliver_fail_report(a, B, C);
  deliver_fail_report(a, B, C);
  EXPECT_TRUE(a.has_reason("keep-state"));
  EXPECT_TRUE(a.effects.outputs.empty());
}

TEST(Suspicion, SoleMasterMarksFailInRedis72) {
  for (const bool fails_alone : {false, true}) {
    TestOptions options = failover_options(fails_alone ? "redis-7.2" : "redis-7.0");
    options.slots_a = {kAnchorA, kSlot7};
    Harness a(A, options);
    a.config().owner.assign(a.config().owner.size(), A);
    a.run_handler([](Context& context) { context.todo.update_state = true; });
    ASSERT_EQ(a.state.memory.size, 1);
    set_pfail(a, A1);
    EXPECT_EQ(a.record(A1).fail, fails_alone);
  }
}

TEST(FailPacket, IsAcceptedWithoutQuorum) {
  Harness a(A);
  a.run_handler([](Context& context) { on_fail_packet(context, C, B); });
  EXPECT_TRUE(a.record(B).fail);
  EXPECT_TRUE(a.todo.save);
  EXPECT_TRUE(a.effects.outputs.empty());
  EXPECT_FALSE(a.state.memory.state_ok);  // B's slots are not served
}

TEST(FailPacket, RecordsReasonWhenIgnored) {
  Harness a(A);
  const auto deliver_fail = [&](NodeId sender, NodeId failed) {
    a.run_handler([&](Context& context) { on_fail_packet(context, sender, failed); });
  };
  deliver_fail(C, A);
  EXPECT_TRUE(a.has_reason("ignore/myself"));
  deliver_fail(C, D);
  EXPECT_TRUE(a.has_reason("ignore/unknown-node"));
  deliver_fail(C, B);
  deliver_fail(C, B);
  EXPECT_TRUE(a.has_reason("keep-state"));
}

TEST(ClearFailure, ClearsPfail) {
  Harness a(A);
  set_pfail(a, B);
  deliver_pong(a, B);
  EXPECT_FALSE(a.record(B).pfail);
  EXPECT_TRUE(a.todo.save);
  EXPECT_TRUE(a.has_reason("clear-failure"));
}

TEST(ClearFailure, IsDelayedForMasterWithSlots) {
  Harness a(A);
  a.run_handler([](Context& context) { on_fail_packet(context, C, B); });
  deliver_pong(a, B);
  EXPECT_TRUE(a.record(B).fail);
  EXPECT_TRUE(a.has_reason("wait/failover"));
  a.take(make_step(StepKind::fail_undo_timeout, B));
  deliver_pong(a, B);
  EXPECT_FALSE(a.record(B).fail);
  EXPECT_FALSE(a.peer(B).fail_undo_elapsed);
  EXPECT_TRUE(a.state.memory.state_ok);
}

TEST(ClearFailure, IsImmediateForReplicaOrEmptyMaster) {
  Harness a(A);
  a.run_handler([](Context& context) { on_fail_packet(context, C, B1); });
  deliver_pong(a, B1);
  EXPECT_FALSE(a.record(B1).fail);
  a.run_handler([](Context& context) { on_fail_packet(context, C, B); });
  a.config().owner.replace(B, A);
  deliver_pong(a, B);
  EXPECT_FALSE(a.record(B).fail);
}

TEST(Gossip, MasterAddsAndWithdrawsReports) {
  Harness a(A);
  const auto deliver_entry = [&](protocol::GossipEntry entry) {
    const auto packet = make_gossip_packet(a, C, entry);
    a.run_handler([&](Context& context) { process_gossip(context, C, packet); });
  };
  deliver_entry({.node = B, .pfail = true});
  EXPECT_EQ(a.peer(B).fail_reports.count(C), 1u);
  deliver_entry({.node = B});
  EXPECT_EQ(a.peer(B), PeerState{});
  EXPECT_TRUE(a.state.memory.peers.empty());
  EXPECT_TRUE(a.has_reason("drop-report"));
  deliver_entry({.node = A, .fail = true});
  EXPECT_FALSE(a.myself().fail);
  EXPECT_TRUE(a.has_reason("ignore-gossip/myself"));
}

TEST(Gossip, MergedHeartbeatWithdrawsOmittedReports) {
  Harness a(A);
  protocol::Packet packet = make_gossip_packet(a, C, {.node = B, .pfail = true});
  a.receive(packet);
  EXPECT_EQ(a.peer(B).fail_reports.count(C), 1u);
  packet.gossip.clear();
  a.receive(packet);
  EXPECT_TRUE(a.peer(B).fail_reports.empty());
  EXPECT_TRUE(a.has_reason("drop-report"));
}

TEST(Gossip, IgnoresReportFromReplica) {
  Harness a(A);
  const auto packet = make_gossip_packet(a, B1, {.node = B, .pfail = true});
  a.run_handler([&](Context& context) { process_gossip(context, B1, packet); });
  EXPECT_TRUE(a.peer(B).fail_reports.empty());
  EXPECT_TRUE(a.has_reason("ignore-gossip/sender-role"));
}

TEST(Gossip, CountsReportFromEmptyMasterBeforeValkey8) {
  for (const std::string dialect : {"redis-7.0", "valkey-8.0"}) {
    TestOptions options = failover_options(dialect);
    options.slots_a = {kAnchorA, kSlot7, kAnchorB};
    options.slots_b = {};
    Harness a(A, options);
    const auto packet = make_gossip_packet(a, B, {.node = C, .pfail = true});
    a.run_handler([&](Context& context) { process_gossip(context, B, packet); });
    EXPECT_EQ(a.peer(C).fail_reports.empty(), dialect == "valkey-8.0") << dialect;
  }
}

TEST(Gossip, AddsUnknownNodeWithFlags) {
  Harness a(A);
  const auto packet = make_gossip_packet(a, B, {.node = D, .replica = true, .fail = true});
  a.run_handler([&](Context& context) { process_gossip(context, B, packet); });
  ASSERT_NE(a.config().nodes.count(D), 0u);
  EXPECT_TRUE(a.record(D).replica);
  EXPECT_TRUE(a.record(D).fail);
  EXPECT_EQ(a.record(D).master, kNoNode);
  EXPECT_EQ(a.record(D).config_epoch, 0u);
  EXPECT_FALSE(a.todo.save);
}

TEST(Gossip, StartsHandshakeWithUnknownNodeInRedis30) {
  Harness a(A, failover_options("redis-3.0"));
  const auto packet = make_gossip_packet(a, B, {.node = D});
  a.run_handler([&](Context& context) { process_gossip(context, B, packet); });
  EXPECT_TRUE(a.record(D).handshake);
  ASSERT_EQ(a.sent_to(D).size(), 1u);
  EXPECT_EQ(a.sent_to(D).front().header.type, PacketType::meet);
}

TEST(Gossip, DoesNotAddBlacklistedNode) {
  Harness a(A);
  ASSERT_EQ(a.run_text("CLUSTER FORGET B1"), "OK");
  const auto packet = make_gossip_packet(a, C, {.node = B1, .replica = true});
  a.run_handler([&](Context& context) { process_gossip(context, C, packet); });
  EXPECT_EQ(a.config().nodes.count(B1), 0u);
  EXPECT_TRUE(a.has_reason("ignore-gossip/forget"));
  a.take(make_step(StepKind::membership_timeout, B1, 0));
  a.run_handler([&](Context& context) { process_gossip(context, C, packet); });
  EXPECT_EQ(a.config().nodes.count(B1), 1u);
}

TEST(Gossip, IgnoresUnknownSender) {
  Harness a(A);
  protocol::Packet packet = a.heartbeat_from(B);
  packet.header.sender = D;
  packet.gossip = {{.node = D}, {.node = B, .pfail = true}};
  a.receive(packet);
  EXPECT_EQ(a.config().nodes.count(D), 0u);
  EXPECT_TRUE(a.peer(B).fail_reports.empty());
}

TEST(Gossip, IgnoresNodeWithoutAddress) {
  Harness a(A);
  const auto packet = make_gossip_packet(a, B, {.node = D, .no_addr = true});
  a.run_handler([&](Context& context) { process_gossip(context, B, packet); });
  EXPECT_EQ(a.config().nodes.count(D), 0u);
  EXPECT_TRUE(a.has_reason("ignore-gossip/no-address"));
}

}  // namespace failover_detection_test
}  // namespace slotlab::node
