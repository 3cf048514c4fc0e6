// Tests the parts of atomic slot migration that exist only in the model, against the contracts in
// its headers: the job list, the merging of equal states, DEBUG, and the dialect `handover`.
// Model only: no test in this file has a server as its oracle.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "models/node/handover_hooks.h"
#include "models/node/migration/jobs.h"
#include "models/node/migration/reconcile.h"
#include "tests/models/node/migration_events.h"

namespace slotlab::node {
namespace migration_bookkeeping_test {

using namespace migration_events;

void drop_finished_jobs(NodeSettings& settings) { settings.keep_finished_jobs = false; }

// Adds the finished jobs 1 to `count` of `initiator`.
void add_finished_jobs(MigrationHarness& node, NodeId initiator, std::uint8_t count) {
  for (std::uint8_t number = count; number > 0; --number) {
    node.state.jobs.list.push_back(
        {.id = {initiator, number}, .source = A, .target = B, .phase = JobPhase::cancelled});
  }
}

bool has_job(MigrationHarness& node, JobId id) {
  Context context{node.state, *node.settings, node.effects};
  return find_job(context, id) != nullptr;
}

TEST(MigrationJobList, InitiatorForgetsItsOldFinishedJobs) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::streaming).id.number = 0;
  add_finished_jobs(a, A, 101);
  add_finished_jobs(a, C, 1);
  a.state.jobs.started_count = 101;
  a.run("CLUSTER MIGRATESLOTS SLOTSRANGE 1 1 NODE B");
  EXPECT_FALSE(has_job(a, {A, 1}));
  for (const JobId kept : {JobId{A, 0}, JobId{A, 2}, JobId{C, 1}}) EXPECT_TRUE(has_job(a, kept));
}

TEST(MigrationJobList, PeerForgetsOldJobsOnlyWhenJobStarts) {
  for (const bool is_valkey : {false, true}) {
    const NodeId initiator = is_valkey ? A : B;
    MigrationHarness peer(is_valkey ? B : A, is_valkey ? "valkey-9" : "redis-8");
    add_finished_jobs(peer, initiator, 100);
    receive_from_initiator(peer, Kind::close, {initiator, 50});
    EXPECT_EQ(peer.state.jobs.list.size(), 100u);
    receive_from_initiator(peer, is_valkey ? Kind::snapshot : Kind::start, {initiator, 102});
    EXPECT_FALSE(has_job(peer, {initiator, 1}));
  }
}

TEST(MigrationJobList, LookupPrefersUnfinishedJob) {
  MigrationHarness a(A, "redis-8");
  a.state.jobs.list = {{.id = kJob, .phase = JobPhase::cancelled}, {.id = kJob}};
  a.run_handler([](Context& context) { EXPECT_TRUE(find_job(context, kJob)->active()); });
}

TEST(MigrationJobList, SearchDropsFinishedJob) {
  MigrationHarness a(A, "valkey-9");
  a.edit_settings(drop_finished_jobs);
  a.set_phase(JobPhase::streaming);
  a.receive_job_message(Kind::close, B);
  EXPECT_TRUE(a.state.jobs.list.empty());
}

TEST(MigrationJobList, SearchKeepsNoHistoryOfRetriedExport) {
  MigrationHarness a(A, "redis-8");
  a.edit_settings(drop_finished_jobs);
  receive_from_initiator(a, Kind::start, {B, 1});
  const Jobs first = a.state.jobs;
  receive_from_initiator(a, Kind::close, {B, 1});
  EXPECT_EQ(a.job().last_error, "");
  receive_from_initiator(a, Kind::start, {B, 1});
  EXPECT_TRUE(a.state.jobs == first);
}

TEST(MigrationJobList, RedisReplicaDropsFinishedTaskWithoutKeys) {
  MigrationHarness b1(B1, "redis-8");
  receive_job_status(b1, JobPhase::cancelled);
  EXPECT_TRUE(b1.state.jobs.list.empty());
}

TEST(MigrationJobList, FinishedExportDoesNotDependOnDisconnect) {
  for (const NodeId owner : {B, C}) {
    MigrationHarness connected(A, "valkey-9");
    connected.set_phase(JobPhase::granted);
    MigrationHarness disconnected = connected;
    disconnected.receive_job_message(Kind::close, B);
    receive_claim(connected, owner, kSlot7);
    receive_claim(disconnected, owner, kSlot7);
    EXPECT_TRUE(connected.state.jobs == disconnected.state.jobs) << owner;
  }
}

TEST(MigrationJobMessages, IgnoresMessageForUnknownJob) {
  for (const auto& [dialect, kind] :
       {std::pair("valkey-9", Kind::write), std::pair("redis-8", Kind::snapshot)}) {
    MigrationHarness b(B, dialect);
    b.receive_job_message(kind, A);
    EXPECT_TRUE(b.has_reason("ignore/late")) << dialect;
  }
}

TEST(MigrationJobMessages, ReplyToSnapshotOmitsSlots) {
  MigrationHarness b(B, "valkey-9");
  receive_from_initiator(b, Kind::snapshot, kJob);
  ASSERT_EQ(b.sent_kinds(A), std::vector{Kind::ready});
  EXPECT_TRUE(find_sent_message(b).slots.empty());
}

TEST(MigrationJobMessages, ValkeyDoesNotReplicateExport) {
  MigrationHarness a(A, "valkey-9");
  a.run_handler([&](Context& context) { replicate_job(context, a.set_phase(JobPhase::done)); });
  EXPECT_EQ(list_replicated(a), Lines{});
}

TEST(MigrationJobMessages, RestartNotifiesOnlyPossiblePeers) {
  MigrationHarness a(A, "valkey-9");
  a.run_handler(recover_jobs);
  EXPECT_TRUE(a.sent_kinds(D).empty());
  Harness without_migrations(A);
  without_migrations.run_handler(recover_jobs);
  EXPECT_TRUE(without_migrations.effects.outputs.empty());
}

TEST(MigrationRetryBudget, AppliesAfterSecondFailureOnMasterWithReplica) {
  MigrationHarness b(B, "redis-8");
  b.edit_settings([](NodeSettings& settings) { settings.import_retry_budget = 0; });
  b.set_phase(JobPhase::retry_pending);
  EXPECT_FALSE(b.timers().at(0).ends_with("budgeted"));
  b.job().retried = true;
  EXPECT_TRUE(b.timers().at(0).ends_with("budgeted"));
  b.state.memory.attached.clear();
  EXPECT_FALSE(b.timers().at(0).ends_with("budgeted"));
}

TEST(MigrationDebug, OtherFormsAreNotModelled) {
  MigrationHarness a(A, "valkey-9");
  for (const char* command :
       {"DEBUG SLEEP -1", "DEBUG SLOTMIGRATION PREVENT-PAUSE 1 1", "DEBUG OTHER PREVENT-PAUSE 1"}) {
    EXPECT_TRUE(a.run(command).is_unmodelled) << command;
  }
  EXPECT_TRUE(Harness(A).run("DEBUG SLOTMIGRATION PREVENT-PAUSE 1").is_unmodelled);
}

TEST(MigrationDebug, PreventTrimDefersOnlyUnownedKeysInRedis) {
  for (const std::string dialect : {"redis-8", "valkey-9"}) {
    for (const bool prevented : {false, true}) {
      MigrationHarness b(B, dialect);
      b.state.jobs.debug_flags.prevent_trim = prevented;
      b.put_key(kAnchorB, "owned");
      b.put_key(kSlot7);
      const bool defers = prevented && dialect == "redis-8";
      b.run_handler([&](Context& context) {
        trim(context, to_slot_classes(context, {{1, 8}}));
        EXPECT_EQ(format_ranges(context, b.state.jobs.pending_trims), defers ? "7-7" : "");
      });
      EXPECT_EQ(b.state.keys[kSlot7].empty(), !defers);
    }
  }
}

// Both ends of a migration in the dialect `handover`, after the snapshot. See docs/handover.md.
class HandoverJob : public testing::Test {
 protected:
  HandoverJob() {
    for (MigrationHarness* node : {&a, &b}) {
      node->edit_settings(
          [](NodeSettings& settings) { settings.migrations = AtomicMigration::by_source; });
      node->put_key(kSlot7);
    }
    a.set_phase(JobPhase::handshake);
    b.set_phase(JobPhase::streaming);
    a.receive_job_message(Kind::ready, B);
  }
  void deliver_pause() {
    ASSERT_TRUE(find_sent_message(a).handover.has_value());
    b.receive_job_message(Kind::paused, A,
                          [&](JobMessage& message) { message = find_sent_message(a); });
  }
  MigrationHarness a{A, "handover"}, b{B, "handover"};
};

TEST_F(HandoverJob, TargetWaitsForItsShardBeforeRequest) {
  deliver_pause();
  EXPECT_EQ(b.job().phase, JobPhase::paused);
  EXPECT_TRUE(b.sent_kinds(A).empty());
}

TEST_F(HandoverJob, SourceDeletesKeysInsteadOfSendingGrant) {
  a.receive_job_message(Kind::request, B, [&](JobMessage& message) {
    message.handover = handover::make_gossip(b.state);
  });
  EXPECT_TRUE(a.sent_kinds(B).empty());
  EXPECT_TRUE(a.state.keys[kSlot7].empty());
}

TEST_F(HandoverJob, PauseCanTimeOutWhileTargetIsReachable) {
  EXPECT_EQ(a.timers().at(0),
            "times out in the write pause for the migration of 7: 10000 to 10100 ms");
}

TEST_F(HandoverJob, FailureBeforePauseDeletesImportedKeys) {
  b.receive_job_message(Kind::close, A);
  EXPECT_TRUE(b.state.keys[kSlot7].empty());
}

TEST_F(HandoverJob, FailureAfterPauseKeepsImportedKeys) {
  deliver_pause();
  b.receive_job_message(Kind::close, A);
  EXPECT_FALSE(b.state.keys[kSlot7].empty());
}

}  // namespace migration_bookkeeping_test
}  // namespace slotlab::node
