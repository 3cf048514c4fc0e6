// Tests the end of replication links, and cluster-replica-validity-factor. The server functions are
// those of Redis 7.0.15.
#include <gtest/gtest.h>

#include "tests/models/node/replication_harness.h"

namespace slotlab::node {
namespace replication_links_test {

using namespace replication_harness;

using protocol::Disconnected;

// freeClient removes a replica. The model tracks that only if a command can count the replicas.
TEST(ReplicationLink, ResetDetachesOnlyThatReplica) {
  for (const auto option : {&NodeSettings::uses_wait, &NodeSettings::mixed_versions}) {
    for (const bool on : {false, true}) {
      Server a(A);
      a.configure().*option = on;
      a.lose_link(B);
      EXPECT_TRUE(a.memory().attached.contains(A1));
      a.lose_link(A1);
      EXPECT_EQ(a.memory().attached.empty(), on);
    }
  }
}

// freeClient calls replicationCacheMaster, which leads to a reconnection, only for the master.
TEST(ReplicationLink, ReplicaReconnectsOnlyIfItsMasterResets) {
  Server a1(A1);
  a1.lose_link(B);
  EXPECT_FALSE(needs_full_sync(a1.state));
  a1.lose_link(A);
  EXPECT_TRUE(needs_full_sync(a1.state));
}

// replicationCron closes the connection after repl-timeout.
TEST(ReplicationLink, TimeoutMakesTheReplicaReconnect) {
  Server a(A, "valkey-8.0"), a1(A1, "valkey-8.0");
  a.fire(make_step(StepKind::detached, A1, kLinkTimeout));
  a1.read_from(a);
  EXPECT_TRUE(needs_full_sync(a1.state));
}

// Returns A with an older replica that is loading a snapshot over its second connection.
Server make_master_of_loading_replica() {
  Server a(A, "valkey-8.0"), a1(A1, "redis-7.2");
  a.configure().uses_wait = true;
  a.write();
  a1.memory().master_connection = 1;
  a1.full_sync_with(a);
  return a;
}

void demote(Server& a) {
  Server a1(A1, a.settings->dialect.name);
  a1.promote();
  a.receive(a1.heartbeat_from(A1));
}

// Model only: VolatileState has these entries only for attached replicas.
TEST(ReplicationLink, LeavesNoStateAfterItEnds) {
  for (const bool by_demotion : {false, true}) {
    Server a = make_master_of_loading_replica();
    a.memory().pending.emplace_back().acknowledged.insert(A1);
    if (by_demotion) {
      demote(a);
    } else {
      a.lose_link(A1);
    }
    EXPECT_TRUE(a.memory().syncing.empty());
    EXPECT_TRUE(a.memory().without_setslot.empty());
    EXPECT_TRUE(a.memory().acknowledged.empty());
    EXPECT_TRUE(a.memory().replica_connections.empty());
    EXPECT_TRUE(a.memory().pending.at(0).acknowledged.empty());
  }
}

// Valkey 8.0, clusterCommandSetSlot reads replica_version from the current connection.
TEST(ReplicationLink, UpgradedReplicaCountsForSetslot) {
  Server a = make_master_of_loading_replica();
  ASSERT_TRUE(Server(A1, "valkey-8.0").sync_with(a));
  EXPECT_EQ(count_setslot_replicas(a.state), 1u);
}

// Model only: equivalent states must be equal, so that a search merges them.
TEST(ReplicationLink, ReconnectionRestoresTheMastersState) {
  Server a(A);
  Server(A1).sync_with(a);
  EXPECT_TRUE(a.state == Server(A).state);
}

// Each connection is a client of its own on a server.
TEST(ReplicationLink, LateCloseDoesNotEndTheNextConnection) {
  Server a(A), a1(A1);
  for (int i = 0; i < 2; ++i) {
    a1.run("CLUSTER REPLICATE B");
    const Server closing = a1;
    Server prompt = a;
    prompt.read_from(closing);
    EXPECT_TRUE(prompt.memory().attached.empty());
    a1.run("CLUSTER REPLICATE A");
    a1.sync_with(a);
    a.read_from(closing);
    EXPECT_TRUE(a.memory().attached.contains(A1));
  }
}

// replicationSetMaster calls disconnectAllBlockedClients.
TEST(ReplicationLink, DemotionUnblocksClients) {
  Server a(A);
  a.call({"BLPOP", kKey, "0"});
  demote(a);
  EXPECT_TRUE(a.last_reply().text.starts_with("UNBLOCKED"));
}

// replicationUnsetMaster frees the master's client. The model reports that only if it can matter.
TEST(ReplicationLink, PromotionNotifiesAMasterThatCountsReplicas) {
  for (const bool uses_wait : {false, true}) {
    Server a1(A1);
    a1.configure().uses_wait = uses_wait;
    a1.promote();
    EXPECT_EQ(a1.sent<protocol::ReplicaDetach>(A).size(), uses_wait ? 1u : 0u);
  }
}

// replicationUnsetMaster calls disconnectSlaves.
TEST(ReplicationLink, PromotionDisconnectsSubReplicas) {
  Server a1(A1);
  a1.record(B1).master = A1;
  a1.promote();
  EXPECT_EQ(a1.sent<Disconnected>(B1).size(), 1u);
  EXPECT_TRUE(a1.sent<Disconnected>(B).empty());
}

Server make_timed(NodeId me, std::uint16_t factor) {
  Server server(me);
  server.configure().timed_guards = true;
  server.configure().replica_validity_factor = factor;
  return server;
}

// clusterHandleSlaveFailover compares the age less 15 s with 10 s + 15 s * factor. The age counts
// from repl_down_since once a silent link has timed out after 60 s.
TEST(ReplicaValidity, LimitDependsOnTheFactor) {
  const struct {
    std::uint16_t factor;
    std::uint64_t closed_s, silent_s;
  } cases[] = {{1, 40, 40}, {10, 175, 235}};
  for (const auto& each : cases) {
    const EnabledSteps steps = make_timed(A1, each.factor).steps(StepKind::validity_timeout);
    ASSERT_EQ(steps.size(), 2u);
    EXPECT_EQ(steps[0].guard, sim::Guard::dead);
    EXPECT_EQ(steps[0].delay_min.us, sim::seconds(each.closed_s).us);
    EXPECT_EQ(steps[1].guard, sim::Guard::unresponsive);
    EXPECT_EQ(steps[1].delay_min.us, sim::seconds(each.silent_s).us);
  }
}

// Model only.
TEST(ReplicaValidity, TimerNeedsClocksAFactorAndAMaster) {
  for (const Server& server : {Server(A1), make_timed(A1, 0), make_timed(A, 10)})
    EXPECT_TRUE(server.steps(StepKind::validity_timeout).empty());
}

// clusterHandleSlaveFailover: a connected replica uses the time of the last interaction.
TEST(ReplicaValidity, DataIsTooOldUntilTheNextSync) {
  for (const bool partial : {false, true}) {
    Server a(A), a1 = make_timed(A1, 1);
    a1.configure().partial_resync = partial;
    a1.fire(make_step(StepKind::validity_timeout, A, kLinkTimeout));
    EXPECT_TRUE(a1.memory().data_too_old);
    EXPECT_TRUE(needs_full_sync(a1.state));
    EXPECT_TRUE(a1.steps(StepKind::validity_timeout).empty());
    a1.sync_with(a);
    EXPECT_FALSE(a1.memory().data_too_old);
  }
}

// repl_down_since starts at 0, and applies only to a replica.
TEST(ReplicaValidity, DataIsTooOldFromARestartToAPromotion) {
  Server a1(A1);
  a1.reboot();
  EXPECT_TRUE(a1.memory().data_too_old);
  a1.promote();
  EXPECT_FALSE(a1.memory().data_too_old);
}

}  // namespace replication_links_test
}  // namespace slotlab::node
