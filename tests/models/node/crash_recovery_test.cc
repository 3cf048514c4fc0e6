// Tests the connections, settings and recorded reasons of a node that crashes and restarts.
#include <gtest/gtest.h>

#include "models/node/persistence/persistence.h"
#include "tests/models/node/replication_harness.h"

namespace slotlab::node {
namespace crash_recovery_test {

using namespace replication_harness;

using protocol::Disconnected;

// The operating system closes the sockets of a process that ends.
TEST(CrashRecovery, DisconnectsABlockedClientOnce) {
  Server a(A);
  a.call({"BLPOP", kKey, "0"});
  a.reboot();
  EXPECT_EQ(a.sent<Disconnected>(Server::kClient).size(), 1u);
  a.reboot();
  EXPECT_TRUE(a.sent<Disconnected>(Server::kClient).empty());
}

// Model only.
TEST(CrashRecovery, DisconnectsPeersIfTheRunUsesTheirConnections) {
  const auto disconnects = [](Server a) {
    a.reboot();
    EXPECT_TRUE(a.sent<Disconnected>(A).empty());
    return !a.sent<Disconnected>(A1).empty();
  };
  EXPECT_FALSE(disconnects(Server(A)));
  EXPECT_TRUE(disconnects(Server(A, "valkey-8.0")));
  for (const auto option :
       {&NodeSettings::data_links, &NodeSettings::uses_wait, &NodeSettings::mixed_versions}) {
    Server a(A);
    a.configure().*option = true;
    EXPECT_TRUE(disconnects(a));
  }
}

// Redis 7.0.15, clusterLinkConnectHandler. Merged heartbeats are steps of their own.
TEST(CrashRecovery, PingsEachPeer) {
  for (const Heartbeats heartbeats : {Heartbeats::merged, Heartbeats::ping_pong}) {
    Server a(A);
    a.configure().heartbeats = heartbeats;
    a.reboot();
    EXPECT_EQ(a.effects.outputs.size(), heartbeats == Heartbeats::merged ? 0u : 4u);
  }
}

// Redis 7.0.15, clusterCron calls clusterUpdateState while the state is FAIL.
TEST(CrashRecovery, EvaluatesTheClusterState) {
  Server a1(A1);
  a1.reboot();
  EXPECT_TRUE(a1.memory().state_ok);
}

// CONFIG SET does not write the configuration file.
TEST(CrashRecovery, UndoesConfigSet) {
  Server a(A);
  a.start_serving();
  a.call({"CONFIG", "SET", "cluster-node-timeout", "2000"});
  EXPECT_EQ(a.settings->node_timeout.us, sim::seconds(2).us);
  a.reboot();
  EXPECT_EQ(a.settings->node_timeout.us, sim::seconds(15).us);
}

// Redis 7.0.15, clusterUpdateMyselfFlags.
TEST(CrashRecovery, TakesNoFailoverFromTheConfigurationFile) {
  Server a1(A1);
  a1.configure().no_failover = {to_actor(A1)};
  a1.reboot();
  EXPECT_TRUE(a1.myself().no_failover);
}

void upgrade(Server& server, Server next) {
  server.configure().mixed_versions = true;
  next.configure().mixed_versions = true;
  server.configure().upgrade = next.settings;
  server.reboot();
}

// Model only: NodeSettings::upgrade.
TEST(CrashRecovery, StartsWithTheUpgradedSettings) {
  Server a1(A1, "redis-6.2"), next(A1);
  next.configure().replica_validity_factor = 0;
  upgrade(a1, next);
  EXPECT_EQ(a1.settings->dialect.name, "redis-7.0");
  EXPECT_FALSE(a1.memory().data_too_old);
  EXPECT_EQ(a1.myself().shard, kNoNode);
}

// Redis 7.4.1, clusterLoadConfig: a replica without a shard ID takes its master's.
TEST(CrashRecovery, AssignsShardIdsOnlyIfTheFileHasNone) {
  Server a1(A1);
  upgrade(a1, Server(A1, "redis-7.4"));
  EXPECT_EQ(a1.record(B).shard, B);
  EXPECT_EQ(a1.record(B1).shard, B);
  a1.promote();
  a1.reboot();
  EXPECT_EQ(a1.myself().shard, A);
}

// Redis 6.2.6, clusterGenNodeDescription writes the master's epoch, and clusterLoadConfig reads it.
TEST(CrashRecovery, ReplicaLoadsItsMastersEpochInRedis62) {
  Server b1(B1, "redis-6.2");
  b1.reboot();
  EXPECT_EQ(b1.myself().config_epoch, 2u);
}

// The page cache outlives the process.
TEST(CrashRecovery, ProcessKillKeepsAnUnsyncedFile) {
  Server a(A);
  a.configure().power_loss = true;
  a.config().migrating_to[kSlot7] = B;
  a.run_handler([](Context& context) { save_config(context, false); });
  a.reboot();
  EXPECT_EQ(a.config().migrating_to[kSlot7], B);
}

// Model only: under `handover`, the reply to an interrupted MIGRATE must not match a later one.
TEST(CrashRecovery, OnlyHandoverKeepsAnUnusedConnectionId) {
  const struct {
    const char* dialect;
    bool migrating;
    std::uint32_t next;
  } cases[] = {{"handover", true, 4}, {"handover", false, 3}, {"redis-7.0", true, 0}};
  for (const auto& each : cases) {
    Server a(A, each.dialect);
    a.memory().data_connection = 3;
    if (each.migrating) a.memory().migration.emplace();
    a.kill();
    EXPECT_EQ(a.memory().data_connection, each.next) << each.dialect;
  }
}

// Model only: record_discarded_state().
TEST(CrashReasons, NameEachUnsavedSlotChange) {
  const struct {
    SlotMap DurableState::* map;
    NodeId saved, unsaved;
    const char* reason;
  } cases[] = {{&DurableState::owner, A, B, "take-slot/disk"},
               {&DurableState::owner, B, A, "give-up-slot/disk"},
               {&DurableState::owner, B, C, "list-owner/disk"},
               {&DurableState::importing_from, B, kNoNode, "start-import/disk"},
               {&DurableState::importing_from, kNoNode, B, "end-import/disk"},
               {&DurableState::migrating_to, B, kNoNode, "start-migration/disk"},
               {&DurableState::migrating_to, kNoNode, B, "end-migration/disk"}};
  for (const auto& each : cases) {
    Server a(A);
    DurableState file = *a.state.written;
    (file.*each.map)[kSlot7] = each.saved;
    a.state.written = file;
    (a.config().*each.map)[kSlot7] = each.unsaved;
    a.kill();
    EXPECT_TRUE(a.has_reason(each.reason)) << each.reason;
  }
}

// Model only.
TEST(CrashReasons, NameLostKeys) {
  Server a(A);
  a.configure().persist_keys = false;
  a.write();
  a.kill();
  EXPECT_TRUE(a.has_reason("remove-key/disk"));
}

}  // namespace crash_recovery_test
}  // namespace slotlab::node
