// Tests which deferred work runs at the end of an event. Unless a test names another source, it
// follows clusterBeforeSleep of its dialect.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/models/node/claim_helpers.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace before_sleep_test {

using namespace claim_helpers;

void request_save(Harness& node) {
  node.run_handler([](Context& context) { context.todo.save = true; });
}

// Lets A1 win an election. The event with the last vote also requests a save without fsync.
Harness win_election(const char* dialect) {
  Harness a1(A1,
             {.dialect = dialect, .replicas = true, .power_loss = true, .failure_detection = true});
  a1.record(A).fail = true;
  a1.config().current_epoch = 4;
  a1.state.memory.election = {.scheduled = true, .due = true, .sent = true, .epoch = 4, .votes = 2};
  a1.run_handler([](Context& context) { context.todo.handle_failover = context.todo.save = true; });
  return a1;
}

// clusterFailoverReplaceYourMaster saves with fsync.
TEST(DeferredWork, PromotionIsSyncedDespiteOtherSave) {
  for (const char* dialect : {"redis-3.0", "redis-7.0"}) {
    EXPECT_FALSE(win_election(dialect).state.synced->nodes.at(A1).replica) << dialect;
  }
}

// Model only (docs/handover.md): a failover changes the term.
TEST(DeferredWork, PromotionStartsTermInSameEvent) {
  EXPECT_EQ(win_election("handover").state.config.handover->terms.at(A).master, A1);
}

TEST(DeferredWork, ClusterStateIsEvaluatedOnlyOnRequest) {
  for (const char* dialect : {"redis-3.0", "redis-7.0"}) {
    Harness a(A, failover_options(dialect));
    a.record(B).fail = true;
    request_save(a);
    EXPECT_TRUE(a.state.memory.state_ok) << dialect;
    a.run_handler([](Context& context) { context.todo.update_state = true; });
    EXPECT_FALSE(a.state.memory.state_ok) << dialect;
  }
}

TEST(DeferredWork, Redis30RunsOnePassAndClearsFlags) {
  Harness a1(A1, failover_options("redis-3.0"));
  a1.run("CLUSTER FAILOVER FORCE");
  Context context{a1.state, *a1.settings, a1.effects, {.handle_failover = true}};
  before_sleep(context);
  EXPECT_TRUE(a1.state.memory.election.scheduled);
  EXPECT_EQ(a1.count_packets(PacketType::auth_request), 0u);
  EXPECT_FALSE(context.todo.handle_failover);
}

// clusterHandleManualFailover asks to be called again until mf_can_start is set, since Redis 6.2.
TEST(DeferredWork, PausedOffsetIsPolledUntilFailoverCanStart) {
  const struct {
    const char* dialect;
    bool can_start, requests_votes;
  } cases[] = {{"redis-7.0", false, true}, {"redis-7.0", true, false}, {"redis-6.0", false, false}};
  for (const auto& each : cases) {
    Harness a1(A1, failover_options(each.dialect));
    a1.state.memory.manual = {.running = true, .can_start = each.can_start, .offset_known = true};
    request_save(a1);
    EXPECT_EQ(has_effect(a1, Effect::request_votes), each.requests_votes) << each.dialect;
  }
}

// Model only: before_sleep.h.
TEST(DeferredWork, JobsAreReconciledOnlyOnRequest) {
  MigrationHarness a(A, "redis-8");
  a.set_phase(JobPhase::streaming);
  a.config().owner[kSlot7] = kNoNode;
  request_save(a);
  EXPECT_EQ(a.job().phase, JobPhase::streaming);
}

// Redis 8.6, asmTrimJobProcessPending: a trim waits only while writes are paused.
TEST(DeferredWork, PendingTrimRunsWhenHandoffEndsPause) {
  MigrationHarness a(A, "redis-8");
  a.set_phase(JobPhase::granted);
  a.put_key(kSlot8);
  a.state.jobs.pending_trims.add(kSlot8);
  a.receive(make_claim(a, B, 4, {kAnchorB, kSlot7}));
  EXPECT_TRUE(a.state.keys[kSlot8].empty());
}

}  // namespace before_sleep_test
}  // namespace slotlab::node
