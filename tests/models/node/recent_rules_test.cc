// Tests the rules introduced in Redis 8 and Valkey 9, each enabled and disabled. Rules that show in
// transcripts of real servers are tested in tests/tools/servers/compare/transcripts_test.cc.
#include <gtest/gtest.h>

#include <algorithm>

#include "models/protocol/rules.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace recent_rules_test {

using protocol::PacketType;
using protocol::Rule;

TestOptions valkey9_options(Rule rule, bool on) {
  TestOptions options = failover_options("valkey-9");
  if (!on) options.rules = {{rule, false}};
  return options;
}

protocol::Packet make_packet_from(Harness& harness, NodeId sender, PacketType type) {
  protocol::Packet packet = with_type(harness.heartbeat_from(sender), type);
  packet.header.current_epoch = harness.config().current_epoch;
  return packet;
}

// Returns the minimum delay before A1 requests votes.
sim::Duration min_election_delay(Rule rule, bool on) {
  Harness a1(A1, valkey9_options(rule, on), true);
  fail_master(a1);
  a1.take(kScheduleElection);
  return a1.find_step(kElectionDue)->delay_min;
}

TEST(RecentRules, BestReplicaRequestsVotesImmediatelyWithForceAck) {
  EXPECT_EQ(min_election_delay(Rule::best_replica_skips_delay, true), sim::Duration{});
  EXPECT_GT(min_election_delay(Rule::best_replica_skips_delay, false), sim::Duration{});
  for (const bool on : {true, false}) {
    Harness a1(A1, valkey9_options(Rule::best_replica_skips_delay, on));
    fail_master(a1);
    a1.take(kScheduleElection);
    a1.take(kElectionDue);
    EXPECT_EQ(a1.sent_to(B).front().header.force_ack, on);
  }
}

TEST(RecentRules, StaggersElectionsOfTwoFailedMasters) {
  for (const bool on : {true, false}) {
    TestOptions options = valkey9_options(Rule::failed_masters_ranked, on);
    options.rules.emplace_back(Rule::best_replica_skips_delay, false);
    Harness b1(B1, options, true);
    fail_master(b1, A);
    fail_master(b1, B);
    b1.take(kScheduleElection);
    EXPECT_EQ(b1.state.memory.election.rank, on ? 1 : 0);
  }
}

TEST(RecentRules, ElectionDelayScalesWithNodeTimeout) {
  for (const bool on : {true, false}) {
    TestOptions options = valkey9_options(Rule::short_election_delay, on);
    options.rules.emplace_back(Rule::best_replica_skips_delay, false);
    Harness a1(A1, options, true);
    auto changed = std::make_shared<NodeSettings>(*a1.settings);
    changed->node_timeout = sim::milliseconds(3000);
    a1.settings = changed;
    fail_master(a1);
    a1.take(kScheduleElection);
    EXPECT_EQ(a1.find_step(kElectionDue)->delay_min, sim::milliseconds(on ? 100 : 500));
  }
}

TEST(RecentRules, VotesAreNotRateLimitedPerMaster) {
  for (const bool rate_limited : {false, true}) {
    TestOptions options = failover_options("valkey-9");
    if (rate_limited) options.rules = {{Rule::votes_rate_limited, true}};
    Harness b(B, options, true);
    fail_master(b);
    b.config().current_epoch = 4;
    b.receive(make_packet_from(b, A1, PacketType::auth_request));
    b.config().current_epoch = 5;
    b.receive(make_packet_from(b, A1, PacketType::auth_request));
    EXPECT_EQ(b.count_packets(PacketType::auth_ack), rate_limited ? 0u : 1u);
  }
}

TEST(RecentRules, DeniedCandidateReceivesUpdate) {
  for (const bool on : {true, false}) {
    Harness b(B, valkey9_options(Rule::denied_vote_updates, on));
    fail_master(b);
    b.config().owner[kSlot7] = B;
    protocol::Packet request = make_packet_from(b, A1, PacketType::auth_request);
    request.header.slots.add(kSlot7);
    request.header.config_epoch = 1;  // B owns slot 7 at epoch 2
    b.receive(request);
    EXPECT_EQ(b.count_packets(PacketType::auth_ack), 0u);
    EXPECT_EQ(b.count_packets(PacketType::update), on ? 1u : 0u);
  }
}

TEST(RecentRules, DropsStalePacketFromDemotedMaster) {
  for (const bool on : {true, false}) {
    TestOptions options = valkey9_options(Rule::stale_role_ignored, on);
    options.epoch_a = 5;
    Harness c(C, options);
    protocol::Packet packet = c.heartbeat_from(A);
    packet.header.replica = true;
    packet.header.replica_of = A1;
    packet.header.config_epoch = 4;
    c.receive(packet);
    EXPECT_EQ(c.record(A).replica, !on);
  }
}

TEST(RecentRules, BroadcastsNewEpoch) {
  for (const bool on : {true, false}) {
    Harness a(A, valkey9_options(Rule::epoch_change_broadcast, on));
    a.run("CLUSTER BUMPEPOCH");
    EXPECT_EQ(a.sent_to(B).size(), on ? 1u : 0u);
  }
}

TEST(RecentRules, PromotedReplicaDeletesKeysInUnownedSlots) {
  for (const bool on : {true, false}) {
    Harness a1(A1, valkey9_options(Rule::promotion_checks_keys, on));
    a1.put_key(kAnchorB);
    a1.run("CLUSTER FAILOVER TAKEOVER");
    EXPECT_EQ(a1.state.keys[kAnchorB].empty(), on);
  }
}

TEST(RecentRules, CrossslotTakesPrecedenceOverClusterdown) {
  for (const bool on : {true, false}) {
    Harness a(A, valkey9_options(Rule::crossslot_first, on));
    a.config().owner.assign(a.config().owner.size(), kNoNode);
    EXPECT_EQ(a.run("MGET a b").text.substr(0, 9), on ? "CROSSSLOT" : "CLUSTERDO");
  }
}

TEST(RecentRules, NewerConfigEpochRestartsElection) {
  for (const bool on : {true, false}) {
    Harness a1(A1, valkey9_options(Rule::stale_election_restarts, on));
    a1.run("CLUSTER FAILOVER FORCE");
    ASSERT_EQ(a1.state.memory.election.epoch, 4u);
    protocol::Packet claim = a1.heartbeat_from(B);
    claim.header.config_epoch = 3;
    a1.receive(claim);
    EXPECT_EQ(a1.state.memory.election.epoch, 4u);
    claim.header.config_epoch = claim.header.current_epoch = 4;
    a1.receive(claim);
    EXPECT_EQ(a1.state.memory.election.epoch, on ? 5u : 4u);
    a1.run("CLUSTER FAILOVER FORCE");
    EXPECT_EQ(a1.state.memory.election.epoch, on ? 6u : 4u);
  }
}

TEST(RecentRules, BestReplicaCountsNoVoteBeforeItsRequest) {
  for (const bool on : {true, false}) {
    Harness a1(A1, valkey9_options(Rule::best_replica_skips_delay, on));
    fail_master(a1);
    a1.take(kScheduleElection);
    a1.receive(make_packet_from(a1, B, PacketType::auth_ack));
    EXPECT_EQ(a1.state.memory.election.votes, on ? 0 : 1);
  }
}

TEST(RecentRules, IgnoresReportsAboutFailedNode) {
  for (const bool on : {true, false}) {
    Harness a(A, valkey9_options(Rule::failed_node_ignores_reports, on));
    a.record(B).fail = true;
    a.run_handler([](Context& context) { on_fail_report(context, B, C); });
    EXPECT_EQ(a.peer(B).fail_reports.empty(), on);
  }
}

TEST(RecentRules, EmptyMasterDeletesKeysOfItsLastSlot) {
  for (const bool on : {true, false}) {
    TestOptions options = valkey9_options(Rule::empty_master_deletes_keys, on);
    options.replica_migration = false;
    Harness a(A, options);
    a.put_key(kSlot7);
    protocol::Packet claim = a.heartbeat_from(B);
    claim.header.slots.add(kAnchorA);
    claim.header.slots.add(kSlot7);
    a.receive(claim);
    EXPECT_FALSE(a.myself().replica);
    EXPECT_EQ(a.state.keys[kSlot7].empty(), on);
  }
}

TEST(RecentRules, IgnoresShardOfReplicaThatDiffersFromItsMasters) {
  for (const bool on : {true, false}) {
    Harness b(B, valkey9_options(Rule::replica_shard_is_masters, on));
    protocol::Packet header = b.heartbeat_from(A1);
    header.shard = C;
    b.receive(header);
    EXPECT_EQ(b.record(A1).shard, on ? A : C);
  }
}

TEST(RecentRules, SaveWithoutFsyncCanLoseEpochOfNewElection) {
  for (const bool saves : {true, false}) {
    TestOptions options = failover_options("valkey-9");
    options.power_loss = true;
    Harness a1(A1, options);
    a1.run("CLUSTER FAILOVER");
    a1.record(A).pfail = saves;  // the header clears it, and the node saves without fsync
    protocol::Packet paused = a1.heartbeat_from(A);
    paused.header.paused = true;
    a1.receive(paused);
    EXPECT_EQ(a1.state.written->current_epoch, 4u);
    EXPECT_EQ(a1.state.synced->current_epoch == 4, !saves);
  }
}

TEST(RecentRules, MeetsPeerThatRepliesWithoutKnowingIt) {
  Harness a(A, failover_options("valkey-9")), b(B, failover_options("valkey-9"));
  b.run("CLUSTER FORGET A");
  a.take(make_step(StepKind::heartbeat, B));
  b.receive(a.sent_to(B).at(0));
  ASSERT_TRUE(b.peer(A).awaits_reply);
  b.take(make_step(StepKind::heartbeat, A));
  EXPECT_FALSE(b.peer(A).awaits_reply);
  const sim::StepCode meet = make_step(StepKind::membership_timeout, B, kUnknownNode);
  EXPECT_EQ(a.find_step(meet), nullptr);
  a.record(B).pfail = true;  // the reply clears it
  a.receive(b.sent_to(A).at(0));
  ASSERT_NE(a.find_step(meet), nullptr);
  a.take(meet);
  EXPECT_EQ(a.find_step(meet), nullptr);
  protocol::Packet packet = a.sent_to(B).at(0);
  packet.gossip = {{.node = D}};
  b.receive(packet);
  EXPECT_TRUE(b.record(A).handshake);
  EXPECT_TRUE(b.config().nodes.contains(D));
}

TEST(RecentRules, NodeInHandshakeIsNoKnownMaster) {
  Harness b(B, failover_options("valkey-9"));
  const protocol::Packet header = b.heartbeat_from(A1);
  b.run("CLUSTER FORGET A");
  b.config().nodes[A].handshake = true;
  b.receive(header);
  EXPECT_EQ(b.record(A1).master, kNoNode);
}

TEST(RecentRules, DiscardsPacketForNodeForgottenInSameEvent) {
  Harness a(A, failover_options("valkey-9"));
  a.record(B).pfail = true;
  protocol::Packet report = a.heartbeat_from(C);
  report.gossip = {{.node = B, .pfail = true}};
  report.forgotten = {B1};
  a.receive(report);
  EXPECT_EQ(a.sent_to(A1).size(), 1u);
  EXPECT_TRUE(a.sent_to(B1).empty());
}

TEST(RecentRules, SubReplicaClosesItsSlotsWithinShard) {
  Harness a1(A1, failover_options("valkey-9"));
  a1.record(B1).master = a1.record(B1).shard = A;
  a1.config().migrating_to[kSlot7] = C;
  protocol::Packet demotion = a1.heartbeat_from(A);
  demotion.header.replica = true;
  demotion.header.replica_of = B1;
  a1.receive(demotion);
  EXPECT_EQ(a1.myself().master, B1);
  EXPECT_TRUE(a1.config().migrating_to.is_all(kNoNode));
}

}  // namespace recent_rules_test
}  // namespace slotlab::node
