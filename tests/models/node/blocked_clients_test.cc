// Tests WAIT, BLPOP, CLIENT PAUSE and the wait of a replicated SETSLOT. Server functions are those
// of Redis 7.0.15 unless a test names another version.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "tests/models/node/event_harness.h"

namespace slotlab::node {
namespace blocked_clients_test {

// waitCommand and replicationCountAcksByOffset.
TEST(WaitCommand, BlocksUntilReplicaAcknowledgesLastWrite) {
  for (const char* dialect : {"redis-7.0", "redis-7.2"}) {
    EventHarness a(A, dialect);
    EXPECT_EQ(a.send_all({"SET KEY v", "WAIT 1 0"}), "");
    EXPECT_EQ(a.receive_ack(A1, 0), "");
    EXPECT_EQ(a.receive_ack(A1, 1), "(integer) 1");
  }
}

// woff in processCommand; since 7.2, in call.
TEST(WaitCommand, CoversWritesOfOtherConnectionsBeforeRedis72) {
  for (const std::string dialect : {"redis-7.0", "redis-7.2"}) {
    EventHarness a(A, dialect);
    a.send("SET KEY v", 1);
    EXPECT_EQ(a.send_all({"PING", "WAIT 1 0"}), dialect == "redis-7.0" ? "" : "(integer) 1");
  }
}

// Since 7.2, call advances woff only if the command has propagated something.
TEST(WaitCommand, CoversWriteThatFollowsMigrateInTransaction) {
  for (const bool writes : {false, true}) {
    EventHarness a(A, "redis-7.2");
    a.send("SET KEY v", 1);
    a.send_all(
        {"MULTI", "MIGRATE 127.0.0.1 7002 KEY 0 10 COPY", writes ? "SET KEY w" : "PING", "EXEC"});
    a.complete_migrate();
    EXPECT_EQ(a.send("WAIT 1 0"), writes ? "" : "(integer) 1");
  }
}

// replicationCountAcksByOffset.
TEST(WaitCommand, CountsOnlyOnlineReplicas) {
  EventHarness a(A, "valkey-8.0");
  a.state.memory.syncing = {A1};
  EXPECT_EQ(a.send("WAIT 0 0"), "(integer) 0");
}

// Redis 3.0.7, waitCommand.
TEST(WaitCommand, RunsOnReplicaInRedis30) {
  EXPECT_EQ(EventHarness(A1, "redis-3.0").send("WAIT 0 0"), "(integer) 0");
}

// Model only: NodeSettings::uses_wait.
TEST(WaitCommand, TracksNoOffsetsUnlessEnabled) {
  EventHarness a(A);
  a.edit_settings([](NodeSettings& settings) { settings.uses_wait = false; });
  a.send("SET KEY v");
  a.receive_ack(A1, 1);
  EXPECT_TRUE(a.state.memory.connections.empty());
  EXPECT_TRUE(a.state.memory.acknowledged.empty());
  EXPECT_TRUE(a.run("WAIT 0 0").is_unmodelled);
}

// Model only: equal states must merge in a search.
TEST(WaitCommand, IrrelevantAcknowledgementLeavesStateUnchanged) {
  EventHarness a(A);
  const NodeState before = a.state;
  a.receive_ack(A1, 0);
  a.receive_ack(B1, 1);  // not attached
  EXPECT_TRUE(a.state == before);
}

// getTimeoutFromObjectOrReply.
TEST(BlockedPop, RejectsInvalidTimeout) {
  EventHarness a(A);
  for (const std::string timeout : {"''", "1x", "nan"})
    EXPECT_EQ(a.send("BLPOP KEY " + timeout), "-ERR timeout is not a float or out of range");
  EXPECT_EQ(a.send("BLPOP KEY -1"), "-ERR timeout is negative");
}

// The reply of Redis 7.0.12.
TEST(BlockedPop, DoesNotBlockInTransaction) {
  EXPECT_EQ(EventHarness(A).send_all({"MULTI", "BLPOP KEY 0", "EXEC"}),
            to_text(Reply::array({Reply::nil()})));
}

// replyToBlockedClientTimedOut.
TEST(BlockedPop, IgnoresAcknowledgementsAndTimesOutWithNil) {
  EventHarness a(A);
  EXPECT_EQ(a.send("BLPOP KEY 0.001"), "");
  EXPECT_EQ(a.receive_ack(A1, 0), "");
  EXPECT_EQ(a.fire(StepKind::wait_timeout), to_text(Reply::nil()));
}

// clusterRedirectBlockedClientIfNeeded.
TEST(BlockedPop, IsRedirectedOnceWhenSlotMoves) {
  EventHarness a(A);
  a.send("BLPOP KEY 0", 1);
  EXPECT_EQ(a.send("CLUSTER SETSLOT 7 NODE B"), "+OK; -MOVED 7 127.0.0.1:7002");
  EXPECT_EQ(a.send("PING"), "+PONG");
}

// The replies of Redis 7.2.7 and Valkey 9.1.0.
TEST(BlockedPop, DemotionUnblocksOrRedirects) {
  for (const std::string dialect : {"redis-7.2", "valkey-9"}) {
    EventHarness a(A, dialect), a1(A1, dialect);
    a.send("BLPOP KEY 0");
    a1.send("CLUSTER FAILOVER TAKEOVER");
    EXPECT_EQ(a.deliver(a1.heartbeat_from(A1), to_actor(A1)),
              dialect == "valkey-9" ? "-MOVED 7 127.0.0.1:7004"
                                    : "-UNBLOCKED force unblock from blocking operation, instance "
                                      "state changed (master -> replica?)");
  }
}

// freeClient.
TEST(BlockedClients, ClosedConnectionEndsOnlyItsOwnWait) {
  EventHarness a(A);
  a.send("WAIT 2 5", 1);
  a.send("BLPOP KEY 5");
  a.deliver(protocol::ConnectionClosed{});
  EXPECT_EQ(a.fire(StepKind::wait_timeout), "(integer) 1");
  EXPECT_TRUE(a.steps(StepKind::wait_timeout).empty());
}

// Model only: a step code has eight bits for the timer number.
TEST(BlockedClients, MoreThan256AreNotModelled) {
  EventHarness a(A);
  for (unsigned i = 1; i <= 256; ++i) ASSERT_EQ(a.send("WAIT 2 5", i), "");
  EXPECT_TRUE(a.run("WAIT 2 5").is_unmodelled);
}

// clientCommand.
TEST(PauseCommand, InvalidArgumentsOrZeroTimeoutPauseNothing) {
  EventHarness a(A);
  EXPECT_EQ(a.send("CLIENT PAUSE 5 READ"), "-ERR CLIENT PAUSE mode must be WRITE or ALL");
  EXPECT_EQ(a.send("CLIENT PAUSE -1"), "-ERR timeout is negative");
  EXPECT_EQ(a.send("CLIENT PAUSE 0"), "+OK");
  EXPECT_EQ(a.send("PING"), "+PONG");
}

// clientCommand and processCommand.
TEST(PauseCommand, PostponesEveryCommandByDefault) {
  for (const char* command : {"CLIENT PAUSE 1", "CLIENT PAUSE 1 ALL"}) {
    EventHarness a(A);
    EXPECT_EQ(a.send_all({command, "PING"}), "");
    EXPECT_EQ(a.fire(StepKind::unpause), "+PONG");
  }
}

// processCommand.
TEST(PauseCommand, WriteModePostponesOnlyWritesUntilUnpause) {
  EventHarness a(A);
  EXPECT_EQ(a.send_all({"CLIENT PAUSE 5 WRITE", "PING"}), "+PONG");
  EXPECT_EQ(a.send("DEL KEY", 1), "");
  EXPECT_EQ(a.send("CLIENT UNPAUSE"), "+OK; (integer) 0");
}

// processCommand applies the flags of the queued commands only to EXEC.
TEST(PauseCommand, PostponesExecWithQueuedWrite) {
  EventHarness a(A);
  a.send_all({"MULTI", "SET KEY v"});
  a.send("CLIENT PAUSE 5 WRITE", 1);
  EXPECT_EQ(a.send("GET KEY"), "+QUEUED");
  EXPECT_EQ(a.send("EXEC"), "");
}

// Valkey 8.0, MAY_REPLICATE in cluster-setslot.json.
TEST(PauseCommand, PostponesSetslotInValkey) {
  EventHarness c(C, "valkey-8.0");
  EXPECT_EQ(c.send_all({"CLIENT PAUSE 5 WRITE", "ECHO SETSLOT"}), "'SETSLOT'");
  EXPECT_EQ(c.send("CLUSTER SETSLOT 8 STABLE"), "");
}

// pauseClients keeps the later end.
TEST(PauseCommand, SecondPauseRestartsTimerUnlessShorter) {
  for (const unsigned ms : {1u, 500u, 900u}) {
    EventHarness a(A);
    a.send_all({"CLIENT PAUSE 500 WRITE", "CLIENT PAUSE " + std::to_string(ms)});
    EXPECT_EQ(a.has_rearmed(make_step(StepKind::unpause)), ms != 1);
    EXPECT_EQ(a.steps(StepKind::unpause).at(0).delay_min.us / 1000, ms == 1 ? 500 : ms);
  }
}

// pauseClients keeps the stricter mode.
TEST(PauseCommand, SecondPauseCannotRelaxMode) {
  EXPECT_EQ(EventHarness(A).send_all(
                {"MULTI", "CLIENT PAUSE 5 ALL", "CLIENT PAUSE 5 WRITE", "EXEC", "PING"}),
            "");
}

// processCommand exempts the connections of replicas, but not that of the master.
TEST(PauseCommand, ReplicaAppliesStreamAfterPause) {
  EventHarness a(A), a1(A1);
  a1.send("CLIENT PAUSE 5 WRITE");
  a.send("SET KEY v");
  a1.deliver(*a.effects.outputs.at(0).message, to_actor(A));
  EXPECT_EQ(a1.send("DBSIZE"), "(integer) 0");
  a1.fire(StepKind::unpause);
  EXPECT_EQ(a1.send("DBSIZE"), "(integer) 1");
}

// commandProcessed does not reset a blocked client.
TEST(PostponedCommand, KeepsAskingFlag) {
  EventHarness b(B);
  b.send_all({"CLUSTER SETSLOT 7 IMPORTING A", "CLIENT PAUSE 5 WRITE", "ASKING", "SET KEY v"});
  EXPECT_EQ(b.fire(StepKind::unpause), "+OK");
}

// processUnblockedClients handles each client separately.
TEST(PostponedCommand, RepliesAlthoughEarlierClientBlocks) {
  EventHarness a(A);
  a.send_all({"CLIENT PAUSE 5", "BLPOP KEY 0"});
  a.send("PING", 1);
  EXPECT_EQ(a.fire(StepKind::unpause), "+PONG");
}

// Model only: the next three tests check the contract of context.h: deferred work is atomic with
// its handler.
TEST(PostponedCommand, SavesItsChange) {
  EventHarness a(A);
  a.send_all({"CLIENT PAUSE 5", "CLUSTER SETSLOT 7 NODE B"});
  a.fire(StepKind::unpause);
  EXPECT_TRUE(a.state.written->owner[kSlot7] == B);
}

TEST(PostponedCommand, AcknowledgedSetslotSavesItsChange) {
  EventHarness a(A, "valkey-9");
  a.send("CLUSTER SETSLOT 7 NODE B", 1);
  a.send("CLIENT PAUSE 5");
  EXPECT_EQ(a.receive_ack(A1, 1), "");
  EXPECT_EQ(a.fire(StepKind::unpause), "+OK");
  EXPECT_TRUE(a.state.written->owner[kSlot7] == B);
}

TEST(PostponedCommand, GrantOfSlotsSavesItsChange) {
  EventHarness b(B, "valkey-9");
  b.set_phase(JobPhase::paused);
  b.send("CLIENT PAUSE 5");
  b.receive_job_message(JobMessage::Kind::grant, A);
  EXPECT_EQ(b.owner(kSlot7), A);
  b.fire(StepKind::unpause);
  EXPECT_TRUE(b.state.written->owner[kSlot7] == B);
}

// Valkey 8.0, replicationCountAcksByOffset.
TEST(SetslotWait, IgnoresEarlierOffsetAndTimesOut) {
  EventHarness a(A, "valkey-8.0");
  a.send_all({"SET KEY v", "CLUSTER SETSLOT 7 MIGRATING B TIMEOUT 1"});
  EXPECT_EQ(a.receive_ack(A1, 1), "");
  EXPECT_EQ(a.fire(StepKind::setslot_timeout), "-NOREPLICAS Not enough good replicas to write.");
}

// Valkey 8.0, blockClientForReplicaAck, which adds a client at the head of the list.
TEST(SetslotWait, NewestCommandRunsFirst) {
  EventHarness a(A, "valkey-8.0");
  a.send("CLUSTER SETSLOT 7 MIGRATING B", 1);
  a.send("CLUSTER SETSLOT 7 MIGRATING C", 2);
  EXPECT_EQ(a.receive_ack(A1, 2), "+OK; +OK");
  EXPECT_TRUE(a.config().migrating_to[kSlot7] == B);
}

// Model only: a step code has eight bits for the timer number.
TEST(SetslotWait, CommandsBeyond256ShareLastTimer) {
  EventHarness a(A, "valkey-8.0");
  for (int i = 0; i < 257; ++i) a.setslot("7 STABLE");
  EXPECT_EQ(a.steps(StepKind::setslot_timeout).size(), 256u);
}

// Model only: handover::fail_wait().
TEST(SetslotWait, HandoverFailsUnlessShardAcknowledges) {
  EventHarness a(A, "handover");
  EXPECT_EQ(a.send("CLUSTER SETSLOT 7 MIGRATING B"), "");
  EXPECT_EQ(a.receive_ack(A1, 0), "");
  EXPECT_EQ(a.fire(StepKind::setslot_timeout), "-ERR Not every member of the shard is reachable");
}

// clusterCommand refuses SETSLOT on a replica, whichever connection sends it.
TEST(StreamCommands, RedisReplicaRefusesSetslotOfValkeyMaster) {
  EventHarness a(A, "valkey-8.0"), a1(A1);
  a.send("CLUSTER SETSLOT 7 NODE B");
  a1.deliver(*a.effects.outputs.at(0).message, to_actor(A));
  EXPECT_EQ(a1.state.memory.offset, 1u);
  EXPECT_EQ(a1.owner(kSlot7), A);
}

// Model only: apply_stream().
TEST(StreamCommands, PartialResyncAppliesJobOfFormerMaster) {
  EventHarness b1(B1, "valkey-9");
  auto update = std::make_shared<protocol::ReplicatedJob>();
  update->master = D;
  update->offset = 1;
  update->job = kJob;
  update->slots.add(kSlot7);
  update->phase = static_cast<std::uint8_t>(JobPhase::replicated);
  protocol::SyncContinue reply;
  reply.master = B;
  reply.history = b1.state.memory.history.id;
  reply.commands = {{update}};
  b1.deliver(reply, to_actor(B));
  EXPECT_EQ(b1.state.jobs.list.size(), 1u);
}

}  // namespace blocked_clients_test
}  // namespace slotlab::node
