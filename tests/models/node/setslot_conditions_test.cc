// Tests when SETSLOT is accepted, waits for replicas or changes the node's role, and when a config
// epoch changes without an election. A owns slot 7.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "models/node/ownership/setslot.h"
#include "models/node/replies.h"
#include "tests/models/node/claim_helpers.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace setslot_conditions_test {

using namespace claim_helpers;

const TestOptions kValkey = failover_options("valkey-8.0");

// Runs SETSLOT 7 NODE as a replica receives it from its master.
void assign_from_stream(Harness& replica, NodeId owner) {
  replica.run_handler([&](Context& context) {
    EXPECT_EQ(run_setslot_now(context, {"CLUSTER", "SETSLOT", "7", "NODE", hex_id(owner)}).text,
              "OK");
  });
}

// Valkey 8.0, getTimeoutFromObjectOrReply: only a negative value or an overflow is an error.
TEST(SetslotConditions, AcceptsSmallestAndGreatestTimeout) {
  TestNode a(A, {.dialect = "valkey-8.0"});
  EXPECT_EQ(a.setslot("7 STABLE TIMEOUT 0").text, "OK");
  EXPECT_EQ(a.setslot("7 STABLE TIMEOUT " + std::to_string(kMaxMilliseconds)).text, "OK");
}

// The replies of Valkey 9.1.0.
TEST(SetslotConditions, ReadsTimeoutAtAnyTrailingPosition) {
  TestNode a(A, {.dialect = "valkey-9"});
  for (const char* args : {"7 STABLE x TIMEOUT -1", "7 STABLE TIMEOUT 1 TIMEOUT -1"})
    EXPECT_EQ(a.setslot(args).text, "ERR timeout is negative") << args;
}

// Model only: find_single_slot_class.
TEST(SetslotConditions, RequiresIndividuallyModelledSlot) {
  MigrationHarness a(A, "redis-8");
  const std::vector<SlotRange> ranges = {{1, 1}, {2, 2}, {3, 3}, {7, 7}, {8, 9}};
  a.edit_settings([&](NodeSettings& settings) {
    settings.slots = protocol::SlotClasses::partition(ranges, ranges);
  });
  for (const std::string slot : {"8", "100"}) {
    EXPECT_TRUE(
        a.setslot(slot + " STABLE").text.ends_with("is not modelled individually in this scenario"))
        << slot;
  }
}

// Redis 7.0, clusterCommand: keys prevent SETSLOT NODE only on the owner.
TEST(SetslotConditions, NonOwnerMayAssignSlotWithKeys) {
  TestNode b(B);
  b.setslot("7 IMPORTING A");
  b.put_key(kSlot7);
  EXPECT_EQ(b.setslot("7 NODE C").text, "OK");
  EXPECT_EQ(b.owner(kSlot7), C);
}

// Redis 8, clusterCommandSpecial: only the node's own task blocks SETSLOT. A transaction can run
// both commands in one event.
TEST(SetslotConditions, TaskOfFormerMasterDoesNotBlockPromotedReplica) {
  MigrationHarness a1(A1, "redis-8");
  a1.set_phase(JobPhase::replicated);
  a1.run_handler([](Context& context) {
    serve(context, {"CLUSTER", "FAILOVER", "TAKEOVER"});
    EXPECT_EQ(setslot(context, {"CLUSTER", "SETSLOT", "7", "STABLE"}).text, "OK");
  });
}

// Redis 7.0, slot_was_mine in clusterCommand.
TEST(SetslotRole, EmptyMasterStaysMasterWhenForeignSlotMoves) {
  TestNode b(B, {.slots_b = {}});
  EXPECT_EQ(b.setslot("7 NODE C").text, "OK");
  EXPECT_FALSE(b.myself().replica);
}

// Valkey 8.0, shard_is_empty in clusterCommandSetSlot.
TEST(SetslotRole, ReplicaFollowsOnlyLastSlotOfShard) {
  Harness with_other_slot(A1, kValkey);
  assign_from_stream(with_other_slot, B);
  EXPECT_EQ(with_other_slot.myself().master, A);
  Harness with_last_slot(A1, {.dialect = "valkey-8.0", .replicas = true, .slots_a = {kSlot7}});
  assign_from_stream(with_last_slot, B);
  EXPECT_EQ(with_last_slot.myself().master, B);
}

// Model only: no server has this combination of rules. set_my_master requires a peer.
TEST(SetslotRole, ReplicaNeverFollowsItself) {
  Harness a1(A1, {.dialect = "valkey-8.0-setslot-checks-replica-target",
                  .replicas = true,
                  .slots_a = {kSlot7}});
  assign_from_stream(a1, A1);
  EXPECT_EQ(a1.myself().master, A);
}

// Valkey 8.0, num_replicas in clusterCommandSetSlot.
TEST(SetslotWait, IsSkippedIfAttachedReplicaIsForgotten) {
  Harness a(A, kValkey);
  a.run("CLUSTER FORGET A1");
  ASSERT_TRUE(a.state.memory.attached.contains(A1));
  EXPECT_EQ(a.setslot("7 MIGRATING B").text, "OK");
  EXPECT_EQ(a.config().migrating_to[kSlot7], B);
}

void acknowledge_offset(Harness& master, std::uint64_t offset) {
  protocol::ReplicationAck ack;
  ack.replica = A1;
  ack.offset = offset;
  master.run_handler(
      [&](Context& context) { find_handler(ack).receive(context, {to_actor(A1)}, ack); });
}

// Valkey 8.0, clusterCommandSetSlot, waits for an offset after the current one. The dialect
// `handover` also waits for the shard (docs/handover.md, setslot-waits-for-shard).
TEST(SetslotWait, EndsOnlyWithAcknowledgementOfCommand) {
  for (const char* dialect : {"valkey-8.0", "handover"}) {
    MigrationHarness a(A, dialect);
    a.edit_settings([](NodeSettings& settings) {
      settings.migrations = AtomicMigration::none;
      settings.uses_wait = true;
    });
    const std::uint64_t before = a.state.memory.offset;
    a.setslot("7 MIGRATING B");
    acknowledge_offset(a, before);
    EXPECT_EQ(a.state.memory.pending.size(), 1u) << dialect;
    acknowledge_offset(a, a.state.memory.offset);
    EXPECT_TRUE(a.state.memory.pending.empty()) << dialect;
    EXPECT_EQ(a.config().migrating_to[kSlot7], B) << dialect;
  }
}

// Valkey 8.0 runs clusterParseSetSlotCommand again after the wait.
TEST(SetslotWait, RepeatsRoleCheck) {
  Harness a(A, kValkey);
  a.receive(make_claim(a, A1, 4, {kAnchorA, kSlot7}));
  a.run_handler([](Context& context) {
    EXPECT_EQ(resume_setslot(context, {"CLUSTER", "SETSLOT", "7", "STABLE"}).text,
              "ERR Please use SETSLOT only with masters.");
  });
}

// Model only: add_pending and enable_setslot_timeouts.
TEST(SetslotWait, HasOwnTimerUntilAllAreInUse) {
  Harness a(A, kValkey);
  auto& pending = a.state.memory.pending;
  for (std::uint8_t timer = 0; timer < 254; ++timer) pending.emplace_back().timer = timer;
  for (const int expected : {254, 255, 255}) {
    a.setslot("7 STABLE");
    EXPECT_EQ(pending.back().timer, expected);
  }
}

// Model only: Reason::command.
TEST(SetslotReason, NamesStableAction) {
  TestNode a(A);
  a.setslot("7 MIGRATING B");
  a.setslot("7 STABLE");
  EXPECT_EQ(find_reason(a, Effect::end_migration).command, "SETSLOT STABLE");
}

// Model only: set_owner, set_importing and set_migrating record changes.
TEST(SetslotReason, IsOmittedIfNothingChanges) {
  TestNode c(C);
  for (const char* args : {"7 STABLE", "7 NODE A"}) {
    c.setslot(args);
    EXPECT_TRUE(c.effects.notes.empty()) << args;
  }
}

// Model only (docs/handover.md): a slot belongs to a shard and not to a node.
TEST(SetslotConditions, HandoverAcceptsAnyMemberOfTargetShard) {
  Harness c(C, failover_options("handover"));
  c.setslot("8 MIGRATING B1");
  EXPECT_EQ(c.config().migrating_to[kSlot8], B);
}

// Model only: docs/handover.md, epochs-per-shard. The rule needs slot-records (rules.h).
TEST(UnilateralEpoch, BumpIsDisabledByEpochsPerShard) {
  const auto bump = [](const char* dialect) {
    return Harness(A, {.dialect = dialect}).run_text("CLUSTER BUMPEPOCH");
  };
  EXPECT_EQ(bump("handover"), "STILL 1");
  EXPECT_EQ(bump("handover-epochs-per-shard"), "BUMPED 4");
  EXPECT_EQ(bump("handover-slot-records"), "BUMPED 4");
}

// Model only: docs/handover.md, epochs-per-shard.
TEST(UnilateralEpoch, HandoverIgnoresCollision) {
  TestNode a(A, {.dialect = "handover", .epoch_a = 2});
  a.receive(a.heartbeat_from(B));
  EXPECT_EQ(a.myself().config_epoch, 2u);
}

// clusterBumpConfigEpochWithoutConsensus keeps the greatest epoch, but a new term must exceed the
// last one (docs/handover.md).
TEST(UnilateralEpoch, GreatestEpochChangesOnlyForNewTerm) {
  Harness c(C, {.dialect = "handover-epochs-per-shard"});
  EXPECT_EQ(c.run_text("CLUSTER BUMPEPOCH"), "STILL 3");
  Harness a1(A1, {.dialect = "handover", .epoch_a = 5, .replicas = true});
  a1.myself().config_epoch = 5;
  a1.run("CLUSTER FAILOVER TAKEOVER");
  EXPECT_EQ(a1.myself().config_epoch, 6u);
}

// clusterHandleConfigEpochCollision sets CLUSTER_TODO_BROADCAST_PONG in Redis 8.6.
TEST(UnilateralEpoch, CollisionIsBroadcastSinceRedis8) {
  for (const std::string dialect : {"redis-7.0", "redis-8"}) {
    TestNode a(A, {.dialect = dialect, .epoch_a = 2});
    a.receive(a.heartbeat_from(B));
    EXPECT_EQ(a.sent_to(C).size(), dialect == "redis-8" ? 1u : 0u);
  }
}

}  // namespace setslot_conditions_test
}  // namespace slotlab::node
