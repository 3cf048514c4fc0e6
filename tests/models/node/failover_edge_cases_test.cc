// Tests edge cases of failure detection, elections and membership, with and without timed guards.
#include <gtest/gtest.h>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/detection.h"
#include "models/node/failover/election.h"
#include "models/node/failover/manual.h"
#include "models/node/failover/membership.h"
#include "models/node/failover/replica_migration.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace failover_edge_cases_test {

using protocol::PacketType;

void deliver_gossip(Harness& harness, NodeId sender, protocol::GossipEntry entry,
                    PacketType type = PacketType::heartbeat) {
  protocol::Packet packet = with_type(harness.heartbeat_from(sender), type);
  packet.gossip = {entry};
  harness.run_handler([&](Context& context) { process_gossip(context, sender, packet); });
}
void time_out_peer(Harness& harness, NodeId node) {
  harness.take(make_step(StepKind::suspect, node));
}

TEST(ClusterHealth, CountsOnlyOwnersThatAreMasters) {
  Harness a(A);
  a.config().owner[kAnchorB] = B1;
  EXPECT_EQ(evaluate_cluster(a.state, *a.settings).size, 2);
  EXPECT_FALSE(is_voter(a.state, B1));
  EXPECT_FALSE(is_voter(a.state, D));
  auto changed = std::make_shared<NodeSettings>(*a.settings);
  changed->full_coverage = false;
  a.settings = changed;
  a.record(C).fail = true;
  EXPECT_TRUE(evaluate_cluster(a.state, *a.settings).covered);
}

TEST(ClusterState, MinorityDelayRequiresTimedGuardsAndKeepsStartupDelay) {
  const auto after = [](bool timed, RejoinDelay before) {
    Harness a(A, failover_options(), timed);
    a.state.memory.rejoin_delay = before;
    a.record(B).pfail = a.record(C).pfail = true;
    a.run_handler([](Context& context) { update_state(context); });
    return a.state.memory.rejoin_delay;
  };
  EXPECT_EQ(after(true, RejoinDelay::none), RejoinDelay::after_minority);
  EXPECT_EQ(after(false, RejoinDelay::none), RejoinDelay::none);
  EXPECT_EQ(after(true, RejoinDelay::after_start), RejoinDelay::after_start);
}

TEST(FailReport, CountsMasterWithOneSlotInValkey) {
  Harness a(A, failover_options("valkey-8.0"));
  deliver_gossip(a, B, {.node = C, .pfail = true});
  EXPECT_EQ(a.peer(C).fail_reports.count(B), 1u);
}

TEST(FailReport, SurvivesPingThatOmitsNode) {
  Harness a(A);
  deliver_gossip(a, C, {.node = B, .pfail = true}, PacketType::ping);
  deliver_gossip(a, C, {.node = A1}, PacketType::ping);
  EXPECT_EQ(a.peer(B).fail_reports.count(C), 1u);
  EXPECT_FALSE(a.has_reason("drop-report"));  // C never reported A1
}

TEST(Suspicion, DoesNotTriggerFailUnlessSoleMaster) {
  Harness a(A, failover_options("redis-7.2"));
  a.run_handler([](Context& context) { on_fail_report(context, B, C); });
  time_out_peer(a, B);
  EXPECT_TRUE(a.record(B).pfail);  // only the next report turns PFAIL into FAIL
  Harness a1(A1, failover_options("redis-7.2"));
  a1.config().owner.assign(a1.config().owner.size(), A);
  a1.state.memory.size = 1;
  a1.run_handler([](Context& context) { on_fail_report(context, A, B); });
  time_out_peer(a1, A);
  EXPECT_FALSE(a1.record(A).fail);
}

TEST(FailPacket, IsBroadcastByMasterInRedis30) {
  Harness a(A, failover_options("redis-3.0"));
  time_out_peer(a, B);
  a.run_handler([](Context& context) { on_fail_report(context, B, C); });
  EXPECT_EQ(a.count_packets(PacketType::fail), 4u);
}

TEST(FailPacket, IsIgnoredForNodeInHandshake) {
  Harness a(A);
  a.record(B).handshake = true;
  a.run_handler([](Context& context) { on_fail_packet(context, C, B); });
  EXPECT_FALSE(a.record(B).fail);
}

TEST(ClearFailure, ClearsReplicaEvenWithSlots) {
  for (const bool timed : {false, true}) {
    Harness a(A, failover_options(), timed);
    a.config().owner[kSlot7] = B1;
    a.record(B1).fail = true;
    EXPECT_EQ(a.find_step(make_step(StepKind::fail_undo_timeout, B1)) != nullptr, timed);
    a.run_handler([](Context& context) { clear_failure_if_needed(context, B1); });
    EXPECT_FALSE(a.record(B1).fail);
    EXPECT_TRUE(a.todo.save && a.todo.update_state);
  }
}

TEST(Gossip, CompletesHandshakeAndCopiesFlags) {
  Harness a(A, failover_options("redis-7.2"));
  a.config().nodes[D].handshake = true;
  deliver_gossip(a, B, {.node = D, .pfail = true});
  EXPECT_FALSE(a.record(D).handshake);
  EXPECT_TRUE(a.record(D).pfail);
  EXPECT_EQ(a.record(D).shard, kNoNode);
  EXPECT_FALSE(a.peer(D).fail_undo_elapsed);
  a.config().nodes.erase(D);
  deliver_gossip(a, B, {.node = D, .fail = true});
  EXPECT_TRUE(a.peer(D).fail_undo_elapsed);
}

TEST(Election, FsyncsConfigOnVoteRequest) {
  Harness a1(A1);
  fail_master(a1);
  a1.take(kScheduleElection);
  a1.take(kElectionDue);
  EXPECT_TRUE(a1.todo.save && a1.todo.fsync && a1.todo.update_state);
}

TEST(Rank, RequiresTimedGuards) {
  Harness a1(A1);
  a1.config().nodes[D] = {.replica = true, .master = A};
  a1.state.memory.peers[D].offset = 9;
  fail_master(a1);
  a1.take(kScheduleElection);
  a1.run_handler([](Context& context) { election_step(context); });
  EXPECT_EQ(a1.state.memory.election.rank, 0);
}

TEST(Rank, UsesIdOnlyToBreakOffsetTies) {
  Harness b1(B1, failover_options("valkey-8.0"), true);
  b1.record(A1).master = B;
  b1.state.memory.offset = 5;
  EXPECT_EQ(election_rank(b1.state, *b1.settings), 0);
  fail_master(b1, B);
  b1.take(kScheduleElection);
  b1.run_handler([](Context& context) { election_step(context); });
  EXPECT_TRUE(b1.effects.rearmed.empty());  // nothing has changed
}

TEST(Vote, IsGrantedRightAfterStartupBeforeValkey9) {
  Harness b(B, failover_options(), true);
  fail_master(b);
  b.state.memory.state_ok = false;
  b.state.memory.rejoin_delay = RejoinDelay::after_start;
  const protocol::Packet request = with_type(b.heartbeat_from(A1), PacketType::auth_request);
  b.run_handler([&](Context& context) { on_auth_request(context, request); });
  EXPECT_EQ(b.count_packets(PacketType::auth_ack), 1u);
}

TEST(Vote, RecordsRecentVoteOnlyWithTimedGuards) {
  Harness b(B);
  fail_master(b);
  const protocol::Packet request = with_type(b.heartbeat_from(A1), PacketType::auth_request);
  b.run_handler([&](Context& context) { on_auth_request(context, request); });
  EXPECT_EQ(b.count_packets(PacketType::auth_ack), 1u);
  EXPECT_FALSE(b.peer(A).voted_recently);
}

TEST(Takeover, RestoresClusterStateImmediately) {
  Harness a1(A1);
  fail_master(a1);
  ASSERT_FALSE(a1.state.memory.state_ok);
  a1.run_handler([](Context& context) {
    take_over(context, Trigger::takeover);
    EXPECT_TRUE(context.memory().state_ok);  // updated immediately, not in before-sleep
  });
}

TEST(ManualFailover, ReplicaDoesNotPauseAndTimesOutSilentlyWithTimedGuards) {
  for (const bool timed : {false, true}) {
    Harness a1(A1, failover_options(), timed);
    a1.state.memory.manual.running = true;
    EXPECT_FALSE(writes_are_paused(a1.state));
    a1.take(make_step(StepKind::manual_failover_timeout));
    EXPECT_EQ(a1.effects.outputs.size(), timed ? 0u : 1u);
    Harness a(A, failover_options(), timed);
    a.state.memory.manual.running = true;
    EXPECT_TRUE(writes_are_paused(a.state));
    a.take(make_step(StepKind::manual_failover_timeout));
    EXPECT_TRUE(a.effects.outputs.empty());
  }
}

TEST(Identity, AddressResolvesToFirstUnknownIdentity) {
  Harness a(A);
  const auto resolve = [&](std::uint16_t port) {
    return find_identity(a.state, *a.settings, "127.0.0.1", port);
  };
  EXPECT_EQ(resolve(7003), D);  // C is already known; a hard reset would turn it into D
  EXPECT_EQ(resolve(7002), B);
  EXPECT_EQ(resolve(7999), kNoNode);
  a.config().nodes.erase(C);
  EXPECT_EQ(resolve(7003), C);
}

TEST(Handshake, StartsWithPingToUnknownNode) {
  for (const Heartbeats kind : {Heartbeats::merged, Heartbeats::ping_pong}) {
    TestOptions options = failover_options("redis-7.2");
    options.heartbeats = kind;
    Harness a(A, options);
    a.run_handler([](Context& context) { start_handshake(context, D, PacketType::ping); });
    EXPECT_TRUE(a.record(D).handshake);
    EXPECT_EQ(a.record(D).shard, kNoNode);
    ASSERT_EQ(a.sent_to(D).size(), 1u);
    EXPECT_EQ(a.sent_to(D)[0].header.type,
              kind == Heartbeats::merged ? PacketType::heartbeat : PacketType::ping);
  }
}

TEST(Handshake, ExpiresOnlyWhileInProgress) {
  Harness a(A);
  a.run_handler([](Context& context) { expire_handshake(context, B); });
  EXPECT_EQ(a.config().nodes.count(B), 1u);
  a.record(B).handshake = true;
  a.take(make_step(StepKind::membership_timeout, B, 1));
  EXPECT_EQ(a.config().nodes.count(B), 0u);
}

TEST(Forget, SavesConfigAndExpiresWithoutHandshake) {
  Harness a(A);
  a.run_handler([](Context& context) { forget_node(context, B1); });
  EXPECT_TRUE(a.todo.save && a.todo.update_state);
  a.take(make_step(StepKind::membership_timeout, B1, 0));
  EXPECT_TRUE(a.state.memory.blacklist.empty());
  EXPECT_EQ(a.config().nodes.count(B1), 0u);
  protocol::Packet packet = a.heartbeat_from(B);
  packet.forgotten = {D};
  a.run_handler([&](Context& context) { process_forgotten(context, packet); });
  EXPECT_TRUE(a.state.memory.blacklist.empty());  // an unknown node is not blacklisted
}

TEST(ReplicaMigration, TakesReplicaFromMasterWithMostReplicas) {
  Harness b1(B1);
  b1.config().nodes[D] = {.replica = true, .master = B};
  b1.state.memory.peers[C].migrate_target = true;
  // A1 has the smallest id, but A would be left without a replica.
  EXPECT_EQ(replica_migration_targets(b1.state, *b1.settings), std::vector<NodeId>{C});
  for (const NodeId replica : {B1, D})
    b1.record(replica).master = kNoNode;  // their master is unknown
  EXPECT_TRUE(replica_migration_targets(b1.state, *b1.settings).empty());
  for (const NodeId replica : {B1, D}) b1.record(replica).master = B;
  auto changed = std::make_shared<NodeSettings>(*b1.settings);
  changed->failure_detection = false;
  b1.settings = changed;
  EXPECT_TRUE(replica_migration_targets(b1.state, *b1.settings).empty());
}

// SOURCE: Redis 7.0.15, max_slaves and this_slaves in clusterCron.
TEST(ReplicaMigration, IgnoresTheReplicasOfAFailedMaster) {
  Harness b1(B1);
  b1.config().nodes[D] = {.replica = true, .master = B};
  b1.state.memory.peers[C].migrate_target = true;
  b1.record(B).fail = true;
  EXPECT_TRUE(replica_migration_targets(b1.state, *b1.settings).empty());
}

TEST(FailoverTimer, IsDisabledAfterManualFailoverRequestsVotes) {
  Harness a1(A1, failover_options(), true);
  a1.state.memory.manual = {.running = true, .can_start = true, .offset_known = true};
  a1.state.memory.election = {.scheduled = true, .due = true, .sent = true};
  EXPECT_EQ(a1.find_step(kScheduleElection), nullptr);
}

TEST(FailoverTimer, UsesBudgetOnlyToStartElection) {
  Harness a1(A1);
  fail_master(a1);
  a1.state.memory.election = {.scheduled = true, .due = true};
  ASSERT_NE(a1.find_step(kScheduleElection), nullptr);
  EXPECT_EQ(a1.find_step(kScheduleElection)->budget, sim::kNoBudget);
}

TEST(ClusterStateTimer, RunsImmediatelyOnReplicaOrSizeChange) {
  const sim::StepCode update_step = make_step(StepKind::update_cluster_state, std::uint32_t{0}, 1);
  Harness a1(A1, failover_options(), true);
  a1.state.memory.state_ok = false;
  a1.state.memory.rejoin_delay = RejoinDelay::after_minority;
  EXPECT_NE(a1.find_step(update_step), nullptr);
  Harness a(A, failover_options(), true);
  a.state.memory.state_ok = false;
  a.state.memory.rejoin_delay = RejoinDelay::after_minority;
  EXPECT_EQ(a.find_step(update_step), nullptr);
  a.state.memory.size = 2;
  EXPECT_NE(a.find_step(update_step), nullptr);
  a.take(update_step);
  EXPECT_EQ(a.state.memory.rejoin_delay, RejoinDelay::after_minority);
}

TEST(IncomingMeet, RequiresUnknownNodeWithoutLink) {
  Harness a(A);
  a.state.memory.peers[B].no_link = true;
  a.state.memory.peers[D].offset = 3;
  EXPECT_EQ(a.find_step(make_step(StepKind::membership_timeout, B, 2)), nullptr);
  EXPECT_EQ(a.find_step(make_step(StepKind::membership_timeout, D, 2)), nullptr);
}

}  // namespace failover_edge_cases_test
}  // namespace slotlab::node
