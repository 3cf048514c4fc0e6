// Tests the effects of a claim on open slots, roles, atomic migrations and recorded reasons. Unless
// a test names another source, it follows clusterUpdateSlotsConfigWith of its dialect.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "models/node/ownership/slot_table.h"
#include "models/node/ownership/update_slots.h"
#include "models/protocol/key_slot.h"
#include "tests/models/node/claim_helpers.h"
#include "tests/models/node/migration_harness.h"

namespace slotlab::node {
namespace slot_claims_test {

using namespace claim_helpers;

const TestOptions kValkey = failover_options("valkey-8.0");

bool is_config_updated(const TestNode& node) {
  return node.todo.save && node.todo.fsync && node.todo.update_state;
}

// --- Owners and open slots ---

TEST(ClaimedSlot, RenewedClaimOfOwnerIsNotSaved) {
  TestNode c(C);
  c.receive(make_claim(c, A, 1, {kAnchorA}));
  c.receive(make_claim(c, A, 1, {kSlot7}));
  EXPECT_FALSE(c.state.memory.not_claiming.has(kSlot7));
  EXPECT_FALSE(c.todo.save);
}

TEST(ClaimedSlot, OnlyOwnerCanStopClaiming) {
  TestNode c(C);
  c.setslot("8 MIGRATING B");
  c.receive(make_claim(c, A, 1, {kAnchorA}));
  c.receive(make_claim(c, B, 2, {kAnchorB, kSlot7, kSlot8}));
  EXPECT_EQ(c.owner(kSlot7), B);
  EXPECT_EQ(c.owner(kSlot8), C);
}

// Redis 7.0, clusterDelSlot.
TEST(ClaimedSlot, EndsShardedSubscriptions) {
  std::string channel = "0";
  for (int i = 1; protocol::key_slot(channel) != 7; ++i) channel = std::to_string(i);
  Harness a(A);
  a.run("SSUBSCRIBE " + channel);
  const Caller client{.actor = sim::ActorId{100}};
  ASSERT_EQ(a.state.memory.connections[client].subscriptions.size(), 1u);
  a.receive(make_claim(a, B, 4, {kAnchorB, kSlot7}));
  EXPECT_TRUE(a.state.memory.connections[client].subscriptions.empty());
}

// Model only: the summary of the rule in rules.h.
TEST(ClaimedSlot, ImportFollowsFailoverOnlyWithRule) {
  TestNode c(C, failover_options("valkey-8.0-open-slots-follow-failover"));
  c.setslot("7 IMPORTING A");
  c.receive(make_claim(c, A1, 4, {kAnchorA, kSlot7}));
  EXPECT_EQ(c.config().importing_from[kSlot7], A);
}

TEST(ClaimedSlot, MigrationFollowsOnlyNewerMasterOfTargetShard) {
  const struct {
    NodeId sender;
    Epoch epoch;
    NodeId target;
  } cases[] = {{B1, 4, B1}, {B1, 2, B}, {A1, 4, B}};
  for (const auto& each : cases) {
    Harness c(C, kValkey);
    c.setslot("8 MIGRATING B");
    c.run_handler([&](Context& context) {
      update_slots_config_with(context, each.sender, each.epoch, {},
                               [](Context&, const SlotSet&) {});
    });
    EXPECT_EQ(c.config().migrating_to[kSlot8], each.target);
    EXPECT_EQ(is_config_updated(c), each.target != B);
  }
}

TEST(DroppedImport, IsSavedWithoutNewEpoch) {
  TestNode c(C, kValkey);  // has the greatest epoch
  c.setslot("7 IMPORTING A");
  c.receive(make_claim(c, A, 1, {kAnchorA}));
  EXPECT_EQ(c.owner(kSlot7), C);
  EXPECT_TRUE(is_config_updated(c));
}

TEST(DroppedImport, KeepsEpochOfNodeThatOwnsSlot) {
  TestNode b(B, kValkey);
  b.config().importing_from[kAnchorB] = A;
  b.receive(make_claim(b, A, 1, {kAnchorA}));
  EXPECT_EQ(b.config().importing_from[kAnchorB], kNoNode);
  EXPECT_EQ(b.myself().config_epoch, 2u);
}

// Model only: no server has this combination of rules.
TEST(DroppedImport, KeepsEpochWithoutBumpRule) {
  TestNode b(B, {.dialect = "valkey-8.0-bump-on-import"});
  b.setslot("7 IMPORTING A");
  b.receive(make_claim(b, A, 1, {kAnchorA}));
  EXPECT_EQ(b.owner(kSlot7), B);
  EXPECT_EQ(b.myself().config_epoch, 2u);
}

// --- Roles ---

TEST(RoleAfterClaim, EmptyMasterIgnoresMoveOfForeignSlot) {
  TestNode b(B, {.slots_b = {}});
  b.receive(make_claim(b, C, 3, {kAnchorC, kSlot7, kSlot8}));
  EXPECT_FALSE(b.myself().replica);
}

// Model only: follow_claimant. A scenario's view can omit the node's own master.
TEST(RoleAfterClaim, UnassignedSlotDoesNotBelongToUnknownMaster) {
  Harness a1(A1);
  a1.run_handler([](Context& context) { del_node(context, A); });
  a1.receive(make_claim(a1, B, 4, {kAnchorA, kAnchorB, kSlot7}));
  EXPECT_EQ(a1.myself().master, kNoNode);
}

const TestOptions kEmptyShardB = {.dialect = "valkey-8.0", .replicas = true, .slots_b = {}};

TEST(RoleAfterClaim, EmptyMasterFollowsOnlyEmptyMasterOfItsShard) {
  TestNode b(B, kEmptyShardB);
  b.receive(make_claim(b, A1, 4, {}));
  EXPECT_FALSE(b.myself().replica);
  b.receive(make_claim(b, B1, 5, {kSlot8}));
  EXPECT_FALSE(b.myself().replica);
  b.receive(make_claim(b, B1, 5, {}));
  EXPECT_EQ(b.myself().master, B1);
}

TEST(RoleAfterClaim, ReplicaWithSlotsIgnoresEmptySuccessor) {
  TestNode b1(B1, kEmptyShardB);
  b1.config().nodes[D] = b1.myself();
  b1.config().owner[kAnchorB] = B1;  // ADDSLOTS does not check the role
  b1.receive(make_claim(b1, D, 4, {}));
  EXPECT_EQ(b1.myself().master, B);
  EXPECT_FALSE(has_effect(b1, Effect::fail_assertion));
}

TEST(RoleAfterClaim, MasterFollowsSuccessorWithoutReplicaMigration) {
  TestNode a(A, {.dialect = "valkey-8.0", .replicas = true, .replica_migration = false});
  a.receive(make_claim(a, A1, 4, {kAnchorA, kSlot7}));
  EXPECT_EQ(a.myself().master, A1);
}

TEST(RoleAfterClaim, ChangeOfShardClosesOpenSlots) {
  TestNode a(A, kEmptyShardB);
  a.config().importing_from[kSlot8] = C;
  a.receive(make_claim(a, B, 4, {kAnchorA, kSlot7}));
  EXPECT_EQ(a.myself().master, B);
  EXPECT_EQ(a.config().importing_from[kSlot8], kNoNode);
}

TEST(RoleAfterClaim, SubReplicaSavesNewMaster) {
  Harness a1(A1);
  a1.receive(make_role(a1, A, B));
  a1.receive(make_claim(a1, C, 3, {kAnchorC}));
  EXPECT_EQ(a1.myself().master, B);
  EXPECT_TRUE(is_config_updated(a1));
}

TEST(RoleAfterClaim, SubReplicaOfItselfKeepsMaster) {
  Harness a1(A1);
  a1.receive(make_role(a1, A, A1));
  a1.receive(make_claim(a1, C, 3, {kAnchorC}));
  EXPECT_EQ(a1.myself().master, A);
}

// --- Atomic migrations ---

TEST(ClaimDuringExport, LowerEpochTakesGrantedSlotOnlyInValkey) {
  for (const std::string dialect : {"valkey-9", "redis-8"}) {
    MigrationHarness a(A, dialect);
    a.set_phase(JobPhase::granted);
    a.myself().config_epoch = a.config().current_epoch = 9;
    a.receive(make_claim(a, B, 4, {kAnchorB, kSlot7}));
    EXPECT_EQ(a.owner(kSlot7), dialect == "valkey-9" ? B : A);
  }
}

TEST(ClaimDuringExport, LossOfExactlyItsSlotsCancelsTaskAndKeepsKeys) {
  MigrationHarness a(A, "redis-8");
  a.set_phase(JobPhase::streaming);
  a.put_key(kSlot7);
  a.receive(make_claim(a, B, 4, {kAnchorB, kSlot7, kSlot8}));  // slot 8 was C's
  EXPECT_EQ(a.job().phase, JobPhase::cancelled);
  EXPECT_TRUE(has_keys(a.state, kSlot7));
}

TEST(ClaimDuringExport, LossOfFurtherSlotsCancelsTaskAndDeletesKeys) {
  MigrationHarness a(A, "redis-8");
  a.config().owner[kSlot8] = A;
  a.set_phase(JobPhase::granted);
  a.put_key(kSlot7);
  a.receive(make_claim(a, B, 4, {kAnchorB, kSlot7, kSlot8}));
  EXPECT_EQ(a.job().phase, JobPhase::cancelled);
  EXPECT_FALSE(has_keys(a.state, kSlot7));
}

TEST(ClaimDuringExport, KeysOfUnrelatedSlotAreDeleted) {
  MigrationHarness a(A, "redis-8");
  a.set_phase(JobPhase::streaming);
  a.put_key(kAnchorA);
  a.receive(make_claim(a, B, 4, {kAnchorA, kAnchorB}));
  EXPECT_FALSE(has_keys(a.state, kAnchorA));
}

// On Valkey 9.1.0 an export continues after DELSLOTS. See Todo::check_exports for the claim.
TEST(UnassignedExport, ContinuesBeforeGrantDespiteUnrelatedClaim) {
  MigrationHarness a(A, "valkey-9");
  Job earlier = a.set_phase(JobPhase::done);
  earlier.id.number = 0;
  earlier.slots = make_set(kSlot8);
  a.set_phase(JobPhase::streaming);
  a.state.jobs.list.push_back(earlier);
  a.run_handler([](Context& context) { del_slot(context, kSlot7); });
  EXPECT_FALSE(a.todo.reconcile_jobs);
  a.receive(make_claim(a, B, 4, {kAnchorB, kSlot8}));
  EXPECT_EQ(a.job().phase, JobPhase::streaming);
}

// See del_slot: Valkey checks the owner of granted slots on every tick.
TEST(UnassignedExport, FailsAfterGrantInValkey) {
  MigrationHarness a(A, "valkey-9");
  a.set_phase(JobPhase::granted);
  a.run("CLUSTER DELSLOTS 7");
  EXPECT_EQ(a.job().last_error, "Slots are no longer owned by myself");
}

// Only a claim completes a task.
TEST(UnassignedExport, DoesNotCompleteInRedis) {
  MigrationHarness a(A, "redis-8");
  a.set_phase(JobPhase::granted);
  EXPECT_EQ(a.run_text("CLUSTER FLUSHSLOTS"), "OK");
  EXPECT_NE(a.job().phase, JobPhase::done);
}

// --- Model only: recorded reasons. See reason.h and ReasonFacts ---

TEST(OwnershipReason, NamesSlotAndBothOwners) {
  for (const NodeId me : {A, C}) {
    TestNode node(me);
    node.setslot("7 NODE B");
    const auto reason = find_reason(node, me == A ? Effect::give_up_slot : Effect::list_owner);
    EXPECT_EQ(reason.peer, "B");
    EXPECT_EQ(reason.former, "A");
    EXPECT_TRUE((reason.slots == std::vector<SlotRange>{{7, 7}}));
  }
}

TEST(OwnershipReason, DistinguishesRelayedClaim) {
  for (const NodeId sender : {kNoNode, B, A}) {
    Harness c(C);
    c.run_handler([&](Context& context) {
      context.sender = sender;
      update_slots_config_with(context, B, 4, make_set(kSlot7), [](Context&, const SlotSet&) {});
    });
    const auto reason = find_reason(c, Effect::list_owner);
    EXPECT_EQ(reason.trigger, sender == A ? Trigger::update : Trigger::claim);
    EXPECT_EQ(reason.epoch, 4u);
    EXPECT_EQ(reason.rival_epoch, 1u);
  }
}

TEST(OwnershipReason, DistinguishesFailoverOfSourceFromForeignClaim) {
  TestNode c(C, kValkey);
  c.setslot("7 IMPORTING A");
  c.receive(make_claim(c, A1, 4, {kAnchorA, kSlot7}));
  EXPECT_EQ(find_reason(c, Effect::start_import).trigger, Trigger::failover);
  c.receive(make_claim(c, B, 5, {kAnchorB, kSlot7}));
  EXPECT_EQ(find_reason(c, Effect::end_import).trigger, Trigger::claim);
}

TEST(OwnershipReason, RecognizesSuccessorWithoutShardIds) {
  Harness a(A);
  a.receive(make_claim(a, A1, 4, {kAnchorA, kSlot7}));
  EXPECT_EQ(find_reason(a, Effect::follow).trigger, Trigger::successor);
}

TEST(OwnershipReason, CopiesKeySlotSetAndCommandFromFacts) {
  Harness a(A);
  const SlotSet slots = make_set(kSlot7, 2);
  a.run_handler([&](Context& context) {
    context.command = "exec";
    context.record(Effect::remove_key, Trigger::command,
                   {.slots = &slots, .key = "k", .command = "del"});
  });
  const auto reason = find_reason(a, Effect::remove_key);
  EXPECT_TRUE((reason.slots == std::vector<SlotRange>{{7, 7}, {8, 8}}));
  EXPECT_EQ(reason.keys, Lines{"k"});
  EXPECT_EQ(reason.command, "DEL");
}

}  // namespace slot_claims_test
}  // namespace slotlab::node
