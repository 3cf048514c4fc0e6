// Tests how Valkey 9 admits, postpones and ends atomic slot migration jobs, and CLUSTER FLUSHSLOT.
// The comments name functions in src/cluster_migrateslots.c.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "models/node/migration/reconcile.h"
#include "tests/models/node/migration_events.h"

namespace slotlab::node {
namespace valkey_migration_jobs_test {

using namespace migration_events;

Reply establish(MigrationHarness& target, const std::string& source) {
  return target.run("CLUSTER SYNCSLOTS ESTABLISH SOURCE " + source + " NAME " +
                    std::string(40, 'f') + " SLOTSRANGE 7 7");
}

// The replies to FLUSHSLOT were observed on 9.1.0.
TEST(ValkeyFlushslot, DeletesKeysOnlyWithValidArguments) {
  const std::pair<std::string, std::string> cases[] = {{"7", "OK"},
                                                       {"7 sync", "OK"},
                                                       {"7 async", "OK"},
                                                       {"7 x", "ERR syntax error"},
                                                       {"x", "ERR Invalid or out of range slot"}};
  for (const auto& [args, reply] : cases) {
    MigrationHarness a(A, "valkey-9");
    a.put_key(kSlot7);
    a.put_key(kAnchorA, "other");
    EXPECT_EQ(a.run_text("CLUSTER FLUSHSLOT " + args), reply);
    EXPECT_EQ(a.state.keys[kSlot7].empty(), reply == "OK") << args;
    EXPECT_FALSE(a.state.keys[kAnchorA].empty());
  }
}

TEST(ValkeyFlushslot, ReplicaRejectsIt) {
  EXPECT_EQ(MigrationHarness(A1, "valkey-9").run_text("CLUSTER FLUSHSLOT 7"),
            "READONLY You can't write against a read only replica.");
}

// Observed on 9.1.0.
TEST(ValkeyJobAdmission, RejectsTruncatedCommands) {
  EXPECT_EQ(MigrationHarness(A, "valkey-9").run_text("CLUSTER MIGRATESLOTS SLOTSRANGE 7 7"),
            "ERR syntax error");
  EXPECT_EQ(MigrationHarness(B, "valkey-9")
                .run_text("CLUSTER SYNCSLOTS ESTABLISH SOURCE A SLOTSRANGE 7 7 NAME"),
            "ERR syntax error");
}

// clusterCommandSyncSlotsEstablish.
TEST(ValkeyJobAdmission, ChecksRoleAndSourceBeforeMissingArguments) {
  const char* const command = "CLUSTER SYNCSLOTS ESTABLISH SOURCE D";
  EXPECT_EQ(MigrationHarness(B1, "valkey-9").run_text(command),
            "ERR Slot migration can only be used on primary nodes.");
  EXPECT_EQ(MigrationHarness(B, "valkey-9").run_text(command),
            "ERR Target node does not know the source node");
}

// clusterCommandSyncSlotsEstablish.
TEST(ValkeyJobAdmission, RejectsItsOwnSnapshot) {
  MigrationHarness a(A, "valkey-9");
  receive_from_initiator(a, Kind::snapshot, kJob);
  EXPECT_EQ(find_sent_message(a).text, "-ERR Source node is target node itself");
}

// A server would accept the command.
TEST(ValkeyJobAdmission, ClientAsSourceIsNotModelled) {
  MigrationHarness b(B, "valkey-9");
  EXPECT_TRUE(establish(b, "A").is_unmodelled);
}

// clusterIsSlotImporting and clusterIsSlotExporting.
TEST(ValkeyJobAdmission, FailedJobDoesNotBlockItsSlots) {
  MigrationHarness a(A, "valkey-9"), b(B, "valkey-9");
  a.set_phase(JobPhase::failed);
  EXPECT_EQ(a.run_text("CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B"), "OK");
  b.set_phase(JobPhase::failed);
  receive_from_initiator(b, Kind::snapshot, {A, 2});
  EXPECT_EQ(b.sent_kinds(A), std::vector{Kind::ready});
}

TEST(ValkeyJobAdmission, JobInOtherDirectionDoesNotBlockItsSlots) {
  MigrationHarness a(A, "valkey-9"), b(B, "valkey-9");
  a.set_phase(JobPhase::streaming);
  EXPECT_EQ(establish(a, "B").text, "ERR Target node does not agree about current slot ownership");
  b.set_phase(JobPhase::streaming);
  b.run("CLUSTER DELSLOTS 7");
  b.run("CLUSTER ADDSLOTS 7");
  EXPECT_EQ(b.run_text("CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE C"), "OK");
}

// Each job has its own connection, which a paused target postpones like a client that writes.
class ValkeyPausedTarget : public testing::Test {
 protected:
  ValkeyPausedTarget() {
    b.run("CLIENT PAUSE 1000 WRITE");
    b.state.memory.waiting.push_back(
        {.caller = {.actor = to_actor(A), .is_node = true}, .args = {"RESTORE-ASKING"}});
    for (const JobId job : {JobId{A, 1}, JobId{A, 2}, JobId{C, 1}})
      receive_from_initiator(b, Kind::snapshot, job);
  }
  Lines list_postponed() const {
    Lines lines;
    for (const WaitingCommand& command : b.state.memory.waiting) {
      if (!command.job_message) {
        lines.push_back(command.args.front());
        continue;
      }
      const JobId job = dynamic_cast<const JobMessage&>(*command.job_message->message).job;
      lines.push_back(b.settings->directory[job.initiator].name + "/" + std::to_string(job.number));
    }
    return lines;
  }
  MigrationHarness b{B, "valkey-9"};
};

TEST_F(ValkeyPausedTarget, KeepsMessagesOfOneConnectionTogether) {
  receive_from_initiator(b, Kind::write, {A, 1});
  EXPECT_EQ(list_postponed(), (Lines{"RESTORE-ASKING", "A/1", "A/1", "A/2", "C/1"}));
}

TEST_F(ValkeyPausedTarget, DiscardsOnlyMessagesOfClosedConnection) {
  receive_from_initiator(b, Kind::close, {A, 1});
  EXPECT_EQ(list_postponed(), (Lines{"RESTORE-ASKING", "A/2", "C/1"}));
}

TEST_F(ValkeyPausedTarget, DiscardsOnlyMessagesOfRestartedSource) {
  b.receive_job_message(Kind::close, C, [](JobMessage& message) { message.job = {}; });
  EXPECT_EQ(list_postponed(), (Lines{"RESTORE-ASKING", "A/1", "A/2"}));
}

// clusterCommandSyncSlotsSnapshotEof.
TEST(ValkeyJobEnd, SecondSnapshotFailsImport) {
  MigrationHarness b(B, "valkey-9");
  b.set_phase(JobPhase::streaming);
  receive_from_initiator(b, Kind::snapshot, kJob);
  EXPECT_EQ(query_jobs(b, "message"), Lines{"Unexpected state machine transition"});
}

// performSlotImportJobFailover.
TEST(ValkeyJobEnd, TakeoverUpdatesStateAndBroadcastsWithoutNewEpoch) {
  MigrationHarness b(B, "valkey-9");
  b.run("CLUSTER BUMPEPOCH");
  b.set_phase(JobPhase::paused);
  b.run("CLUSTER DELSLOTS 7");
  ASSERT_FALSE(b.state.memory.state_ok);
  b.receive_job_message(Kind::grant, A);
  EXPECT_EQ(b.myself().config_epoch, 4u);
  EXPECT_TRUE(b.state.memory.state_ok);
  EXPECT_EQ(b.sent_to(C).size(), 1u);
}

// clusterHandleFlushDuringSlotMigration.
TEST(ValkeyJobEnd, FlushFailsJob) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::streaming);
  a.run("FLUSHALL");
  EXPECT_EQ(query_jobs(a, "message"), Lines{"Data was flushed"});
}

// clusterUpdateSlotImportsOnOwnershipChange.
TEST(ValkeyJobEnd, ImportFailsIfTargetOwnsSlots) {
  MigrationHarness b(B, "valkey-9");
  b.set_phase(JobPhase::streaming);
  b.config().owner[kSlot7] = B;
  b.run_handler([](Context& context) { reconcile_jobs(context, {.check_imports = true}); });
  EXPECT_EQ(query_jobs(b, "message"),
            Lines{"Slots were unexpectedly assigned to myself during import"});
}

// The following tests cover clusterUpdateSlotExportsOnOwnershipChange.

TEST(ValkeyJobEnd, ExportFailsIfOneOfItsSlotsIsLost) {
  MigrationHarness a(A, "valkey-9");
  a.run("CLUSTER MIGRATESLOTS SLOTSRANGE 1 1 7 7 NODE B");
  receive_claim(a, C, kAnchorA);
  EXPECT_EQ(query_jobs(a, "message"), Lines{"Slots are no longer owned by myself"});
}

TEST(ValkeyJobEnd, ExportOfUnassignedSlotFailsOnlyAfterGrant) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::paused);
  a.run("CLUSTER DELSLOTS 7");
  receive_claim(a, B, kSlot8);
  EXPECT_EQ(query_jobs(a, "state"), Lines{"failover-paused"});
  a.receive_job_message(Kind::request, B);
  EXPECT_EQ(a.sent_kinds(B), (std::vector{Kind::grant, Kind::close}));
  EXPECT_EQ(query_jobs(a, "state"), Lines{"failed"});
}

TEST(ValkeyJobEnd, DemotionFailsExport) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::streaming);
  a.run("CLUSTER DELSLOTS 1 7");
  ASSERT_EQ(a.run_text("CLUSTER REPLICATE C"), "OK");
  EXPECT_EQ(query_jobs(a, "message"), Lines{"Slots are no longer owned by myself"});
}

// After a grant, the target has already ended its job.
TEST(ValkeyJobEnd, ClaimWithoutGrantClosesConnection) {
  for (const bool granted : {false, true}) {
    MigrationHarness a(A, "valkey-9");
    a.set_phase(granted ? JobPhase::granted : JobPhase::streaming);
    receive_claim(a, B, kSlot7);
    EXPECT_EQ(a.sent_kinds(B), granted ? std::vector<Kind>{} : std::vector{Kind::close});
    EXPECT_EQ(query_jobs(a, "state"), Lines{"success"});
  }
}

// clusterCleanSlotImportsAfterLoad.
TEST(ValkeyJobEnd, RestartedReplicaKeepsImport) {
  MigrationHarness b1(B1, "valkey-9");
  receive_job_status(b1, JobPhase::replicated);
  b1.run_handler(recover_jobs);
  EXPECT_EQ(query_jobs(b1, "state"), Lines{"occurring-on-primary"});
}

}  // namespace valkey_migration_jobs_test
}  // namespace slotlab::node
