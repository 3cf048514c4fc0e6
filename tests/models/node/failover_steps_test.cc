// Tests when each failover timer is enabled. A timer that would have no effect must be disabled.
#include "models/node/failover/steps.h"

#include <gtest/gtest.h>

#include <set>

#include "models/node/failover/cluster_state.h"
#include "models/node/failover/detection.h"
#include "models/node/failover/replica_migration.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace failover_steps_test {

using sim::Guard;

TEST(Timers, HealthyClusterEnablesOnlySuspicions) {
  Harness a(A);
  for (const sim::EnabledStep& enabled : a.enabled_steps()) {
    EXPECT_EQ(step_kind(enabled.code), StepKind::suspect);
  }
  EXPECT_EQ(a.enabled_steps().size(), 8u);  // four peers, each reachable or not
  TestOptions no_detection = failover_options();
  no_detection.failure_detection = false;
  EXPECT_TRUE(Harness(A, no_detection).enabled_steps().empty());
}

TEST(Timers, FalseSuspicionUsesBudget) {
  Harness a(A);
  const sim::EnabledStep* dead = a.find_step(make_step(StepKind::suspect, B, 0));
  ASSERT_NE(dead, nullptr);
  EXPECT_EQ(dead->guard, Guard::unreachable);
  EXPECT_EQ(dead->budget, sim::kNoBudget);
  EXPECT_TRUE(dead->fair);
  EXPECT_EQ(dead->delay_min, sim::seconds(15));
  const sim::EnabledStep* slow = a.find_step(make_step(StepKind::suspect, B, 1));
  ASSERT_NE(slow, nullptr);
  EXPECT_EQ(slow->guard, Guard::reachable);
  EXPECT_EQ(slow->budget, kSuspicionBudget);
  EXPECT_FALSE(slow->fair);
}

TEST(Timers, AutomaticElectionDoesNotWaitForManualFailover) {
  Harness a1(A1);
  a1.run_handler([](Context& context) { on_fail_packet(context, C, A); });
  a1.take(make_step(StepKind::election_scheduled));
  EXPECT_TRUE(a1.state.memory.election.scheduled);
  EXPECT_FALSE(a1.has_reason("wait/manual"));
}

TEST(Timers, EnabledStepsHaveDistinctCodesAndLabels) {
  Harness a1(A1);
  a1.run_handler([](Context& context) { on_fail_packet(context, C, A); });
  a1.run_handler([](Context& context) { suspect(context, B); });
  a1.run_handler([](Context& context) { on_fail_report(context, B, C); });
  a1.state.memory.blacklist = {D};
  a1.take(make_step(StepKind::election_scheduled));
  ASSERT_EQ(a1.run_text("CLUSTER FAILOVER FORCE"), "OK");
  std::set<sim::StepCode> codes;
  std::set<std::string> texts;
  for (const sim::EnabledStep& enabled : a1.enabled_steps()) {
    EXPECT_LE(enabled.delay_min, enabled.delay_max);
    codes.insert(enabled.code);
    texts.insert(find_handler(enabled.code).text(a1.state, *a1.settings, enabled.code));
  }
  EXPECT_EQ(codes.size(), a1.enabled_steps().size());
  EXPECT_EQ(texts.size(), a1.enabled_steps().size());
}

TEST(Timers, ReportExpiresWhenReporterIsUnreachable) {
  Harness a(A);
  a.run_handler([](Context& context) { on_fail_report(context, B, C); });
  const sim::StepCode expiry = make_step(StepKind::report_timeout, B, 2);
  const sim::EnabledStep* enabled = a.find_step(expiry);
  ASSERT_NE(enabled, nullptr);
  EXPECT_EQ(enabled->guard, Guard::unreachable);
  EXPECT_EQ(enabled->peer, to_actor(C));
  a.take(expiry);
  EXPECT_TRUE(a.state.memory.peers.empty());
}

TEST(Timers, FailFlagOfEmptyMasterAgesOnlyWithTimedGuards) {
  for (const bool timed_guards : {false, true}) {
    Harness a(A, failover_options(), timed_guards);
    a.config().owner.replace(B, B1);  // B was failed over
    a.run_handler([](Context& context) { on_fail_packet(context, C, B); });
    // B may own a slot again when it returns, and then the age of its FAIL flag matters.
    EXPECT_EQ(a.find_step(make_step(StepKind::fail_undo_timeout, B)) != nullptr, timed_guards);
    a.config().owner[kAnchorB] = B;
    EXPECT_NE(a.find_step(make_step(StepKind::fail_undo_timeout, B)), nullptr);
  }
}

TEST(Timers, ReportExpiresByTimeoutWithTimedGuards) {
  Harness a(A, failover_options(), true);
  a.run_handler([](Context& context) { on_fail_report(context, B, C); });
  const sim::StepCode expiry = make_step(StepKind::report_timeout, B, 2);
  ASSERT_NE(a.find_step(expiry), nullptr);
  EXPECT_EQ(a.find_step(expiry)->guard, Guard::none);
  EXPECT_EQ(a.find_step(expiry)->delay_min, sim::seconds(30));
  EXPECT_EQ(a.effects.rearmed, std::vector<sim::StepCode>{expiry});
}

TEST(ClusterState, MasterHasRejoinDelayWithTimedGuards) {
  Harness a(A, failover_options(), true);
  a.run_handler([](Context& context) { suspect(context, B); });
  a.run_handler([](Context& context) { suspect(context, C); });
  EXPECT_FALSE(a.state.memory.state_ok);
  const sim::StepCode rejoin_step = make_step(StepKind::update_cluster_state, std::uint32_t{0}, 0);
  EXPECT_EQ(a.find_step(rejoin_step), nullptr);  // still in a minority
  a.run_handler([](Context& context) { clear_failure_if_needed(context, B); });
  EXPECT_FALSE(a.state.memory.state_ok);
  EXPECT_TRUE(a.has_reason("wait/minority"));
  ASSERT_NE(a.find_step(rejoin_step), nullptr);
  EXPECT_EQ(a.find_step(make_step(StepKind::update_cluster_state, std::uint32_t{0}, 1)), nullptr);
  a.take(rejoin_step);
  EXPECT_TRUE(a.state.memory.state_ok);
}

TEST(ClusterState, MasterHasStartupDelayWithTimedGuards) {
  for (const bool timed_guards : {false, true}) {
    Harness a(A, failover_options(), timed_guards);
    a.crash();
    a.run_handler([](Context& context) { context.todo.update_state = true; });
    EXPECT_EQ(a.state.memory.state_ok, !timed_guards);
  }
}

TEST(ClusterState, UnassignedSlotMattersOnlyWithFullCoverage) {
  for (const bool full : {true, false}) {
    Harness a(A);
    auto changed = std::make_shared<NodeSettings>(*a.settings);
    changed->full_coverage = full;
    a.settings = changed;
    a.config().owner[kSlot7] = kNoNode;
    a.run_handler([](Context& context) { update_state(context); });
    EXPECT_EQ(a.state.memory.state_ok, !full);
  }
}

TEST(ClusterState, UnclaimedSlotCountsAsCovered) {
  Harness a(A);
  a.state.memory.not_claiming.add(kAnchorB);
  a.run_handler([](Context& context) { update_state(context); });
  EXPECT_TRUE(a.state.memory.state_ok);
}

TEST(ClusterState, TimerRecomputesStaleState) {
  Harness a(A);
  a.state.memory.state_ok = false;
  const sim::StepCode update_step = make_step(StepKind::update_cluster_state, std::uint32_t{0}, 1);
  ASSERT_NE(a.find_step(update_step), nullptr);
  a.take(update_step);
  EXPECT_TRUE(a.state.memory.state_ok);
  EXPECT_EQ(a.find_step(update_step), nullptr);
}

TEST(ReplicaMigration, MovesReplicaWithSmallestIdToOrphanedMaster) {
  Harness a1(A1);
  a1.record(B1).master = A;  // A has two replicas, B none
  a1.state.memory.peers[B].migrate_target = true;
  EXPECT_EQ(replica_migration_targets(a1.state, *a1.settings), std::vector<NodeId>{B});
  Harness b1(B1);
  b1.myself().master = A;
  b1.state.memory.peers[B].migrate_target = true;
  EXPECT_TRUE(replica_migration_targets(b1.state, *b1.settings).empty());
  const sim::StepCode move = make_step(StepKind::migrate_replica, B);
  ASSERT_NE(a1.find_step(move), nullptr);
  a1.take(move);
  EXPECT_EQ(a1.myself().master, B);
  EXPECT_FALSE(a1.todo.save);
}

TEST(ReplicaMigration, KeepsLastReplicaOfMaster) {
  Harness a1(A1);
  a1.state.memory.peers[B].migrate_target = true;
  a1.record(B1).master = C;
  EXPECT_TRUE(replica_migration_targets(a1.state, *a1.settings).empty());
}

TEST(Timers, HeartbeatRearmsBothSuspicionTimers) {
  Harness a(A);
  a.receive(a.heartbeat_from(B));
  EXPECT_EQ(a.effects.rearmed, (std::vector<sim::StepCode>{make_step(StepKind::suspect, B, 0),
                                                           make_step(StepKind::suspect, B, 1)}));
}

TEST(ReplicaMigration, TargetsOnlyOrphanedMasters) {
  Harness a1(A1);
  a1.config().nodes[D] = {.replica = true, .master = A};  // A has two replicas, B has one
  EXPECT_TRUE(replica_migration_targets(a1.state, *a1.settings).empty());
  a1.record(B1).pfail = true;
  EXPECT_TRUE(replica_migration_targets(a1.state, *a1.settings).empty());
  a1.record(B1).fail = true;
  EXPECT_EQ(replica_migration_targets(a1.state, *a1.settings), std::vector<NodeId>{B});
  a1.record(B).fail = true;
  EXPECT_TRUE(replica_migration_targets(a1.state, *a1.settings).empty());
}

TEST(ReplicaMigration, IgnoresMasterWhoseLastReplicaLeft) {
  Harness a1(A1);
  a1.state.memory.peers[B].migrate_target = true;
  protocol::Packet moved = a1.heartbeat_from(B1);
  moved.header.replica_of = A;
  a1.receive(moved);
  ASSERT_EQ(a1.record(B1).master, A);
  EXPECT_TRUE(replica_migration_targets(a1.state, *a1.settings).empty());
}

TEST(Gossip, BroadcastMissesNewNodeUntilFirstHeartbeat) {
  Harness a(A);
  protocol::Packet heartbeat = a.heartbeat_from(B);
  heartbeat.gossip = {{.node = D}};
  a.receive(heartbeat);
  a.run_handler(broadcast_pong);
  EXPECT_TRUE(a.sent_to(D).empty());
  a.take(make_step(StepKind::heartbeat, D));
  a.run_handler(broadcast_pong);
  EXPECT_EQ(a.sent_to(D).size(), 1u);
}

TEST(ShardId, ReplicaFollowsItsMaster) {
  Harness a1(A1, failover_options("redis-7.2"));
  protocol::Packet heartbeat = a1.heartbeat_from(A);
  heartbeat.shard = D;
  a1.receive(heartbeat);
  EXPECT_EQ(a1.myself().shard, D);
  EXPECT_TRUE(a1.todo.fsync);
}

TEST(ReplicaMigration, SavesConfigWhenShardChanges) {
  Harness a1(A1, failover_options("redis-7.2"));
  a1.run_handler([](Context& context) { migrate_replica(context, B); });
  EXPECT_TRUE(a1.todo.save);
}

}  // namespace failover_steps_test
}  // namespace slotlab::node
