// Tests the topology that CLUSTER subcommands report, and their effects on replication, migrations
// and nodes.conf. Server functions are those of Redis 7.0.15 unless a test names another version.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>

#include "models/node/served_settings.h"
#include "tests/models/node/event_harness.h"

namespace slotlab::node {
namespace cluster_subcommands_test {

void serve_at(EventHarness& node, std::uint64_t ms, bool prefer_hostnames = false) {
  node.start_serving().prefer_hostnames = prefer_hostnames;
  node.advance_clock(ms);
}

// Returns a field of each node of the first shard in CLUSTER SHARDS.
Lines read_shard(EventHarness& node, const std::string& field) {
  const Reply members = node.run("CLUSTER SHARDS").items.at(0).items.at(3);
  Lines values;
  for (const Reply& member : members.items) {
    for (std::size_t i = 0; i < member.items.size(); i += 2) {
      if (member.items[i].text == field) values.push_back(member.items[i + 1].text);
    }
  }
  return values;
}

// isReplicaAvailable, which Redis 6.2.6 lacks. The first replication PING is sent after 10 s.
TEST(ReportedTopology, SlotsOmitsReplicaAtOffsetZero) {
  const struct {
    const char* dialect;
    std::uint64_t ms, offset;
    bool is_listed;
  } cases[] = {{"redis-7.0", 9999, 0, false},
               {"redis-7.0", 10000, 0, true},
               {"redis-7.0", 0, 1, true},
               {"redis-6.2", 0, 0, true}};
  for (const auto& each : cases) {
    EventHarness a1(A1, each.dialect);
    serve_at(a1, each.ms);
    a1.state.memory.offset = each.offset;
    EXPECT_EQ(a1.run("CLUSTER SLOTS").items.at(0).items.size(), each.is_listed ? 4u : 3u);
  }
}

// addNodeDetailsToShardReply.
TEST(ReportedTopology, OnlyReplicaIsLoadingAtOffsetZero) {
  EventHarness c(C);
  serve_at(c, 0);
  EXPECT_EQ(read_shard(c, "role"), (Lines{"master", "replica"}));
  EXPECT_EQ(read_shard(c, "health"), (Lines{"online", "loading"}));
}

// addNodeToNodeReply and addNodeDetailsToShardReply.
TEST(ReportedTopology, IncludesAddressThatIsNotPreferred) {
  EventHarness c(C);
  c.edit_settings(
      [](NodeSettings& settings) { settings.directory.identities[0].hostname = "a.test"; });
  const auto read_metadata = [&] {
    return c.run("CLUSTER SLOTS").items.at(0).items.at(2).items.at(3);
  };
  EXPECT_EQ(read_shard(c, "hostname"), Lines{"a.test"});
  EXPECT_EQ(read_metadata(), Reply::array({Reply::bulk("hostname"), Reply::bulk("a.test")}));
  serve_at(c, 0, /*prefer_hostnames=*/true);
  EXPECT_EQ(read_metadata(), Reply::array({Reply::bulk("ip"), Reply::bulk("127.0.0.1")}));
}

// clusterReplyShards iterates over the masters; since 7.2, over the shard IDs.
TEST(ReportedTopology, ShardsListsReplicaOfForgottenMasterSinceRedis72) {
  for (const std::string dialect : {"redis-7.0", "redis-7.2"}) {
    EventHarness c(C, dialect);
    c.send("CLUSTER FORGET A");
    EXPECT_EQ(c.run("CLUSTER SHARDS").items.size(), dialect == "redis-7.0" ? 2u : 3u);
  }
}

// clusterStartHandshake creates a node without the master flag.
TEST(ReportedTopology, ShardsOmitsHandshake) {
  EventHarness c(C);
  c.send("CLUSTER MEET 127.0.0.1 7006");
  EXPECT_EQ(c.run("CLUSTER SHARDS").items.size(), 3u);
}

// Redis 7.4.1, addShardReplyForClusterShards.
TEST(ReportedTopology, ShardHasSlotsOfPromotedReplica) {
  EventHarness a(A, "redis-7.2"), a1(A1, "redis-7.2");
  const Reply slots = a.run("CLUSTER SHARDS").items.at(0).items.at(1);
  a1.send("CLUSTER FAILOVER TAKEOVER");
  a.receive(a1.heartbeat_from(A1));
  EXPECT_EQ(a.run("CLUSTER SHARDS").items.at(0).items.at(1), slots);
}

// clusterReplyMultiBulkSlots ignores the owner's role.
TEST(ReportedTopology, SlotsListsSlotThatReplicaHasAdded) {
  EventHarness a1(A1);
  EXPECT_EQ(a1.send_all({"CLUSTER DELSLOTS 1", "CLUSTER ADDSLOTS 1"}), "+OK");
  EXPECT_EQ(a1.run("CLUSTER SLOTS").items.at(0).items.at(2).items.at(2).text, hex_id(A1));
}

// clusterCommand.
TEST(SlotSubcommands, FlushslotsUpdatesStateAndSaves) {
  EventHarness a(A);
  a.send("CLUSTER FLUSHSLOTS");
  EXPECT_TRUE(a.run_text("CLUSTER INFO").starts_with("cluster_state:fail"));
  EXPECT_FALSE(a.state.written->owner.has(A));
}

// clusterCommand.
TEST(SlotSubcommands, SlotNumbersStartAtZero) {
  EventHarness a(A);
  EXPECT_EQ(a.send("CLUSTER COUNTKEYSINSLOT 0"), "(integer) 0");
  EXPECT_EQ(a.send("CLUSTER GETKEYSINSLOT -1 1"), "-ERR Invalid slot or number of keys");
}

// Redis 8.4, clusterCanAccessKeysInSlot.
TEST(SlotSubcommands, Redis8HidesKeysOfUnownedSlot) {
  EXPECT_EQ(EventHarness(A, "redis-8")
                .send_all({"SET KEY v", "CLUSTER DELSLOTS 7", "CLUSTER COUNTKEYSINSLOT 7"}),
            "(integer) 0");
}

// Model only: handover::reject_slot_change() and handover::intercept().
TEST(SlotSubcommands, HandoverRefusesToUnassignSlots) {
  for (const char* command : {"CLUSTER DELSLOTS 7", "CLUSTER FLUSHSLOTS"})
    EXPECT_EQ(EventHarness(A, "handover").send(command),
              "-ERR A slot leaves its shard only by a migration");
}

// The events that cancel an atomic slot migration in Redis 8.
TEST(TaskCancellation, AffectsOnlyTasksThatCommandConcerns) {
  const std::pair<const char*, bool> cases[] = {
      {"CLIENT PAUSE 5", true},    {"CLUSTER RESET", true},      {"CLUSTER FORGET A", true},
      {"CLUSTER FORGET C", false}, {"CLUSTER DELSLOTS 7", true}, {"CLUSTER DELSLOTS 8", false}};
  for (const auto& [command, cancels] : cases) {
    EventHarness b(B, "redis-8");
    b.set_phase(JobPhase::streaming);
    EXPECT_EQ(b.send(command), "+OK");
    EXPECT_EQ(b.state.jobs.list.at(0).phase, cancels ? JobPhase::cancelled : JobPhase::streaming)
        << command;
  }
}

// Model only (Todo::reconcile_jobs): a change of role ends the record of the master's import.
TEST(TaskCancellation, ReplicaThatBecomesMasterEndsImport) {
  for (const char* command : {"CLUSTER RESET", "CLUSTER FAILOVER TAKEOVER"}) {
    EventHarness b1(B1, "valkey-9");
    b1.set_phase(JobPhase::replicated).is_import = true;
    b1.send(command);
    EXPECT_EQ(b1.state.jobs.list.at(0).phase, JobPhase::failed) << command;
  }
}

// clusterReset.
TEST(SoftReset, ClosesEverySlotAndSaves) {
  EventHarness a(A);
  EXPECT_EQ(a.send("CLUSTER SETSLOT 7 MIGRATING A"), "+OK");
  a.send("CLUSTER RESET");
  EXPECT_TRUE(a.state.written->migrating_to.is_all(kNoNode));
  EXPECT_EQ(a.state.written->nodes.size(), 1u);
}

// clusterReset changes the replication state only on a replica.
TEST(SoftReset, MasterKeepsConnectedReplicas) {
  EXPECT_EQ(EventHarness(A).send_all({"CLUSTER RESET", "WAIT 0 0"}), "(integer) 1");
}

// replicationUnsetMaster closes the link, changes the replication ID and resets the down time.
TEST(SoftReset, ReplicaLeavesStreamOfItsMaster) {
  for (const bool is_disconnected : {false, true}) {
    EventHarness a1(A1);
    if (is_disconnected) a1.lose_link(A);
    a1.state.memory.data_too_old = is_disconnected;
    a1.send("CLUSTER RESET");
    EXPECT_EQ(a1.state.memory.replicating_from, kNoNode);
    EXPECT_NE(a1.state.memory.history.id.creator, A);
    EXPECT_FALSE(a1.state.memory.data_too_old);
  }
}

// The replies of Valkey 9.1.0.
TEST(SoftReset, ValkeyReplicaGetsNewShardId) {
  EventHarness a1(A1, "valkey-9");
  const std::string before = a1.send("CLUSTER MYSHARDID");
  EXPECT_NE(a1.send_all({"CLUSTER RESET", "CLUSTER MYSHARDID"}), before);
}

// clusterReset in Redis 7.0.15 and 7.4.1.
TEST(SoftReset, ClearsBlacklistOnlyInLaterVersions) {
  for (const std::string dialect : {"redis-7.0", "redis-7.4"}) {
    EventHarness a(A, dialect);
    a.send_all({"CLUSTER FORGET B", "CLUSTER RESET"});
    EXPECT_EQ(a.state.memory.blacklist.contains(B), dialect == "redis-7.0");
  }
}

// clusterBlacklistAddNode.
TEST(NodeSubcommands, ForgetRestartsBlacklistTimer) {
  EventHarness a(A);
  a.send("CLUSTER FORGET B");
  EXPECT_TRUE(a.has_rearmed(make_step(StepKind::membership_timeout, B, kBlacklist)));
}

// clusterStartHandshake.
TEST(NodeSubcommands, MeetAcceptsHighestPort) {
  EXPECT_EQ(EventHarness(A).send("CLUSTER MEET 127.0.0.1 65535 65535"), "+OK");
}

// clusterCommand requires only a master to be empty.
TEST(NodeSubcommands, ReplicaWithKeysMayChangeMaster) {
  EventHarness a1(A1);
  a1.put_key(kSlot7);
  EXPECT_EQ(a1.send("CLUSTER REPLICATE B"), "+OK");
}

// Model only: has_counted_keys().
TEST(NodeSubcommands, ImportedKeysPreventReplicateOnlyInRedis) {
  for (const std::string dialect : {"redis-8", "valkey-9"}) {
    EventHarness b(B, dialect);
    b.config().owner[kAnchorB] = C;
    b.set_phase(JobPhase::streaming);
    b.put_key(kSlot7);
    EXPECT_EQ(b.run("CLUSTER REPLICATE C").is_error(), dialect == "redis-8");
  }
}

// Model only: Rule::epoch_change_broadcast.
TEST(NodeSubcommands, Redis8BroadcastsChangeOfMaster) {
  EventHarness a1(A1, "redis-8");
  a1.edit_settings([](NodeSettings& settings) { settings.heartbeats = Heartbeats::ping_pong; });
  a1.send("CLUSTER REPLICATE B");
  EXPECT_EQ(a1.sent_to(C).at(0).header.replica_of, B);
}

// clusterCommand calls resetManualFailover first.
TEST(NodeSubcommands, FailoverReplacesForcedAttempt) {
  EventHarness a1(A1);
  a1.send_all({"CLUSTER FAILOVER FORCE", "CLUSTER FAILOVER"});
  EXPECT_TRUE(a1.steps(StepKind::election_scheduled).empty());
}

}  // namespace cluster_subcommands_test
}  // namespace slotlab::node
