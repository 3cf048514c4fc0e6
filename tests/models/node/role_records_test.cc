// Tests what changes with the recorded master of a node, and the queries on the node table.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "models/node/ownership/slot_table.h"
#include "tests/models/node/claim_helpers.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace role_records_test {

using namespace claim_helpers;

void follow(Harness& node, NodeId master) {
  node.run_handler([&](Context& context) { set_my_master(context, {.master = master}); });
}

void forget(Harness& node, NodeId other) {
  node.run_handler([&](Context& context) { del_node(context, other); });
}

bool in_same_shard(Harness& node, NodeId one, NodeId other) {
  return same_shard({node.state, *node.settings, node.effects}, one, other);
}

// Redis 7.0, clusterNodeRemoveSlave.
TEST(MigrateToFlag, IsClearedWithLastReplica) {
  Harness c(C);
  c.receive(make_role(c, A1, B));
  c.state.memory.peers[B].migrate_target = true;
  forget(c, A1);
  EXPECT_TRUE(c.peer(B).migrate_target);
  c.receive(make_role(c, B1, A));
  EXPECT_FALSE(c.state.memory.peers.contains(B));  // default entries are not stored
}

// Redis 7.0, freeClusterNode.
TEST(MigrateToFlag, IsClearedIfOnlyReplicaIsForgotten) {
  Harness c(C);
  c.state.memory.peers[B].migrate_target = true;
  forget(c, B1);
  EXPECT_FALSE(c.peer(B).migrate_target);
}

// Redis 7.0, the role change in clusterProcessPacket.
TEST(MigrateToFlag, IsClearedByDemotion) {
  Harness c(C);
  c.state.memory.peers[B].migrate_target = true;
  c.state.memory.peers[B].voted_recently = true;
  c.receive(make_role(c, B, A));
  EXPECT_FALSE(c.peer(B).migrate_target);
  EXPECT_TRUE(c.peer(B).voted_recently);
}

// Redis 7.0, clusterDelNode.
TEST(NodeTableChange, ForgettingTargetClosesMigratingSlot) {
  Harness a(A);
  a.setslot("7 MIGRATING B");
  forget(a, B);
  EXPECT_EQ(a.config().migrating_to[kSlot7], kNoNode);
}

// Redis 7.0, clusterDelNode.
TEST(NodeTableChange, ForgettingOtherNodeKeepsOpenSlot) {
  Harness a(A);
  a.setslot("7 MIGRATING B");
  forget(a, C);
  EXPECT_EQ(a.config().migrating_to[kSlot7], B);
}

// Model only: Todo::reconcile_jobs.
TEST(NodeTableChange, MovingSlotsToSuccessorChecksJobs) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::streaming);
  b.receive(make_role(b, A, A1));
  EXPECT_EQ(b.owner(kSlot7), A1);
  EXPECT_TRUE(b.todo.reconcile_jobs);
}

// clusterProcessPingExtensions: Redis 7.0 skips the extension, which it does not know.
TEST(NodeTableChange, AnnouncedShardIdOfMasterIsRecordedSinceRedis72) {
  for (const std::string dialect : {"redis-7.0", "redis-7.2", "valkey-9"}) {
    TestNode c(C, {.dialect = dialect});
    protocol::Packet packet = c.heartbeat_from(B);
    packet.shard = D;
    c.receive(packet);
    EXPECT_EQ(c.record(B).shard, dialect == "redis-7.0" ? kNoNode : D) << dialect;
  }
}

// Redis 7.0, clusterSetMaster.
TEST(ChangeOfMaster, IsNotBroadcastByRedis70) {
  Harness b(B, {.slots_b = {}});
  follow(b, A);
  EXPECT_TRUE(b.sent_to(C).empty());
}

// Redis 8.6 cancels the task of a master that becomes a replica.
TEST(ChangeOfMaster, CancelsImport) {
  MigrationHarness b(B, "redis-8");
  b.config().owner[kAnchorB] = C;
  b.set_phase(JobPhase::streaming);
  follow(b, C);
  EXPECT_EQ(b.job().phase, JobPhase::cancelled);
}

// Valkey 8.0, full_sync_required in replicationSetPrimary. Redis keeps its replication ID, which
// the model drops if no node of the new shard can have it.
TEST(ChangeOfMaster, KeepsReplicationIdOnlyWithinRedisShard) {
  const struct {
    const char* dialect;
    NodeId master;
    bool keeps_id;
  } cases[] = {{"redis-7.2", D, true}, {"redis-7.2", B, false}, {"valkey-8.0", D, false}};
  for (const auto& each : cases) {
    Harness a1(A1, failover_options(each.dialect));
    a1.config().nodes[D].shard = A;
    EXPECT_EQ(a1.run_text("CLUSTER REPLICATE " + hex_id(each.master)), "OK");
    EXPECT_EQ(a1.state.memory.history.id.is_set(), each.keeps_id) << each.dialect;
  }
}

// Redis 7.0, data_age in clusterHandleSlaveFailover: repl_down_since is 0 on a former master, and
// the current time on a replica that has just left its master.
TEST(ChangeOfMaster, OnlyFormerMasterMustSyncBeforeElection) {
  for (const NodeId me : {B, B1}) {
    Harness node(me, {.replicas = true, .slots_b = {}});
    follow(node, A);
    EXPECT_EQ(node.state.memory.data_too_old, me == B);
  }
}

// Redis 7.0, isSlotUnclaimed.
TEST(NodeTableQuery, UnassignedSlotIsUnclaimed) {
  TestNode a(A, {.slots_b = {}});
  EXPECT_TRUE(is_unclaimed({a.state, *a.settings, a.effects}, kAnchorB));
}

// Redis 7.0, the search for an UPDATE in clusterProcessPacket.
TEST(NodeTableQuery, NewerOwnerSkipsSenderAndUnassignedSlots) {
  Harness a(A, TestOptions{});
  forget(a, C);
  sim::Effects effects;
  const Context context{a.state, *a.settings, effects};
  EXPECT_EQ(find_newer_owner(context, make_set(kAnchorB, 3), 0, B), A);
}

// Valkey 8.0, nodeEpoch.
TEST(NodeTableQuery, ReplicaOfUnknownMasterHasOwnEpoch) {
  TestNode a(A);
  EXPECT_EQ(find_shard_epoch(a.config(), {.replica = true, .config_epoch = 5}), 5u);
}

// Valkey 8.0, createClusterNode and areInSameShard: a new record has a random shard ID.
TEST(NodeTableQuery, RandomShardIdIsSharedOnlyWithReplicasThatCopiedIt) {
  Harness c(C, failover_options("valkey-8.0"));
  c.record(A).shard = c.record(B).shard = c.record(B1).shard = kNoNode;
  EXPECT_TRUE(in_same_shard(c, B, B1));
  EXPECT_FALSE(in_same_shard(c, A, B));
  EXPECT_FALSE(in_same_shard(c, A, A1));
}

// Model only: same_shard.
TEST(NodeTableQuery, ForgottenNodeIsInNoShard) {
  Harness c(C, failover_options("valkey-8.0"));
  forget(c, B1);
  EXPECT_FALSE(in_same_shard(c, B, B1));
  EXPECT_FALSE(in_same_shard(c, B1, B));
}

// Model only: same_shard.
TEST(NodeTableQuery, DialectWithoutShardIdsComparesOnlyMasters) {
  Harness c(C, failover_options("redis-7.2"));
  c.receive(make_claim(c, A1, 4, {kAnchorA, kSlot7}));
  EXPECT_TRUE(in_same_shard(c, A, A1));
  c.settings = test_settings(failover_options("redis-7.0"));
  EXPECT_FALSE(in_same_shard(c, A, A1));
}

}  // namespace role_records_test
}  // namespace slotlab::node
