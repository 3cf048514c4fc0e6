// Tests what a snapshot contains, and how a replica loads or rejects it.
#include <gtest/gtest.h>

#include "tests/models/node/replication_harness.h"

namespace slotlab::node {
namespace full_sync_test {

using namespace replication_harness;

using protocol::SyncData;

// Redis 7.0.15, readSyncBulkPayload: the replica flushes its data and loads the RDB file.
TEST(SnapshotTransfer, ReplacesKeysAndExpiries) {
  Server a(A), a1(A1);
  a.call({"SET", kKey, "v", "PX", "5000"});
  a1.put_key(kSlot7, kOtherKey);
  a1.full_sync_with(a);
  EXPECT_EQ(a1.state.expires.at(kKey).ttl_ms, 5000u);
  EXPECT_TRUE(a1.has_reason("remove-key/sync"));
  EXPECT_TRUE(a1.has_reason("store-key/sync"));
}

// syncCommand creates an ID only with the backlog, and readSyncBulkPayload copies it.
TEST(SnapshotTransfer, GivesTheReplicaAStableReplicationId) {
  Server a(A), a1(A1);
  a.reboot();
  EXPECT_FALSE(a1.sync_with(a));
  Server(A1).full_sync_with(a);
  EXPECT_TRUE(a1.sync_with(a));
}

// migrateCommand uses synchronous I/O, so the master serves nothing else.
TEST(SnapshotTransfer, DoesNotStartDuringMigrate) {
  Server a(A), a1(A1);
  a.memory().migration.emplace();
  a1.full_sync_with(a);
  EXPECT_TRUE(needs_full_sync(a1.state));
}

// Redis 8.6.2, rdbSaveDb.
TEST(SnapshotTransfer, OmitsKeysThatAwaitATrim) {
  Server a(A, "redis-8"), a1(A1, "redis-8");
  a.call({"SET", kKey, "v", "PX", "5000"});
  a.config().owner[kSlot7] = B;
  a.state.jobs.pending_trims.add(kSlot7);
  a1.full_sync_with(a);
  EXPECT_FALSE(a1.has_key());
  EXPECT_TRUE(a1.state.expires.empty());
}

// In Valkey 9.1.0, a snapshot has the name and slots of each running import.
TEST(SnapshotTransfer, IncludesValkeyImportsButNoExports) {
  for (const NodeId id : {A, B}) {
    Server master(id, "valkey-9"), replica(id == A ? A1 : B1, "valkey-9");
    master.set_phase(JobPhase::streaming);
    replica.full_sync_with(master);
    EXPECT_EQ(master.sent<protocol::ReplicatedJob>(replica.me()).size(), id == B ? 1u : 0u);
    EXPECT_EQ(hides_keys(replica.state.jobs, kSlot7), id == B);
  }
}

// A Redis 8 replica lists the tasks that it ended as a master. It learns the others from its
// master.
TEST(SnapshotTransfer, KeepsOnlyFinishedRedisTasks) {
  for (const JobPhase phase : {JobPhase::replicated, JobPhase::done}) {
    Server b(B, "redis-8"), b1(B1, "redis-8");
    b1.set_phase(phase).is_import = true;
    b1.full_sync_with(b);
    EXPECT_EQ(b1.state.jobs.list.size(), phase == JobPhase::done ? 1u : 0u);
  }
}

// Observed on Valkey 9.1.0: CLUSTER GETSLOTMIGRATIONS is empty on a former master after its sync.
TEST(SnapshotTransfer, DiscardsFinishedValkeyJobs) {
  Server b(B, "valkey-9"), b1(B1, "valkey-9");
  b1.set_phase(JobPhase::done);
  b1.full_sync_with(b);
  EXPECT_TRUE(b1.state.jobs.list.empty());
}

// Model only: replication.h, which cites replicaRdbVersion of Valkey 9.1.0.
TEST(SnapshotTransfer, UsesTheRdbVersionOfAnOlderReplicaSinceValkey91) {
  const struct {
    const char *master, *replica;
    int version;
  } cases[] = {{"valkey-9", "valkey-9", 80},
               {"valkey-9", "valkey-8.0", 11},
               {"valkey-9.0", "valkey-8.0", 80}};
  for (const auto& each : cases) {
    Server a(A, each.master), a1(A1, each.replica);
    a1.full_sync_with(a);
    EXPECT_EQ(a.sent<SyncData>(A1).at(0).rdb_version, each.version) << each.master << each.replica;
  }
}

// Redis 7.0.15, readSyncBulkPayload calls replicationAttachToNewMaster and emptyData before
// rdbLoad.
TEST(SnapshotLoading, NewerRdbVersionLeavesTheReplicaEmpty) {
  Server a(A, "redis-7.4"), a1(A1);
  a.call({"SET", kKey, "v", "PX", "5000"});
  a1.read_from(a);
  const Caller watcher{.actor = Server::kClient};
  a1.memory().connections[watcher].watched = {kKey};
  a1.full_sync_with(a);
  EXPECT_TRUE(a1.has_reason("remove-key/sync"));
  EXPECT_TRUE(a1.state.expires.empty());
  EXPECT_TRUE(a1.memory().connections[watcher].dirty_cas);
  EXPECT_FALSE(a1.memory().history.id.is_set());
  EXPECT_EQ(a1.memory().offset, 0u);
}

// Model only: replication.h.
TEST(SnapshotLoading, IsImmediateWithoutOpenSlots) {
  for (const char* dialect : {"redis-7.2", "valkey-8.0"}) {
    Server a(A, dialect), a1(A1, "valkey-8.0");
    a.write();
    a1.full_sync_with(a);
    EXPECT_TRUE(a1.has_key()) << dialect;
  }
}

// Returns A1 after it has received a snapshot in which slot 7 has a key and is migrating.
Server receive_open_slot(Server& a, const char* dialect = "valkey-8.0", NodeId target = B) {
  Server a1(A1, dialect);
  a.write();
  a.config().nodes[target];
  a.config().migrating_to[kSlot7] = target;
  a1.full_sync_with(a);
  return a1;
}

// Redis has no clusterDecodeOpenSlotsAuxField.
TEST(SnapshotLoading, RedisIgnoresOpenSlots) {
  Server a(A, "valkey-8.0"), a1 = receive_open_slot(a, "redis-7.2");
  a1.fire(make_step(StepKind::load_snapshot));
  EXPECT_TRUE(a1.config().migrating_to.is_all(kNoNode));
}

// Valkey 8.0, clusterDecodeOpenSlotsAuxField creates a node without an address.
TEST(SnapshotLoading, HasNoLinkToAnUnknownTarget) {
  Server a(A, "valkey-8.0"), a1 = receive_open_slot(a, "valkey-8.0", D);
  a1.fire(make_step(StepKind::load_snapshot));
  EXPECT_TRUE(a1.peer(D).no_link);
  EXPECT_TRUE(a1.steps(StepKind::load_snapshot).empty());
}

// readSyncBulkPayload creates the master's client only after it has loaded the file.
TEST(SnapshotLoading, PrecedesTheStream) {
  Server a(A, "valkey-8.0"), a1 = receive_open_slot(a);
  a1.configure().uses_wait = true;
  a.call({"SET", kKey, "later"});
  a1.read_from(a);
  EXPECT_EQ(a1.state.keys[kSlot7], (Keys{{kKey, "later"}}));
  EXPECT_EQ(a1.sent<protocol::ReplicationAck>(A).size(), 1u);
  EXPECT_TRUE(a1.steps(StepKind::load_snapshot).empty());
}

// readSyncBulkPayload calls cancelReplicationHandshake after a read error.
TEST(SnapshotLoading, EndsWithTheLink) {
  Server a(A, "valkey-8.0"), a1 = receive_open_slot(a);
  a1.lose_link(A);
  EXPECT_TRUE(a1.steps(StepKind::load_snapshot).empty());
  EXPECT_FALSE(a1.memory().snapshot.has_value());
}

// replicationGetSlaveOffset: the former offset belongs to another stream.
TEST(SnapshotLoading, DelaysAManualFailover) {
  Server a(A, "valkey-8.0"), a1 = receive_open_slot(a);
  a1.memory().offset = a1.memory().manual.master_offset = a.memory().offset;
  EXPECT_FALSE(has_reached_paused_offset(a1.state));
  a1.fire(make_step(StepKind::load_snapshot));
  EXPECT_TRUE(has_reached_paused_offset(a1.state));
}

// Model only: handover_hooks.h, throughout this suite.
TEST(HandoverSnapshot, TransfersTheTargetOfASlot) {
  Server a(A, "handover"), a1(A1, "handover");
  InitialView view;
  view.migrating_to[kSlot7] = B;
  a.start_with(view);
  a1.full_sync_with(a);
  EXPECT_EQ(a1.config().handover->slots[kSlot7].target, B);
}

TEST(HandoverSnapshot, IsRefusedToANonMember) {
  Server a(A, "handover"), a1(A1, "handover");
  a.config().handover->roster.erase(A1);
  a1.full_sync_with(a);
  EXPECT_TRUE(a.sent<SyncData>(A1).empty());
}

TEST(HandoverSnapshot, IsRequestedWithGossip) {
  Server a1(A1, "handover");
  a1.lose_link(A);
  a1.fire(make_step(StepKind::full_sync, A));
  EXPECT_TRUE(a1.sent<protocol::SyncRequest>(A).at(0).handover.has_value());
}

TEST(HandoverSnapshot, InvalidatesTheStreamOfAFormerProcess) {
  Server former(A, "handover"), a = former, a1(A1, "handover");
  former.write();
  a.reboot();
  a1.sync_with(a);
  a1.read_from(former);
  EXPECT_FALSE(a1.has_key());
}

}  // namespace full_sync_test
}  // namespace slotlab::node
