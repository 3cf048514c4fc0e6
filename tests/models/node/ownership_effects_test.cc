// Tests the side effects of ownership and role changes on replica migration targets, open slots,
// failure reports and before-sleep work.
#include <gtest/gtest.h>

#include "models/node/ownership/slot_table.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace ownership_effects_test {

using protocol::Rule;

void reassign_test_slot(Harness& harness, NodeId node, SlotClass slot) {
  harness.run_handler([&](Context& context) {
    del_slot(context, slot);
    add_slot(context, node, slot);
  });
}

TEST(MigrateTarget, IsSetOnFirstSlotIfClusterHasReplicas) {
  Harness a(A);
  a.config().nodes[D] = {};
  reassign_test_slot(a, B, kSlot8);  // not B's first slot
  EXPECT_FALSE(a.peer(B).migrate_target);
  reassign_test_slot(a, D, kSlot8);
  EXPECT_TRUE(a.peer(D).migrate_target);
  a.config().owner.assign(a.config().owner.size(), B);
  reassign_test_slot(a, A, kAnchorA);  // a node does not track this flag for itself
  EXPECT_FALSE(a.peer(A).migrate_target);
  TestOptions options = failover_options();
  options.replicas = false;
  Harness no_replicas(A, options);
  no_replicas.config().nodes[D] = {};
  reassign_test_slot(no_replicas, D, kSlot8);
  EXPECT_FALSE(no_replicas.peer(D).migrate_target);
  options = failover_options();
  options.failure_detection = false;
  Harness no_detection(A, options);
  no_detection.config().nodes[D] = {};
  reassign_test_slot(no_detection, D, kSlot8);
  EXPECT_TRUE(no_detection.state.memory.peers.empty());
}

// clusterMastersHaveSlaves skips the replicas of a node that is itself a replica.
TEST(MigrateTarget, IgnoresReplicasOfReplicas) {
  Harness a(A);
  for (auto& [id, record] : a.config().nodes) record.master = kNoNode;
  a.record(B1).master = A1;
  a.config().nodes[D] = {};
  reassign_test_slot(a, D, kSlot8);
  EXPECT_FALSE(a.peer(D).migrate_target);
}

TEST(MigrateTarget, IsSetOnPromotion) {
  Harness a(A);
  a.run_handler([](Context& context) { set_node_as_master(context, B1); });
  EXPECT_TRUE(a.peer(B1).migrate_target);
  EXPECT_TRUE(a.todo.save && a.todo.update_state);
  a.record(A1).master = kNoNode;
  a.run_handler([](Context& context) { set_node_as_master(context, A1); });
  EXPECT_FALSE(a.record(A1).replica);
  EXPECT_FALSE(a.peer(A1).migrate_target);
  a.run_handler([](Context& context) { set_node_as_master(context, A1); });
  EXPECT_FALSE(a.todo.save);  // A1 is already a master
}

TEST(ForgottenNode, RemovesAllReferences) {
  Harness a(A);
  a.state.memory.peers[B].offset = 3;
  a.state.memory.peers[C].fail_reports = {B};
  a.state.memory.peers[A1].fail_reports = {B, C};
  a.config().migrating_to[kSlot7] = B;
  a.config().importing_from[kSlot8] = B;
  a.config().importing_from[kAnchorC] = C;
  a.run_handler([](Context& context) { del_node(context, B); });
  EXPECT_EQ(a.state.memory.peers.size(), 1u);
  EXPECT_EQ(a.peer(A1).fail_reports, protocol::NodeSet{C});
  EXPECT_EQ(a.config().migrating_to[kSlot7], kNoNode);
  EXPECT_EQ(a.config().importing_from[kSlot8], kNoNode);
  EXPECT_EQ(a.config().importing_from[kAnchorC], C);
  EXPECT_EQ(a.owner(kAnchorB), kNoNode);
  EXPECT_EQ(a.record(B1).master, kNoNode);
  EXPECT_EQ(a.record(A1).master, A);
}

TEST(MovedSlots, RetargetsOpenSlotsInValkey) {
  for (const bool valkey : {true, false}) {
    Harness c(C, failover_options(valkey ? "valkey-9" : "redis-8"));
    c.config().migrating_to[kSlot8] = A;
    c.config().importing_from[kAnchorB] = A;
    c.run_handler([](Context& context) { move_node_slots(context, A, A1); });
    EXPECT_EQ(c.owner(kSlot7), A1);
    EXPECT_EQ(c.owner(kAnchorB), B);
    EXPECT_EQ(c.config().migrating_to[kSlot8], valkey ? A1 : A);
    EXPECT_EQ(c.config().importing_from[kAnchorB], valkey ? A1 : A);
  }
}

TEST(NewMaster, UpdatesShardAndResetsFailoverState) {
  TestOptions options = failover_options("valkey-9");
  options.slots_a = {};
  Harness a(A, options);
  a.state.memory.manual.running = true;
  a.state.memory.election.scheduled = true;
  a.config().importing_from[kSlot7] = B;
  a.run_handler(
      [](Context& context) { set_my_master(context, {.master = B, .close_slots = true}); });
  EXPECT_TRUE(a.todo.broadcast);
  EXPECT_EQ(a.myself().shard, B);
  EXPECT_EQ(a.state.memory.manual, ManualFailover{});
  EXPECT_EQ(a.state.memory.election, Election{});
  EXPECT_EQ(a.config().importing_from[kSlot7], kNoNode);
  a.config().importing_from[kSlot7] = C;
  a.run_handler(
      [](Context& context) { set_my_master(context, {.master = B, .close_slots = false}); });
  EXPECT_FALSE(a.todo.broadcast);
  EXPECT_EQ(a.config().importing_from[kSlot7], C);
}

TEST(NewMaster, IsRejectedWhileOwningSlots) {
  Harness a(A);
  a.run_handler([](Context& context) { set_my_master(context, {.master = B}); });
  EXPECT_FALSE(a.myself().replica);
  EXPECT_TRUE(a.has_reason("fail-assertion"));
}

TEST(Shard, IsDeterminedByRootMaster) {
  Harness a(A);
  const auto same = [&](NodeId one, NodeId other) {
    bool result = false;
    a.run_handler([&](Context& context) { result = same_shard(context, one, other); });
    return result;
  };
  EXPECT_TRUE(same(A1, A));
  EXPECT_FALSE(same(A1, B1));
  a.record(A).replica = true;
  a.record(A).master = B;
  EXPECT_EQ(top_master(a.state, A1), B);
  EXPECT_TRUE(same(A1, B1));
  a.record(B).master = A1;  // the lookup must terminate on a cycle
  EXPECT_NE(top_master(a.state, A1), kNoNode);
  EXPECT_EQ(top_master(a.state, D), D);
}

}  // namespace ownership_effects_test
}  // namespace slotlab::node
