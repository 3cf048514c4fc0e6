// Tests how slot claims from the cluster bus update one node's slot table. By default, A, B and C
// have config epochs 1, 2 and 3, and A owns slot 7.
#include <gtest/gtest.h>

#include "models/protocol/rules.h"
#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace update_slots_test {

using protocol::Packet;
using protocol::Rule;

// Returns a heartbeat in which `node` claims `slot` in addition to its own slots, at `epoch`.
Packet heartbeat_claiming(const TestNode& test_node, NodeId node, Epoch epoch,
                          SlotClass slot = kSlot7) {
  Packet packet = test_node.heartbeat_from(node);
  packet.header.slots.add(slot);
  packet.header.config_epoch = epoch;
  packet.header.current_epoch = std::max(packet.header.current_epoch, epoch);
  return packet;
}

Packet heartbeat_without(const TestNode& test_node, NodeId node, SlotClass slot = kSlot7) {
  Packet packet = test_node.heartbeat_from(node);
  packet.header.slots.remove(slot);
  return packet;
}

TEST(UpdateSlots, GreaterEpochWinsSlot) {
  TestNode c(C);
  c.receive(heartbeat_claiming(c, B, 4));
  EXPECT_EQ(c.owner(kSlot7), B);
  EXPECT_TRUE(c.todo.save && c.todo.fsync && c.todo.update_state);
}

// Up to Redis 7.0 the deletion is not written to the AOF, so a restart restores the keys.
TEST(UpdateSlots, KeyDeletionSurvivesCrashSinceRedis72) {
  for (const std::string dialect : {"redis-7.0", "redis-7.2"}) {
    TestNode a(A, {.dialect = dialect});
    a.put_key(kSlot7);
    a.receive(heartbeat_claiming(a, B, 4));
    EXPECT_TRUE(a.state.keys[kSlot7].empty());
    a.crash();
    EXPECT_EQ(a.state.keys[kSlot7].size(), dialect == "redis-7.0" ? 1u : 0u) << dialect;
  }
}

TEST(UpdateSlots, EqualEpochDoesNotWinSlot) {
  TestNode c(C, {.epoch_a = 2});
  c.receive(heartbeat_claiming(c, B, 2));
  EXPECT_EQ(c.owner(kSlot7), A);
  EXPECT_TRUE(c.has_reason("keep-owner/claim"));
}

TEST(UpdateSlots, AnyClaimWinsUnassignedSlot) {
  TestNode c(C, {.slots_a = {kAnchorA}});
  ASSERT_EQ(c.owner(kSlot7), kNoNode);
  c.receive(heartbeat_claiming(c, A, 1));
  EXPECT_EQ(c.owner(kSlot7), A);
}

TEST(UpdateSlots, AnyClaimWinsAfterOwnerStopsClaiming) {
  TestNode c(C, {.epoch_a = 5});
  c.receive(heartbeat_without(c, A));
  EXPECT_EQ(c.owner(kSlot7), A);
  EXPECT_TRUE(c.state.memory.not_claiming.has(kSlot7));
  EXPECT_TRUE(c.has_reason("list-dropped"));
  c.receive(heartbeat_without(c, A));
  EXPECT_FALSE(c.has_reason("list-dropped"));  // Only the first is a change.
  c.receive(heartbeat_claiming(c, B, 2));      // smaller than A's 5
  EXPECT_EQ(c.owner(kSlot7), B);
  EXPECT_FALSE(c.state.memory.not_claiming.has(kSlot7));
}

TEST(UpdateSlots, OnlyEpochDecidesInRedis30) {
  TestNode c(C, {.dialect = "redis-3.0", .epoch_a = 5});
  c.receive(heartbeat_without(c, A));
  EXPECT_FALSE(c.state.memory.not_claiming.has(kSlot7));
  c.receive(heartbeat_claiming(c, B, 2));
  EXPECT_EQ(c.owner(kSlot7), A);
}

TEST(UpdateSlots, RenewedClaimClearsNotClaimingFlagOnUpdate) {
  TestNode c(C);
  c.receive(heartbeat_without(c, A));
  c.state.config.owner[kAnchorA] = kNoNode;  // so that A's bitmap differs and the update runs
  Packet all = c.heartbeat_from(A);
  all.header.slots.add(kAnchorA);
  c.receive(all);
  EXPECT_FALSE(c.state.memory.not_claiming.has(kSlot7));
}

TEST(UpdateSlots, UnchangedClaimLeavesStaleNotClaimingFlag) {
  TestNode c(C);
  c.receive(heartbeat_without(c, A));
  c.receive(c.heartbeat_from(A));  // the claim matches C's view, so the update does not run
  EXPECT_TRUE(c.state.memory.not_claiming.has(kSlot7));
}

TEST(UpdateSlots, IgnoresClaimForImportingSlot) {
  TestNode b(B);
  b.setslot("7 IMPORTING A");
  b.receive(heartbeat_claiming(b, C, 9));
  EXPECT_EQ(b.owner(kSlot7), A);
  EXPECT_TRUE(b.has_reason("keep-owner/importing"));

  TestNode unpinned(B, {.rules = {{Rule::importing_slot_pinned, false}}});
  unpinned.setslot("7 IMPORTING A");
  unpinned.receive(heartbeat_claiming(unpinned, C, 9));
  EXPECT_EQ(unpinned.owner(kSlot7), C);
}

TEST(UpdateSlots, MigratingStateSurvivesSlotLoss) {
  TestNode a(A);
  a.setslot("7 MIGRATING B");
  a.receive(heartbeat_claiming(a, B, 4));
  EXPECT_EQ(a.owner(kSlot7), B);
  EXPECT_EQ(a.config().migrating_to[kSlot7], B);
}

TEST(UpdateSlots, SlotLossClearsMigratingStateInValkey) {
  TestNode a(A, {.dialect = "valkey-8.0"});
  a.setslot("7 MIGRATING B");
  a.receive(heartbeat_claiming(a, B, 4));
  EXPECT_EQ(a.config().migrating_to[kSlot7], kNoNode);
  EXPECT_TRUE(a.has_reason("end-migration/claim"));
}

TEST(UpdateSlots, DeletesKeysOfLostSlot) {
  TestNode a(A);
  a.put_key(kSlot7);
  a.put_key(kAnchorA);
  a.receive(heartbeat_claiming(a, B, 4));
  EXPECT_TRUE(a.state.keys[kSlot7].empty());
  EXPECT_FALSE(a.state.keys[kAnchorA].empty());
  EXPECT_TRUE(a.has_reason("remove-key/lost-slot"));
}

TEST(UpdateSlots, KeepsKeysOfSlotLostByAnotherNode) {
  TestNode c(C);
  c.put_key(kSlot7);
  c.receive(heartbeat_claiming(c, B, 4));
  EXPECT_FALSE(c.state.keys[kSlot7].empty());
}

TEST(UpdateSlots, EmptiedMasterBecomesReplicaOfNewOwner) {
  TestNode a(A, {.slots_a = {kSlot7}});
  a.put_key(kSlot7);
  a.receive(heartbeat_claiming(a, B, 4));
  EXPECT_TRUE(a.myself().replica);
  EXPECT_EQ(a.myself().master, B);
  EXPECT_FALSE(a.state.keys[kSlot7].empty());  // kept until the full sync from B
  EXPECT_TRUE(a.has_reason("follow/last-slot"));
}

TEST(UpdateSlots, DemotionWithoutReplicaMigrationDependsOnClaimAndDialect) {
  const TestOptions off{.slots_a = {kSlot7}, .replica_migration = false};
  TestNode a(A, off);
  a.put_key(kSlot7);
  a.receive(heartbeat_claiming(a, B, 4));  // B also claims its anchor slot
  EXPECT_FALSE(a.myself().replica);
  EXPECT_TRUE(a.state.keys[kSlot7].empty());

  TestOptions all_taken = off;
  all_taken.slots_b = {};
  TestNode follower(A, all_taken);
  follower.receive(heartbeat_claiming(follower, B, 4));
  EXPECT_TRUE(follower.myself().replica);

  TestOptions redis30 = off;
  redis30.dialect = "redis-3.0";
  TestNode demoted(A, redis30);
  demoted.receive(heartbeat_claiming(demoted, B, 4));
  EXPECT_TRUE(demoted.myself().replica);

  TestOptions valkey = off;
  valkey.dialect = "valkey-8.0";
  TestNode not_demoted(A, valkey);
  not_demoted.put_key(kSlot7);
  not_demoted.receive(heartbeat_claiming(not_demoted, B, 4));
  EXPECT_FALSE(not_demoted.myself().replica);
  EXPECT_TRUE(not_demoted.has_reason("stay-master"));
  EXPECT_FALSE(not_demoted.state.keys[kSlot7].empty());  // the keys are kept too
}

TEST(UpdateSlots, ReplicaFollowsNewOwnerWhenMasterLosesAllSlots) {
  TestNode a1(A1, {.replicas = true, .slots_a = {kSlot7}});
  a1.receive(heartbeat_claiming(a1, B, 4));
  EXPECT_EQ(a1.myself().master, B);
}

TEST(UpdateSlots, SubReplicaSwitchesToRootMaster) {
  TestNode a1(A1, {.replicas = true});
  a1.record(A).replica = true;
  a1.record(A).master = B;
  a1.receive(heartbeat_claiming(a1, C, 9, kAnchorB));
  EXPECT_EQ(a1.myself().master, B);

  TestNode redis30(A1, {.dialect = "redis-3.0", .replicas = true});
  redis30.record(A).replica = true;
  redis30.record(A).master = B;
  redis30.receive(heartbeat_claiming(redis30, C, 9, kAnchorB));
  EXPECT_EQ(redis30.myself().master, A);
}

TEST(UpdateSlots, IgnoresUpdateAboutSelf) {
  TestNode a(A);
  Packet update = a.heartbeat_from(C);
  update.header.type = protocol::PacketType::update;
  update.subject = A;
  update.subject_epoch = 9;
  a.receive(update);
  EXPECT_EQ(a.owner(kSlot7), A);
  EXPECT_TRUE(a.has_reason("ignore/myself"));
}

// In Valkey 8.0 an importing node completes the migration without SETSLOT NODE. This repairs a slot
// that the source gave up first.
TEST(UpdateSlotsValkey, CompletesImportWhenSourceDropsSlot) {
  TestNode b(B, {.dialect = "valkey-8.0"});
  b.setslot("7 IMPORTING A");
  b.receive(heartbeat_without(b, A));
  EXPECT_EQ(b.owner(kSlot7), B);
  EXPECT_EQ(b.myself().config_epoch, 4u);
  EXPECT_EQ(b.config().importing_from[kSlot7], kNoNode);
  EXPECT_TRUE(b.effects.outputs.empty());  // no broadcast

  TestNode redis(B);
  redis.setslot("7 IMPORTING A");
  redis.receive(heartbeat_without(redis, A));
  EXPECT_EQ(redis.owner(kSlot7), A);
}

TEST(UpdateSlotsValkey, ReplicaDoesNotCompleteImport) {
  TestNode b1(B1, {.dialect = "valkey-8.0", .replicas = true});
  b1.config().importing_from[kSlot7] = A;
  b1.receive(heartbeat_without(b1, A));
  EXPECT_EQ(b1.owner(kSlot7), A);
  EXPECT_EQ(b1.config().importing_from[kSlot7], A);
}

TEST(UpdateSlotsValkey, MigratingStateFollowsTargetFailover) {
  TestNode a(A, {.dialect = "valkey-8.0", .replicas = true});
  a.config().migrating_to[kSlot7] = B;
  Packet promoted = a.heartbeat_from(B1);
  promoted.header.replica = false;
  promoted.header.replica_of = kNoNode;
  promoted.header.slots = {};
  promoted.header.slots.add(kAnchorB);
  promoted.header.config_epoch = promoted.header.current_epoch = 4;
  a.receive(promoted);
  EXPECT_EQ(a.config().migrating_to[kSlot7], B1);
  EXPECT_TRUE(a.has_reason("start-migration/failover"));
}

TEST(UpdateSlotsValkey, MigratingStateFollowsDemotedTargetRegardlessOfEpoch) {
  for (const bool demoted : {true, false}) {
    TestNode a(A, {.dialect = "valkey-8.0", .epoch_b = 9, .replicas = true});
    a.config().migrating_to[kSlot7] = B;
    a.record(B).replica = demoted;
    Packet promoted = a.heartbeat_from(B1);
    promoted.header.replica = false;
    promoted.header.replica_of = kNoNode;
    promoted.header.slots = {};
    promoted.header.slots.add(kAnchorB);
    promoted.header.config_epoch = 4;
    a.receive(promoted);
    EXPECT_EQ(a.config().migrating_to[kSlot7], demoted ? B1 : B);
  }
}

TEST(UpdateSlotsValkey, ImportingStateFollowsSourceFailover) {
  TestNode b(B, {.dialect = "valkey-8.0", .replicas = true});
  b.config().importing_from[kSlot7] = A;
  Packet promoted = b.heartbeat_from(A1);
  promoted.header.replica = false;
  promoted.header.replica_of = kNoNode;
  promoted.header.config_epoch = promoted.header.current_epoch = 4;  // claims all of A's slots
  b.receive(promoted);
  EXPECT_EQ(b.owner(kSlot7), A1);
  EXPECT_EQ(b.config().importing_from[kSlot7], A1);
}

TEST(UpdateSlotsValkey, ClearsImportingStateWhenThirdShardWinsSlot) {
  TestNode b(B, {.dialect = "valkey-8.0"});
  b.setslot("7 IMPORTING A");
  b.receive(heartbeat_claiming(b, C, 9));
  EXPECT_EQ(b.owner(kSlot7), C);
  EXPECT_EQ(b.config().importing_from[kSlot7], kNoNode);
}

TEST(UpdateSlotsValkey, MasterDemotedWithinShardKeepsOpenSlots) {
  for (const auto& [dialect, kept] :
       {std::pair{"valkey-8.0", true}, std::pair{"redis-7.2", false}}) {
    TestNode a(A, {.dialect = dialect, .replicas = true});
    a.config().migrating_to[kSlot7] = B;
    Packet promoted = a.heartbeat_from(A1);
    promoted.header.replica = false;
    promoted.header.replica_of = kNoNode;
    promoted.header.config_epoch = promoted.header.current_epoch = 4;
    a.receive(promoted);
    EXPECT_EQ(a.myself().master, A1) << dialect;
    EXPECT_EQ(a.config().migrating_to[kSlot7] == B, kept) << dialect;
  }
}

TEST(UpdateSlotsValkey, EmptyMasterFollowsSlotlessSuccessorInShard) {
  TestOptions options{.dialect = "valkey-8.0", .replicas = true, .slots_a = {}};
  TestNode a(A, options);
  Packet promoted = a.heartbeat_from(A1);
  promoted.header.replica = false;
  promoted.header.replica_of = kNoNode;
  promoted.header.config_epoch = promoted.header.current_epoch = 4;
  a.receive(promoted);
  EXPECT_EQ(a.myself().master, A1);

  Packet equal = promoted;
  equal.header.config_epoch = 1;  // equal to A's epoch
  TestNode same_epoch(A, options);
  same_epoch.receive(equal);
  EXPECT_FALSE(same_epoch.myself().replica);

  options.rules = {{Rule::slotless_master_failover, false}};
  TestNode not_demoted(A, options);
  not_demoted.receive(promoted);
  EXPECT_FALSE(not_demoted.myself().replica);
}

TEST(UpdateSlots, ReplicatesDeletionsSinceRedis72) {
  for (const auto& [dialect, count] : {std::pair{"redis-7.0", 0u}, std::pair{"redis-7.2", 1u}}) {
    TestNode a(A, {.dialect = dialect, .replicas = true});
    a.put_key(kSlot7);
    a.receive(heartbeat_claiming(a, B, 4));
    std::size_t replicated = 0;
    for (const sim::Output& output : a.effects.outputs) {
      if (output.to == to_actor(A1) && output.stream == protocol::kReplication) ++replicated;
    }
    EXPECT_EQ(replicated, count) << dialect;
  }
}

}  // namespace update_slots_test
}  // namespace slotlab::node
