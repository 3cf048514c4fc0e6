// Tests how Redis 8 admits, retries, cancels and trims after an atomic slot migration task.
// The comments name functions in src/cluster_asm.c.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/models/node/migration_events.h"

namespace slotlab::node {
namespace redis_migration_tasks_test {

using namespace migration_events;

constexpr JobId kTask{.initiator = B, .number = 1};

// Sends an import request for slot 7 to its source. Returns the error, or "".
std::string request_import(MigrationHarness& source, JobId task = kTask) {
  receive_from_initiator(source, Kind::start, task);
  return find_sent_message(source).text;
}

// clusterMigrationCommand.
TEST(RedisTaskCommands, RejectsUnknownSubcommand) {
  EXPECT_EQ(MigrationHarness(B, "redis-8").run_text("CLUSTER MIGRATION LIST ALL"),
            "ERR unknown argument");
}

// Observed on 8.6.2. Twice this count is 2 in unsigned arithmetic.
TEST(RedisTaskCommands, TrimslotsRejectsNegativeCount) {
  EXPECT_EQ(MigrationHarness(B, "redis-8").run_text("TRIMSLOTS RANGES -9223372036854775807 7 7"),
            "ERR invalid number of ranges");
}

// Observed on 8.6.2.
TEST(RedisTaskCommands, ImportMergesAdjacentRanges) {
  MigrationHarness b(B, "redis-8");
  b.run("CLUSTER MIGRATION IMPORT 7 7");
  EXPECT_EQ(b.run_text("CLUSTER MIGRATION IMPORT 7 7 8 8"),
            "ERR overlapping import exists for slot range: 7-8");
}

// validateImportSlotRanges.
TEST(RedisTaskCommands, ExportIsNotOverlappingImport) {
  MigrationHarness a(A, "redis-8");
  request_import(a);
  EXPECT_EQ(a.run_text("CLUSTER MIGRATION IMPORT 7 7"),
            "ERR this node is already the owner of the slot range");
}

// The source's answers follow clusterSyncSlotsCommand.

TEST(RedisTaskSource, RejectsTargetThatIsNotKnownMaster) {
  MigrationHarness a(A, "redis-8");
  EXPECT_EQ(request_import(a, {D, 1}), "-ERR Node " + hex_id(D) + " not found in cluster");
  EXPECT_EQ(request_import(a, {B1, 1}), "-ERR Destination node " + hex_id(B1) + " is not a master");
}

TEST(RedisTaskSource, RejectsSlotsOfSeveralOwners) {
  MigrationHarness a(A, "redis-8");
  a.receive_job_message(Kind::start, B, [](JobMessage& message) {
    message.job = kTask;
    message.slots.add(kSlot7);
    message.slots.add(kSlot8);
  });
  EXPECT_EQ(find_sent_message(a).text, "-ERR slots belong to different source nodes");
}

TEST(RedisTaskSource, RejectsSlotWithPendingTrimSinceRedis88) {
  for (const auto& [dialect, error] :
       {std::pair("redis-8", ""),
        std::pair("redis-8.8", "-ERR Trim job in progress for the slots")}) {
    MigrationHarness a(A, dialect);
    a.run("DEBUG SLOTMIGRATION PREVENT-TRIM 1");
    a.state.jobs.pending_trims.add(kSlot7);
    EXPECT_EQ(request_import(a), error);
  }
}

TEST(RedisTaskSource, AnswersRequestDuringWritePause) {
  MigrationHarness a(A, "redis-8");
  a.set_phase(JobPhase::granted);
  EXPECT_EQ(request_import(a, {C, 1}), "-ERR Another ASM task is already in progress");
}

TEST(RedisTaskSource, ReusesFailedTaskForRetry) {
  MigrationHarness a(A, "redis-8");
  request_import(a);
  receive_from_initiator(a, Kind::close, kTask);
  const Lines errors = query_jobs(a, "last_error");
  request_import(a);
  EXPECT_EQ(query_jobs(a, "retries"), Lines{"1"});
  EXPECT_EQ(query_jobs(a, "last_error"), errors);
}

TEST(RedisTaskSource, CancelsFailedTaskForNewTask) {
  MigrationHarness a(A, "redis-8");
  a.set_phase(JobPhase::retry_pending);
  request_import(a, {C, 1});
  EXPECT_TRUE(a.sent_kinds(B).empty());  // that connection is already closed
  EXPECT_EQ(query_jobs(a, "last_error"), (Lines{"",
                                                "Cancelled due to new migration requested (state: "
                                                "failed, rdb_channel_state: completed)"}));
}

// asmTaskSetFailed.
TEST(RedisTaskSource, ErrorNamesStateDuringSnapshot) {
  MigrationHarness a(A, "redis-8");
  request_import(a);
  a.run("CLUSTER MIGRATION CANCEL ALL");
  EXPECT_TRUE(a.job().last_error.starts_with(
      "Cancelled due to user request (state: send-bulk-and-stream,"));
}

// asmNotifyStateChange and asmNotifyConfigUpdated.
TEST(RedisTaskSource, ReplicatesStartAndCompletionBeforeTrim) {
  MigrationHarness a(A, "redis-8");
  a.put_key(kSlot7);
  request_import(a);
  EXPECT_EQ(list_replicated(a), Lines{"status"});
  receive_from_initiator(a, Kind::ready, kTask);
  receive_claim(a, B, kSlot7);
  EXPECT_EQ(list_replicated(a), (Lines{"status", "k"}));
}

// clusterAsmCancelBySlotRangeArray: only the loss of exactly its slots completes a task.
TEST(RedisTaskSource, CancelsTaskIfClaimTakesFurtherSlots) {
  MigrationHarness a(A, "redis-8");
  a.config().owner[kSlot8] = A;
  a.set_phase(JobPhase::granted);
  protocol::Packet claim = a.heartbeat_from(B);
  claim.header.slots.add(kSlot7);
  claim.header.slots.add(kSlot8);
  a.receive(claim);
  EXPECT_EQ(query_jobs(a, "state"), Lines{"canceled"});
}

// Observed on 8.6.2.
TEST(RedisTaskTarget, FailsInHandshakeIfSourceDoesNotKnowIt) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::handshake);
  const std::string error = "-ERR Node " + hex_id(B) + " not found in cluster";
  b.receive_job_message(Kind::reject, A, [&](JobMessage& message) { message.text = error; });
  EXPECT_EQ(b.job().last_error,
            "Main channel - Failed to sync with source node: Error reply to CLUSTER SYNCSLOTS CONF "
            "from the source: " +
                error + " (state: handshake-reply, rdb_channel_state: none)");
}

// Observed on 8.6.2. asmCron resets the task for each retry.
TEST(RedisTaskTarget, ReportsRefusedConnection) {
  for (const bool is_retry : {false, true}) {
    MigrationHarness b(B, "redis-8", true);
    b.set_phase(JobPhase::handshake);
    if (is_retry) {
      b.receive_job_message(Kind::snapshot, A);
      b.receive_job_message(Kind::close, A);
    }
    take_job_step(b, StepKind::job_disconnect);
    EXPECT_EQ(b.job().last_error,
              "Main channel - Failed to sync with source node: Connection refused (state: "
              "connecting, rdb_channel_state: none)");
    EXPECT_EQ(query_jobs(b, "retries"), Lines{is_retry ? "1" : "0"});
  }
}

// asmCron retries a failed import once per second, and asmStartImportTask looks up the owner.
TEST(RedisTaskTarget, RetriesDeadSourceWhileItOwnsSlots) {
  MigrationHarness b(B, "redis-8", true);
  b.set_phase(JobPhase::pending);
  EXPECT_EQ(b.timers(), Lines{"begins the import of 7: 0 to 1000 ms, A reachable"});
  b.set_phase(JobPhase::retry_pending);
  EXPECT_EQ(b.timers().at(0),
            "loses the connection for the migration of 7: 1000 to 1000 ms, A dead");
  receive_claim(b, C, kSlot7);
  EXPECT_EQ(b.timers(), Lines{"begins the import of 7: 900 to 1000 ms, C reachable"});
  b.run("CLUSTER FORGET C");
  EXPECT_EQ(b.timers(), Lines{"begins the import of 7: 900 to 1000 ms"});
}

// asmCallbackOnFreeClient and asmCron.
TEST(RedisTaskSource, DoesNotReconnectToDeadTarget) {
  MigrationHarness a(A, "redis-8", true);
  request_import(a);
  take_job_step(a, StepKind::job_disconnect);
  EXPECT_TRUE(a.job().last_error.starts_with("Main and RDB channel clients are disconnected."));
  EXPECT_EQ(a.timers(), Lines{});
}

// asmCron.
TEST(RedisTaskTarget, ReportsIdleTimeout) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::handshake);
  b.receive_job_message(Kind::snapshot, A);
  take_job_step(b, StepKind::job_timeout);
  EXPECT_EQ(
      b.job().last_error,
      "Main channel - Connection timeout (state: wait-stream-eof, rdb_channel_state: completed)");
}

// asmCron repeats SYNCSLOTS after -NOTREADY, and does not change the retry count.
TEST(RedisTaskTarget, WaitsForCronAfterNotready) {
  for (const bool retried : {false, true}) {
    MigrationHarness b(B, "redis-8");
    b.set_phase(JobPhase::handshake).retried = retried;
    b.receive_job_message(Kind::wait, A);
    EXPECT_TRUE(b.sent_kinds(A).empty());
    take_job_step(b, StepKind::job_start);
    EXPECT_EQ(b.sent_kinds(A), std::vector{Kind::start});
    EXPECT_EQ(query_jobs(b, "retries"), Lines{retried ? "1" : "0"});
  }
}

// asmImportSetFailed closes the connections of the earlier attempt.
TEST(RedisTaskTarget, IgnoresSnapshotOfEarlierAttempt) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::retry_pending);
  take_job_step(b, StepKind::job_start);
  b.receive_job_message(Kind::snapshot, A);
  EXPECT_TRUE(b.sent_kinds(A).empty());
}

// asmStartImportTask.
TEST(RedisTaskTarget, DoesNotStartDuringClientPause) {
  MigrationHarness b(B, "redis-8");
  ASSERT_EQ(b.run_text("CLIENT PAUSE 1000 WRITE"), "OK");
  b.run("CLUSTER MIGRATION IMPORT 7 7");
  EXPECT_EQ(query_jobs(b, "state"), Lines{"none"});
}

// asmStartImportTask.
TEST(RedisTaskTarget, RetryChecksOpenSlotsBeforeOwner) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::retry_pending);
  b.run("CLUSTER SETSLOT 8 IMPORTING C");
  b.config().owner[kSlot7] = B;
  take_job_step(b, StepKind::job_start);
  EXPECT_TRUE(b.job().last_error.starts_with("Cancelled due to all slot states must be STABLE"));
}

// asmNotifyConfigUpdated.
TEST(RedisTaskTarget, CompletionClearsError) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::streaming).last_error = "Main channel - Connection is closed";
  b.receive_job_message(Kind::grant, A);
  EXPECT_EQ(query_jobs(b, "last_error"), Lines{""});
}

// asmImportTakeover with its fail point.
TEST(RedisTaskTarget, DoesNotCompleteBeforeTakeover) {
  MigrationHarness b(B, "redis-8");
  b.run("DEBUG SLOTMIGRATION PREVENT-FAILOVER 1");
  b.set_phase(JobPhase::granted);
  receive_claim(b, A, kSlot8);
  EXPECT_EQ(query_jobs(b, "state"), Lines{"wait-stream-eof"});
}

// The error was observed on 8.6.2. asmImportSetFailed trims only on a master.
TEST(RedisTaskTarget, DemotionCancelsWithoutTrim) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::streaming);
  b.put_key(kSlot7);
  receive_claim(b, C, kAnchorB);
  EXPECT_TRUE(b.job().last_error.starts_with("Cancelled due to switching to replica"));
  EXPECT_FALSE(b.state.keys[kSlot7].empty());
}

// clusterAsmCancel visits only the current tasks.
TEST(RedisTaskTarget, ClientPauseKeepsCompletedTask) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::done);
  b.run("CLIENT PAUSE 1000 WRITE");
  EXPECT_EQ(query_jobs(b, "state"), Lines{"completed"});
}

// asmStartImportTask.
TEST(RedisTaskTrim, ImportDeletesLeftoverKeys) {
  MigrationHarness b(B, "redis-8");
  b.put_key(kSlot7);
  b.run("CLUSTER MIGRATION IMPORT 7 7");
  EXPECT_TRUE(b.state.keys[kSlot7].empty());
}

// asmImportSetFailed.
TEST(RedisTaskTrim, FollowsStatusInReplicationStream) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::streaming);
  b.put_key(kSlot7);
  b.run("CLUSTER MIGRATION CANCEL ALL");
  EXPECT_EQ(list_replicated(b), (Lines{"status", "k"}));
}

// asmImportSetFailed schedules a single trim.
TEST(RedisTaskTrim, CancelledTaskKeepsKeysOfLaterManualImport) {
  MigrationHarness b(B, "redis-8");
  b.set_phase(JobPhase::cancelled);
  b.run("CLUSTER SETSLOT 7 IMPORTING A");
  b.put_key(kSlot7);
  receive_claim(b, A, kSlot8);
  EXPECT_FALSE(b.state.keys[kSlot7].empty());
}

// asmTrimJobProcessPending.
TEST(RedisTaskTrim, SourceKeepsKeysIfItBecomesReplica) {
  MigrationHarness a(A, "redis-8");
  receive_claim(a, C, kAnchorA);
  a.set_phase(JobPhase::granted);
  a.put_key(kSlot7);
  receive_claim(a, B, kSlot7);
  ASSERT_TRUE(a.myself().replica);
  EXPECT_FALSE(a.state.keys[kSlot7].empty());
}

// asmTrimJobProcessPending.
TEST(RedisTaskTrim, DemotionDiscardsPendingTrim) {
  MigrationHarness b(B, "redis-8");
  b.run("CLIENT PAUSE 1000 WRITE");
  b.put_key(kSlot7);
  b.run("CLUSTER MIGRATION IMPORT 7 7");
  ASSERT_TRUE(b.state.jobs.pending_trims.has(kSlot7));
  receive_claim(b, C, kAnchorB);
  EXPECT_TRUE(b.state.jobs.pending_trims.empty());
  EXPECT_FALSE(b.state.keys[kSlot7].empty());
}

// asmFinalizeMasterTask and asmTrimSlotsIfNotOwned.
TEST(RedisTaskTrim, PromotedReplicaFinishesTrimOfItsMaster) {
  const struct {
    NodeId replica;
    JobPhase phase;
    NodeId owner;
    bool trims;
  } cases[] = {{B1, JobPhase::replicated, A, true},
               {B1, JobPhase::cancelled, A, true},
               {B1, JobPhase::done, A, false},
               {A1, JobPhase::done, B, true},
               {A1, JobPhase::done, A, false}};
  for (const auto& each : cases) {
    SCOPED_TRACE(&each - cases);
    MigrationHarness node(each.replica, "redis-8");
    node.put_key(kSlot7);
    receive_job_status(node, each.phase);
    receive_claim(node, each.owner, kSlot7);
    ASSERT_FALSE(node.state.keys[kSlot7].empty());
    ASSERT_EQ(node.run_text("CLUSTER FAILOVER TAKEOVER"), "OK");
    EXPECT_EQ(node.state.keys[kSlot7].empty(), each.trims);
    EXPECT_TRUE(node.state.jobs.list.empty());
  }
}

// clusterAsmCancel does not visit the master's task.
TEST(RedisTaskTrim, ClientPauseOnReplicaKeepsTaskOfItsMaster) {
  MigrationHarness b1(B1, "redis-8");
  receive_job_status(b1, JobPhase::replicated);
  const Jobs before = b1.state.jobs;
  b1.run("CLIENT PAUSE 1000 WRITE");
  EXPECT_TRUE(b1.state.jobs == before);
}

}  // namespace redis_migration_tasks_test
}  // namespace slotlab::node
