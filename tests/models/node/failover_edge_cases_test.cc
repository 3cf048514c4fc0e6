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
namespace {

using protocol::PacketType;

void hears_gossip(Bench& bench, NodeId sender, protocol::GossipEntry entry,
                  PacketType type = PacketType::heartbeat) {
  protocol::Packet packet = with_type(bench.header_of(sender), type);
  packet.gossip = {entry};
  bench.act([&](Context& context) { process_gossip(context, sender, packet); });
}
void is_silent(Bench& bench, NodeId node) { bench.take(make_step(StepKind::suspect, node)); }

TEST(ClusterHealth, CountsOnlyOwnersThatAreMasters) {
  Bench a(A);
  a.config().owner[kHomeB] = B1;
  EXPECT_EQ(judge_cluster(a.state, *a.settings).size, 2);
  EXPECT_FALSE(is_voter(a.state, B1));
  EXPECT_FALSE(is_voter(a.state, D));
  auto changed = std::make_shared<NodeSettings>(*a.settings);
  changed->full_coverage = false;
  a.settings = changed;
  a.record(C).fail = true;
  EXPECT_TRUE(judge_cluster(a.state, *a.settings).covered);
}

TEST(ClusterState, MinorityDelayRequiresTimedGuardsAndKeepsStartupDelay) {
  const auto after = [](bool timed, Rejoins before) {
    Bench a(A, failing_lab(), timed);
    a.state.memory.rejoins = before;
    a.record(B).pfail = a.record(C).pfail = true;
    a.act([](Context& context) { update_state(context); });
    return a.state.memory.rejoins;
  };
  EXPECT_EQ(after(true, Rejoins::at_once), Rejoins::after_minority);
  EXPECT_EQ(after(false, Rejoins::at_once), Rejoins::at_once);
  EXPECT_EQ(after(true, Rejoins::after_start), Rejoins::after_start);
}

TEST(FailReport, CountsMasterWithOneSlotInValkey) {
  Bench a(A, failing_lab("valkey-8.0"));
  hears_gossip(a, B, {.node = C, .pfail = true});
  EXPECT_EQ(a.remembers(C).fail_reports.count(B), 1u);
}

TEST(FailReport, SurvivesPingThatOmitsNode) {
  Bench a(A);
  hears_gossip(a, C, {.node = B, .pfail = true}, PacketType::ping);
  hears_gossip(a, C, {.node = A1}, PacketType::ping);
  EXPECT_EQ(a.remembers(B).fail_reports.count(C), 1u);
  EXPECT_FALSE(a.noted("C no longer reports A1"));  // C never reported A1
}

TEST(Suspicion, DoesNotTriggerFailUnlessSoleMaster) {
  Bench a(A, failing_lab("redis-7.2"));
  a.act([](Context& context) { on_fail_report(context, B, C); });
  is_silent(a, B);
  EXPECT_TRUE(a.record(B).pfail);  // only the next report turns PFAIL into FAIL
  Bench a1(A1, failing_lab("redis-7.2"));
  a1.config().owner.assign(a1.config().owner.size(), A);
  a1.state.memory.size = 1;
  a1.act([](Context& context) { on_fail_report(context, A, B); });
  is_silent(a1, A);
  EXPECT_FALSE(a1.record(A).fail);
}

TEST(FailPacket, IsBroadcastByMasterInRedis30) {
  Bench a(A, failing_lab("redis-3.0"));
  is_silent(a, B);
  a.act([](Context& context) { on_fail_report(context, B, C); });
  EXPECT_EQ(a.packets_of(PacketType::fail), 4u);
}

TEST(FailPacket, IsIgnoredForNodeInHandshake) {
  Bench a(A);
  a.record(B).handshake = true;
  a.act([](Context& context) { on_fail_packet(context, C, B); });
  EXPECT_FALSE(a.record(B).fail);
}

TEST(ClearFailure, ClearsReplicaEvenWithSlots) {
  for (const bool timed : {false, true}) {
    Bench a(A, failing_lab(), timed);
    a.config().owner[kSeven] = B1;
    a.record(B1).fail = true;
    EXPECT_EQ(a.offered(make_step(StepKind::fail_gets_old, B1)) != nullptr, timed);
    a.act([](Context& context) { clear_failure_if_needed(context, B1); });
    EXPECT_FALSE(a.record(B1).fail);
    EXPECT_TRUE(a.asked.save && a.asked.update_state);
  }
}

TEST(Gossip, CompletesHandshakeAndCopiesFlags) {
  Bench a(A, failing_lab("redis-7.2"));
  a.config().nodes[D].handshake = true;
  hears_gossip(a, B, {.node = D, .pfail = true});
  EXPECT_FALSE(a.record(D).handshake);
  EXPECT_TRUE(a.record(D).pfail);
  EXPECT_EQ(a.record(D).shard, D);
  EXPECT_FALSE(a.remembers(D).fail_is_old);
  a.config().nodes.erase(D);
  hears_gossip(a, B, {.node = D, .fail = true});
  EXPECT_TRUE(a.remembers(D).fail_is_old);
}

TEST(Election, FsyncsConfigOnVoteRequest) {
  Bench a1(A1);
  master_fails(a1);
  a1.take(kBegin);
  a1.take(kDue);
  EXPECT_TRUE(a1.asked.save && a1.asked.fsync && a1.asked.update_state);
}

TEST(Rank, RequiresTimedGuards) {
  Bench a1(A1);
  a1.config().nodes[D] = {.replica = true, .master = A};
  a1.state.memory.peers[D].offset = 9;
  master_fails(a1);
  a1.take(kBegin);
  a1.act([](Context& context) { election_step(context); });
  EXPECT_EQ(a1.state.memory.election.rank, 0);
}

TEST(Rank, UsesIdOnlyToBreakOffsetTies) {
  Bench b1(B1, failing_lab("valkey-8.0"), true);
  b1.record(A1).master = B;
  b1.state.memory.offset = 5;
  EXPECT_EQ(election_rank(b1.state, *b1.settings), 0);
  master_fails(b1, B);
  b1.take(kBegin);
  b1.act([](Context& context) { election_step(context); });
  EXPECT_TRUE(b1.effects.rearmed.empty());  // nothing has changed
}

TEST(Vote, IsGrantedRightAfterStartupBeforeValkey9) {
  Bench b(B, failing_lab(), true);
  master_fails(b);
  b.state.memory.state_ok = false;
  b.state.memory.rejoins = Rejoins::after_start;
  const protocol::Packet request = with_type(b.header_of(A1), PacketType::auth_request);
  b.act([&](Context& context) { on_auth_request(context, request); });
  EXPECT_EQ(b.packets_of(PacketType::auth_ack), 1u);
}

TEST(Vote, RecordsRecentVoteOnlyWithTimedGuards) {
  Bench b(B);
  master_fails(b);
  const protocol::Packet request = with_type(b.header_of(A1), PacketType::auth_request);
  b.act([&](Context& context) { on_auth_request(context, request); });
  EXPECT_EQ(b.packets_of(PacketType::auth_ack), 1u);
  EXPECT_FALSE(b.remembers(A).voted_recently);
}

TEST(Takeover, RestoresClusterStateImmediately) {
  Bench a1(A1);
  master_fails(a1);
  ASSERT_FALSE(a1.state.memory.state_ok);
  a1.act([](Context& context) {
    take_over(context);
    EXPECT_TRUE(context.memory().state_ok);  // updated immediately, not in before-sleep
  });
}

TEST(ManualFailover, ReplicaDoesNotPauseAndTimesOutSilentlyWithTimedGuards) {
  for (const bool timed : {false, true}) {
    Bench a1(A1, failing_lab(), timed);
    a1.state.memory.manual.running = true;
    EXPECT_FALSE(writes_are_paused(a1.state));
    a1.take(make_step(StepKind::manual_ends));
    EXPECT_EQ(a1.effects.outputs.size(), timed ? 0u : 1u);
    Bench a(A, failing_lab(), timed);
    a.state.memory.manual.running = true;
    EXPECT_TRUE(writes_are_paused(a.state));
    a.take(make_step(StepKind::manual_ends));
    EXPECT_TRUE(a.effects.outputs.empty());
  }
}

TEST(Identity, AddressResolvesToFirstUnknownIdentity) {
  Bench a(A);
  const auto at = [&](std::uint16_t port) {
    return identity_at(a.state, *a.settings, "127.0.0.1", port);
  };
  EXPECT_EQ(at(7003), D);  // C is already known; a hard reset would turn it into D
  EXPECT_EQ(at(7002), B);
  EXPECT_EQ(at(7999), kNoNode);
  a.config().nodes.erase(C);
  EXPECT_EQ(at(7003), C);
}

TEST(Handshake, StartsWithPingToUnknownNode) {
  for (const Heartbeats kind : {Heartbeats::merged, Heartbeats::ping_pong}) {
    LabOptions options = failing_lab("redis-7.2");
    options.heartbeats = kind;
    Bench a(A, options);
    a.state.memory.peers[D].no_link = true;
    a.take(make_step(StepKind::membership_expires, D, 2));
    EXPECT_TRUE(a.record(D).handshake);
    EXPECT_EQ(a.record(D).shard, D);
    EXPECT_FALSE(a.remembers(D).no_link);
    ASSERT_EQ(a.sent_to(D).size(), 1u);
    EXPECT_EQ(a.sent_to(D)[0].header.type,
              kind == Heartbeats::merged ? PacketType::heartbeat : PacketType::ping);
  }
}

TEST(Handshake, ExpiresOnlyWhileInProgress) {
  Bench a(A);
  a.act([](Context& context) { expire_handshake(context, B); });
  EXPECT_EQ(a.config().nodes.count(B), 1u);
  a.record(B).handshake = true;
  a.take(make_step(StepKind::membership_expires, B, 1));
  EXPECT_EQ(a.config().nodes.count(B), 0u);
}

TEST(Forget, SavesConfigAndExpiresWithoutHandshake) {
  Bench a(A);
  a.act([](Context& context) { forget_node(context, B1); });
  EXPECT_TRUE(a.asked.save && a.asked.update_state);
  a.take(make_step(StepKind::membership_expires, B1, 0));
  EXPECT_TRUE(a.state.memory.blacklist.empty());
  EXPECT_EQ(a.config().nodes.count(B1), 0u);
  protocol::Packet packet = a.header_of(B);
  packet.forgotten = {D};
  a.act([&](Context& context) { process_forgotten(context, packet); });
  EXPECT_TRUE(a.state.memory.blacklist.empty());  // an unknown node is not blacklisted
}

TEST(ReplicaMigration, TakesReplicaFromMasterWithMostReplicas) {
  Bench b1(B1);
  b1.config().nodes[D] = {.replica = true, .master = B};
  b1.state.memory.peers[C].migrate_target = true;
  // A1 has the smallest id, but A would be left without a replica.
  EXPECT_EQ(replica_migration_targets(b1.state, *b1.settings), std::vector<NodeId>{C});
  for (const NodeId lost : {B1, D}) b1.record(lost).master = kNoNode;  // their master is unknown
  EXPECT_TRUE(replica_migration_targets(b1.state, *b1.settings).empty());
  for (const NodeId lost : {B1, D}) b1.record(lost).master = B;
  auto changed = std::make_shared<NodeSettings>(*b1.settings);
  changed->failure_detection = false;
  b1.settings = changed;
  EXPECT_TRUE(replica_migration_targets(b1.state, *b1.settings).empty());
}

TEST(FailoverTimer, IsDisabledAfterManualFailoverRequestsVotes) {
  Bench a1(A1, failing_lab(), true);
  a1.state.memory.manual = {.running = true, .can_start = true, .offset_known = true};
  a1.state.memory.election = {.scheduled = true, .due = true, .sent = true};
  EXPECT_EQ(a1.offered(kBegin), nullptr);
}

TEST(FailoverTimer, UsesBudgetOnlyToStartElection) {
  Bench a1(A1);
  master_fails(a1);
  a1.state.memory.election = {.scheduled = true, .due = true};
  ASSERT_NE(a1.offered(kBegin), nullptr);
  EXPECT_EQ(a1.offered(kBegin)->budget, sim::kNoBudget);
}

TEST(ClusterStateTimer, RunsImmediatelyOnReplicaOrSizeChange) {
  const sim::StepCode evaluates = make_step(StepKind::may_be_ok, std::uint32_t{0}, 1);
  Bench a1(A1, failing_lab(), true);
  a1.state.memory.state_ok = false;
  a1.state.memory.rejoins = Rejoins::after_minority;
  EXPECT_NE(a1.offered(evaluates), nullptr);
  Bench a(A, failing_lab(), true);
  a.state.memory.state_ok = false;
  a.state.memory.rejoins = Rejoins::after_minority;
  EXPECT_EQ(a.offered(evaluates), nullptr);
  a.state.memory.size = 2;
  EXPECT_NE(a.offered(evaluates), nullptr);
  a.take(evaluates);
  EXPECT_EQ(a.state.memory.rejoins, Rejoins::after_minority);
}

TEST(IncomingMeet, RequiresUnknownNodeWithoutLink) {
  Bench a(A);
  a.state.memory.peers[B].no_link = true;
  a.state.memory.peers[D].offset = 3;
  EXPECT_EQ(a.offered(make_step(StepKind::membership_expires, B, 2)), nullptr);
  EXPECT_EQ(a.offered(make_step(StepKind::membership_expires, D, 2)), nullptr);
}

}  // namespace
}  // namespace slotlab::node
