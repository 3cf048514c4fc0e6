// Tests how Valkey's migrations and replicated SETSLOT interact with write pauses, lost replicas
// and changes of ownership.
#include <gtest/gtest.h>

#include <vector>

#include "models/node/failover/manual.h"
#include "models/node/ownership/setslot.h"
#include "models/protocol/replication.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace valkey_migration_test {

// Ends a master's manual failover, and runs what its pause has postponed.
void resume_writes(Harness& node) {
  node.run_handler([](Context& context) {
    reset_manual_failover(context);
    run_postponed_commands(context);
  });
}

TEST(ValkeyPause, TargetPostponesMessagesOfSource) {
  for (const bool closes : {false, true}) {
    MigrationHarness b(B, "valkey-9");
    b.state.memory.manual = {.running = true, .replica = B1};
    b.receive_job_message(JobMessage::Kind::snapshot, A, [](JobMessage& message) {
      message.slots.add(kSlot7);
      message.writes = {{.slot = kSlot7, .key = "k", .value = "v"}};
    });
    EXPECT_TRUE(b.state.jobs.list.empty());
    EXPECT_TRUE(b.sent_kinds(A).empty());
    if (closes) b.receive_job_message(JobMessage::Kind::close, A);
    resume_writes(b);
    EXPECT_EQ(b.state.keys[kSlot7].empty(), closes);
    EXPECT_EQ(b.sent_kinds(A),
              closes ? std::vector<JobMessage::Kind>{} : std::vector{JobMessage::Kind::ready});
  }
}

TEST(ValkeyPause, AcknowledgedSetslotWaitsForEndOfPause) {
  MigrationHarness a(A, "valkey-9");
  a.state.memory.attached = {A1};
  a.run("CLUSTER SETSLOT 7 MIGRATING B");
  a.state.memory.manual = {.running = true, .replica = A1};
  protocol::ReplicationAck ack;
  ack.replica = A1;
  ack.offset = a.state.memory.offset;
  a.run_handler([&](Context& context) { find_handler(ack).receive(context, {}, ack); });
  EXPECT_TRUE(a.state.memory.pending.empty());  // it no longer times out
  EXPECT_TRUE(a.config().migrating_to.is_all(kNoNode));
  resume_writes(a);
  EXPECT_TRUE(a.config().migrating_to[kSlot7] == B);
  EXPECT_EQ(a.state.memory.offset, ack.offset);  // it is not replicated again
}

TEST(ValkeySetslot, CountsOnlyConnectedReplicas) {
  MigrationHarness a(A, "valkey-9");
  a.state.memory.attached = {A1, B1};
  const auto acknowledge = [&](NodeId replica) {
    protocol::ReplicationAck ack;
    ack.replica = replica;
    ack.offset = a.state.memory.offset;
    a.run_handler([&](Context& context) { find_handler(ack).receive(context, {}, ack); });
  };
  a.run("CLUSTER SETSLOT 7 MIGRATING B");
  acknowledge(B1);
  a.take(make_step(StepKind::detached, B1, kProcessEnded));
  a.run("CLUSTER SETSLOT 7 MIGRATING C");  // needs only A1, and overtakes the first command
  acknowledge(A1);
  acknowledge(B1);
  EXPECT_TRUE(a.config().migrating_to[kSlot7] == C);
  EXPECT_EQ(a.state.memory.pending.size(), 1u);
}

TEST(ValkeySetslot, ReplicaRejectsItDuringImportOfItsMaster) {
  MigrationHarness b1(B1, "valkey-9");
  b1.set_phase(JobPhase::replicated).is_import = true;
  b1.run_handler([](Context& context) {
    EXPECT_EQ(run_setslot_now(context, {"CLUSTER", "SETSLOT", "7", "STABLE"}).text,
              "ERR Slot import in progress.");
  });
}

TEST(ValkeyOwnership, ReplicateIgnoresKeysOfImport) {
  MigrationHarness b(B, "valkey-9");
  b.config().owner[kAnchorB] = C;
  b.put_key(kSlot7);
  EXPECT_TRUE(b.run("CLUSTER REPLICATE C").is_error());
  b.set_phase(JobPhase::streaming);
  EXPECT_FALSE(b.run("CLUSTER REPLICATE C").is_error());
}

TEST(ValkeyOwnership, SourceEndsExportBeforeDeletingKeys) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::handshake);
  a.put_key(kSlot7);
  protocol::Packet claim = a.heartbeat_from(C);
  claim.header.slots.add(kSlot7);
  a.receive(claim);
  EXPECT_TRUE(a.state.keys[kSlot7].empty());
  EXPECT_EQ(a.sent_kinds(B), std::vector{JobMessage::Kind::close});
}

TEST(ValkeyOwnership, ImportSurvivesHeaderOfDemotedSource) {
  MigrationHarness b(B, "valkey-9");
  b.set_phase(JobPhase::paused);
  protocol::Packet demotion = b.heartbeat_from(A);
  demotion.header.replica = true;
  demotion.header.replica_of = A1;
  b.receive(demotion);
  EXPECT_EQ(b.owner(kSlot7), A1);
  EXPECT_EQ(b.job().phase, JobPhase::paused);
  protocol::Packet claim = b.heartbeat_from(C);
  claim.header.slots.add(kSlot7);
  b.receive(claim);
  EXPECT_EQ(b.job().phase, JobPhase::failed);
}

}  // namespace valkey_migration_test
}  // namespace slotlab::node
