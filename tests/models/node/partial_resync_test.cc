// Tests replication IDs, the backlog and dump.rdb. The server functions are those of Redis 7.0.15.
#include <gtest/gtest.h>

#include <set>

#include "models/node/replication_history.h"
#include "tests/models/node/replication_harness.h"

namespace slotlab::node {
namespace partial_resync_test {

using namespace replication_harness;

using protocol::ReplicationId;

constexpr ReplicationId kFirstId{.creator = A};

// Returns the number of commands that follow +CONTINUE, or -1 for a full sync.
int count_missed(const Server& master, ReplicationId id, std::uint64_t offset,
                 bool is_ahead = false) {
  protocol::SyncRequest request;
  request.history = id;
  request.offset = offset;
  request.is_ahead = is_ahead;
  const auto missed = read_backlog(master.state, request);
  return missed ? static_cast<int>(missed->size()) : -1;
}

// masterTryPartialResynchronization.
TEST(PartialResync, SendsMissedCommandsAndAttachesTheReplica) {
  Server a(A), a1(A1);
  a.configure().uses_wait = true;
  a.write();
  a1.read_from(a);
  a.lose_link(A1);
  a.write(kOtherKey);
  ASSERT_TRUE(a1.sync_with(a));
  EXPECT_EQ(a.sent<protocol::SyncContinue>(A1).at(0).commands.size(), 1u);
  EXPECT_TRUE(a1.has_key(kOtherKey));
  EXPECT_TRUE(a.memory().attached.contains(A1));
}

// shiftReplicationId and masterTryPartialResynchronization.
TEST(PartialResync, AcceptsTheFormerIdUpToThePromotion) {
  Server a(A), a1(A1);
  a.write();
  a1.read_from(a);
  a1.promote();
  a1.write();
  const ReplicationId second = a1.memory().history.id;
  EXPECT_EQ(count_missed(a1, kFirstId, 0), 2);
  EXPECT_EQ(count_missed(a1, kFirstId, 1), 1);
  EXPECT_EQ(count_missed(a1, kFirstId, 2), -1);
  EXPECT_EQ(count_missed(a1, second, 2), 0);
  EXPECT_EQ(count_missed(a1, second, 3), -1);
  EXPECT_EQ(count_missed(a1, {.creator = B}, 1), -1);
  // PINGs matter only if they take the replica past second_replid_offset.
  EXPECT_EQ(count_missed(a1, kFirstId, 0, true), 2);
  EXPECT_EQ(count_missed(a1, kFirstId, 1, true), -1);
  EXPECT_EQ(count_missed(a1, second, 1, true), 1);
}

// Redis 3.0.7, replicationUnsetMaster frees the backlog.
TEST(PartialResync, DoesNotSurviveAFailoverInRedis30) {
  Server a1(A1, "redis-3.0");
  a1.promote();
  EXPECT_EQ(count_missed(a1, kFirstId, 0), -1);
  EXPECT_FALSE(a1.memory().history.id.is_set());
}

// slaveTryPartialResynchronization shifts the IDs only if the master's has changed.
TEST(PartialResync, DemotedMasterAdoptsTheNewIdOnce) {
  Server a(A), a1(A1);
  a1.promote();
  a.receive(a1.heartbeat_from(A1));
  for (int i = 0; i < 2; ++i) {
    EXPECT_TRUE(a.sync_with(a1));
    EXPECT_EQ(a.memory().history.id, a1.memory().history.id);
    EXPECT_EQ(a.memory().history.previous_id, kFirstId);
  }
}

// Lets A1 and A replace each other `rounds` times, and counts the distinct IDs that A1 has served.
std::size_t count_ids_of_promotions(const char* dialect, bool has_clock, std::size_t rounds) {
  Server a(A, dialect), a1(A1, dialect);
  if (has_clock) a1.configure().clock = [] { return sim::Instant{}; };
  const auto replace = [](Server& master, Server& replica) {
    replica.promote();
    master.receive(replica.heartbeat_from(replica.me()));
    master.sync_with(replica);
  };
  std::set<std::uint16_t> numbers;
  for (std::size_t round = 0; round < rounds; ++round) {
    replace(a, a1);
    EXPECT_EQ(a.memory().history.id.creator, A1);
    numbers.insert(a.memory().history.id.number);
    replace(a1, a);
  }
  return numbers.size();
}

// Model only: kMaxHistories. Redis 7.0 takes a new ID at a promotion, and 3.0 at the next sync.
TEST(PartialResync, RepeatedPromotionsReuseIdsOnlyWithoutAClock) {
  for (const char* dialect : {"redis-3.0", "redis-7.0"}) {
    EXPECT_EQ(count_ids_of_promotions(dialect, /*has_clock=*/false, 40), 12u) << dialect;
    EXPECT_EQ(count_ids_of_promotions(dialect, /*has_clock=*/true, 40), 40u) << dialect;
  }
}

// Model only: append_to_backlog().
TEST(PartialResync, BacklogIsBounded) {
  Server a(A);
  a.run_handler([](Context& context) {
    const auto command = std::make_shared<protocol::ReplicatedCommand>();
    while (context.memory().offset < 8200) {
      ++context.memory().offset;
      append_to_backlog(context, command);
    }
  });
  EXPECT_EQ(count_missed(a, kFirstId, 8200 - 4096), 4096);
  EXPECT_EQ(count_missed(a, kFirstId, 0), -1);
}

// Model only: NodeSettings::partial_resync.
TEST(PartialResync, CanBeDisabled) {
  Server a(A), a1(A1);
  a.configure().partial_resync = a1.configure().partial_resync = false;
  a.write();
  a1.read_from(a);
  EXPECT_TRUE(a1.has_key());
  EXPECT_TRUE(a.memory().history.backlog.empty());
  EXPECT_FALSE(a1.sync_with(a));
  a.memory().attached.clear();
  a.write();
  EXPECT_EQ(a.memory().offset, 1u);
}

// replicationSetMaster connects at once, whereas Redis 3.0 waits for replicationCron.
TEST(PartialResync, IsPromptOnAServedNode) {
  const struct {
    const char* dialect;
    bool has_history, is_prompt;
  } cases[] = {{"redis-7.0", true, true}, {"redis-7.0", false, false}, {"redis-3.0", true, false}};
  for (const auto& each : cases) {
    Server a1(A1, each.dialect);
    a1.start_serving();
    if (each.has_history) {
      a1.lose_link(A);
    } else {
      a1.reboot();
    }
    const sim::EnabledStep step = a1.steps(StepKind::full_sync).at(0);
    EXPECT_LE(step.delay_min.us, step.delay_max.us);
    EXPECT_EQ(step.delay_max < sim::milliseconds(100), each.is_prompt) << each.dialect;
  }
}

// Model only: SyncRequest::is_ahead.
TEST(PartialResync, MayBeAheadOfANewMasterWithMixedVersions) {
  const struct {
    bool mixed;
    NodeId creator;
    std::size_t steps;
  } cases[] = {{true, A1, 2}, {false, A1, 1}, {true, A, 1}, {true, kNoNode, 1}};
  for (const auto& each : cases) {
    Server a1(A1);
    a1.configure().mixed_versions = each.mixed;
    a1.lose_link(A);
    a1.memory().history.id.creator = each.creator;
    EXPECT_EQ(a1.steps(StepKind::full_sync).size(), each.steps) << each.creator;
  }
}

// replicationSetMaster caches the master, whose offset includes PINGs. Valkey 8.0,
// replicationSetPrimary does not if a full sync is required.
TEST(ReplicaOffset, SurvivesAChangeOfShardOnlyInRedis) {
  const struct {
    const char* dialect;
    bool restarted;
    std::uint64_t before, after;
  } cases[] = {{"redis-7.0", false, 5, 5},
               {"redis-7.0", false, 0, 1},
               {"redis-7.0", true, 0, 0},
               {"valkey-8.0", false, 5, 0}};
  for (const auto& each : cases) {
    Server a1(A1, each.dialect);
    if (each.restarted) a1.reboot();
    a1.memory().offset = each.before;
    a1.run("CLUSTER REPLICATE B");
    EXPECT_EQ(a1.memory().offset, each.after) << each.dialect;
    EXPECT_EQ(has_zero_offset(a1.state), each.after == 0);
  }
}

// replicationGetSlaveOffset returns 0 without a master or a cached master.
TEST(ReplicaOffset, MatchesAMasterWithoutAStreamOnlyAtZero) {
  Server a1(A1);
  a1.reboot();
  a1.memory().manual.master_has_no_stream = true;
  EXPECT_TRUE(has_reached_paused_offset(a1.state));
  a1.memory().offset = 1;
  EXPECT_FALSE(has_reached_paused_offset(a1.state));
}

// Returns A1, without an AOF, after a full sync.
Server make_replica_with_dump(Server& a, const char* dialect = "redis-7.0") {
  Server a1(A1, dialect);
  a1.configure().persist_keys = false;
  a1.full_sync_with(a);
  return a1;
}

// readSyncBulkPayload keeps the file, and loadDataFromDisk takes the ID and offset from it.
TEST(ReplicaDump, RestoresTheLastFullSync) {
  Server a(A);
  a.call({"SET", kKey, "v", "PX", "5000"});
  Server a1 = make_replica_with_dump(a);
  a.call({"DEL", kKey});
  a1.read_from(a);
  a1.reboot();
  EXPECT_TRUE(a1.has_key());
  EXPECT_TRUE(a1.state.expires.contains(kKey));
  EXPECT_EQ(a1.memory().offset, 1u);
  EXPECT_TRUE(a1.sync_with(a));
  EXPECT_FALSE(a1.has_key());
}

// The master's periodic PINGs (replicationCron) are not in the file.
TEST(ReplicaDump, IsBehindTheMasterUntilAResync) {
  Server a(A), a1 = make_replica_with_dump(a);
  a1.reboot();
  EXPECT_TRUE(has_zero_offset(a1.state));
  EXPECT_FALSE(has_reached_paused_offset(a1.state));
  Server promoted = a1;
  promoted.promote();
  EXPECT_EQ(count_missed(promoted, kFirstId, 0), -1);
  a1.sync_with(a);
  EXPECT_FALSE(has_zero_offset(a1.state));
}

// loadDataFromDisk: a master never continues under the ID in the file.
TEST(ReplicaDump, DoesNotGiveAMasterItsId) {
  Server a(A), a1 = make_replica_with_dump(a);
  a1.promote();
  a1.reboot();
  EXPECT_NE(a1.memory().history.id, kFirstId);
}

// The RDB field repl-id dates from Redis 4.0.
TEST(ReplicaDump, HasNoIdInRedis30) {
  Server a(A, "redis-3.0"), a1 = make_replica_with_dump(a, "redis-3.0");
  a1.reboot();
  EXPECT_FALSE(a1.sync_with(a));
}

TEST(ReplicaDump, MissingFileLeavesNoHistory) {
  Server a1(A1);
  a1.configure().persist_keys = false;
  a1.reboot();
  EXPECT_TRUE(a1.memory().history == ReplicationHistory{});
}

// Model only: save_dump().
TEST(ReplicaDump, IsTrackedOnlyIfARestartCanLoadIt) {
  for (const bool has_aof : {false, true}) {
    Server a(A), a1(A1);
    a1.configure().persist_keys = has_aof;
    a1.configure().can_crash = has_aof;
    a1.full_sync_with(a);
    EXPECT_FALSE(a1.state.dump.id.is_set());
  }
}

}  // namespace partial_resync_test
}  // namespace slotlab::node
