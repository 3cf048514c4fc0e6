// Tests what a master propagates, and how a replica applies and acknowledges it.
#include <gtest/gtest.h>

#include "tests/models/node/replication_harness.h"

namespace slotlab::node {
namespace replication_stream_test {

using namespace replication_harness;

using protocol::ReplicationAck;

// Redis 7.0.15, setGenericCommand propagates the expiry.
TEST(ReplicationStream, CarriesExpiries) {
  Server a(A), a1(A1);
  a.call({"SET", kKey, "v", "PX", "5000"});
  a1.read_from(a);
  EXPECT_EQ(a1.state.expires.at(kKey).ttl_ms, 5000u);
}

// Redis 7.0.15, verifyDumpPayload. The replica only logs the error.
TEST(ReplicationStream, OlderReplicaSkipsANewerRestorePayload) {
  Server a(A, "redis-7.4"), a1(A1);
  a.run_handler([](Context& context) { propagate_set(context, kSlot7, kKey, {.value = "v"}, 12); });
  a1.read_from(a);
  EXPECT_FALSE(a1.has_key());
  EXPECT_EQ(a1.memory().offset, 1u);
}

// A server reads nothing from a connection that it has closed.
TEST(ReplicationStream, IgnoresCommandsThatAResyncHasCovered) {
  Server a(A), a1(A1);
  a.write();
  const Server after_write = a;
  a.call({"DEL", kKey});
  const Server after_delete = a;
  a1.sync_with(a);
  for (const Server* late : {&after_write, &after_delete}) {
    a1.read_from(*late);
    EXPECT_FALSE(a1.has_key());
    EXPECT_FALSE(needs_full_sync(a1.state));
  }
}

// Redis 7.0.15, processCommand also postpones the master's commands, and replicationCacheMaster
// discards those that have not been applied.
TEST(ReplicationStream, WaitsDuringAClientPause) {
  Server a(A), a1(A1);
  a1.run("CLIENT PAUSE 1000 WRITE");
  a.write();
  a1.read_from(a);
  EXPECT_FALSE(a1.has_key());
  Server disconnected = a1;
  disconnected.lose_link(A);
  disconnected.fire(make_step(StepKind::unpause));
  EXPECT_FALSE(disconnected.has_key());
  a1.fire(make_step(StepKind::unpause));
  EXPECT_TRUE(a1.has_key());
}

// replicationSendAck reports the latest offset. The model needs it only for WAIT.
TEST(ReplicationStream, ResyncIsAcknowledgedOnce) {
  for (const bool uses_wait : {false, true}) {
    for (const unsigned writes : {0u, 2u}) {
      Server a(A), a1(A1);
      a1.configure().uses_wait = uses_wait;
      for (unsigned i = 0; i < writes; ++i) a.write();
      a1.sync_with(a);
      const auto acks = a1.sent<ReplicationAck>(A);
      EXPECT_EQ(acks.size(), uses_wait ? 1u : 0u);
      for (const ReplicationAck& ack : acks) EXPECT_EQ(ack.offset, writes);
    }
  }
}

// Model only.
TEST(ReplicationStream, AcknowledgementKeepsOtherMessages) {
  Server a1(A1);
  a1.configure().heartbeats = Heartbeats::ping_pong;
  a1.run_handler([](Context& context) {
    broadcast_pong(context);
    acknowledge(context, A, 0);
  });
  EXPECT_EQ(a1.sent_to(B).size(), 1u);
}

// Redis 7.4.1, shouldPropagate and replicationFeedSlaves. Only a manual failover observes it.
TEST(ReplicationStream, AofAdvancesTheOffsetWithoutABacklog) {
  for (const bool has_aof : {false, true}) {
    for (const bool manual_failover : {false, true}) {
      Server a(A, "redis-7.4");
      a.configure().persist_keys = has_aof;
      a.configure().manual_failover = manual_failover;
      a.reboot();
      a.write();
      EXPECT_EQ(a.memory().offset, has_aof && manual_failover ? 1u : 0u);
    }
  }
}

// In Valkey 9.1.0 and Redis 8, the source forwards all later writes to the migrating slots.
TEST(ExportStream, CarriesOnlyWritesToExportedSlots) {
  for (const JobPhase phase : {JobPhase::handshake, JobPhase::streaming}) {
    for (const NodeId me : {A, B}) {
      for (const SlotClass slot : {kSlot7, kAnchorA}) {
        Server server(me, "valkey-9");
        server.set_phase(phase);
        server.run_handler([&](Context& context) { propagate_delete(context, slot, {"k"}); });
        EXPECT_EQ(server.sent_kinds(B).size(), me == A && slot == kSlot7 ? 1u : 0u);
      }
    }
  }
}

// Valkey 9.1.0 ends the export before it deletes the keys of a lost slot.
TEST(ExportStream, OmitsTheDeletionOfASlotLostToAClaim) {
  Server a(A, "valkey-9");
  a.write();
  a.set_phase(JobPhase::streaming);
  protocol::Packet claim = a.heartbeat_from(C);
  claim.header.slots.add(kSlot7);
  a.receive(claim);
  EXPECT_FALSE(a.has_key());
  for (const JobMessage::Kind kind : a.sent_kinds(B)) EXPECT_NE(kind, JobMessage::Kind::write);
}

// Returns true if the status of `job` extends the stream.
bool propagates(Server& master, const Job& job) {
  const std::uint64_t before = master.memory().offset;
  master.run_handler([&](Context& context) { propagate_job(context, job); });
  return master.memory().offset > before;
}

// A Redis 8 master tells its replicas of each start and end of a task.
TEST(ReplicatedJobStatus, AlwaysReachesAnAttachedReplica) {
  Server a(A, "redis-8");
  for (const bool is_import : {false, true, true}) {
    EXPECT_TRUE(propagates(a, {.id = kJob, .is_import = is_import}));
    EXPECT_EQ(a.sent<protocol::ReplicatedJob>(A1).at(0).imports, is_import);
  }
}

// Model only: an import that is retried indefinitely must not make a search infinite.
TEST(ReplicatedJobStatus, IsNotRepeatedInTheBacklog) {
  Server b(B, "redis-8");
  b.memory().attached.clear();
  Job job{.id = kJob, .is_import = true};
  EXPECT_TRUE(propagates(b, job));
  EXPECT_FALSE(propagates(b, job));
  ++job.id.number;
  EXPECT_TRUE(propagates(b, job));
  job.phase = JobPhase::done;
  EXPECT_TRUE(propagates(b, job));
}

// replicationFeedSlaves returns early without a backlog and replicas.
TEST(ReplicatedJobStatus, NeedsAStream) {
  Server c(C, "redis-8");
  c.configure().persist_keys = false;
  EXPECT_FALSE(propagates(c, {.id = kJob}));
}

// Valkey 9.1.0 replies NOREPLICAS, because the replica follows the slot before it acknowledges.
TEST(ReplicationStream, SetslotOfTheLastSlotIsNotAcknowledged) {
  for (const bool uses_wait : {false, true}) {
    Server a(A, "valkey-9"), a1(A1, "valkey-9");
    for (Server* node : {&a, &a1}) {
      node->configure().uses_wait = uses_wait;
      node->config().owner[kAnchorA] = B;
    }
    a.send("CLUSTER SETSLOT 7 NODE B");
    a1.read_from(a);
    a.read_from(a1);
    ASSERT_EQ(a.memory().pending.size(), 1u) << uses_wait;
    EXPECT_TRUE(a.fire(StepKind::setslot_timeout).starts_with("-NOREPLICAS"));
  }
}

}  // namespace replication_stream_test
}  // namespace slotlab::node
