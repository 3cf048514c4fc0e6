// Tests the primitive operations on the slot table and node roles.
#include "models/node/ownership/slot_table.h"

#include <gtest/gtest.h>

#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace slot_table_test {

template <class Handler>
auto run_on(TestNode& test_node, Handler handler) {
  test_node.effects = {};
  Context context{test_node.state, *test_node.settings, test_node.effects};
  return handler(context);
}

TEST(SlotTable, RejectsDuplicateAddAndDelete) {
  TestNode c(C);
  EXPECT_FALSE(run_on(c, [](Context& context) { return add_slot(context, B, kSlot7); }));
  EXPECT_EQ(c.owner(kSlot7), A);
  EXPECT_TRUE(run_on(c, [](Context& context) { return del_slot(context, kSlot7); }));
  EXPECT_FALSE(run_on(c, [](Context& context) { return del_slot(context, kSlot7); }));
  EXPECT_TRUE(run_on(c, [](Context& context) { return add_slot(context, B, kSlot7); }));
  EXPECT_EQ(c.owner(kSlot7), B);
}

TEST(SlotTable, AddSlotClearsNotClaimingFlagOnlyInValkey) {
  for (const auto& [dialect, kept] :
       {std::pair{"redis-7.2", true}, std::pair{"valkey-8.0", false}}) {
    TestNode c(C, {.dialect = dialect, .slots_a = {}});
    c.state.memory.not_claiming.add(kSlot7);
    run_on(c, [](Context& context) { return add_slot(context, B, kSlot7); });
    EXPECT_EQ(c.state.memory.not_claiming.has(kSlot7), kept) << dialect;
  }
}

TEST(SlotTable, DeletingNodeRemovesAllReferences) {
  TestNode c(C, {.replicas = true});
  c.config().migrating_to[kSlot8] = A;
  c.config().importing_from[kSlot7] = A;
  c.state.memory.peers[B].fail_reports = {A};
  c.state.memory.peers[A].fail_undo_elapsed = true;
  run_on(c, [](Context& context) { del_node(context, A); });
  EXPECT_EQ(c.config().nodes.count(A), 0u);
  EXPECT_EQ(c.owner(kSlot7), kNoNode);
  EXPECT_EQ(c.config().migrating_to[kSlot8], kNoNode);
  EXPECT_EQ(c.config().importing_from[kSlot7], kNoNode);
  EXPECT_EQ(c.record(A1).master, kNoNode);
  EXPECT_TRUE(c.state.memory.peers.empty());
}

TEST(SlotTable, NodeWithSlotsCannotBecomeReplica) {
  TestNode a(A);
  run_on(a, [](Context& context) { set_my_master(context, {.master = B}); });
  EXPECT_FALSE(a.myself().replica);
  EXPECT_TRUE(a.has_reason("fail-assertion"));
}

TEST(SlotTable, NewMasterCancelsElectionOnlyInValkey) {
  for (const auto& [dialect, still_scheduled] :
       {std::pair{"redis-7.2", true}, std::pair{"valkey-8.0", false}}) {
    TestNode a1(A1, {.dialect = dialect, .replicas = true});
    a1.state.memory.election.scheduled = true;
    run_on(a1, [](Context& context) { set_my_master(context, {.master = B}); });
    EXPECT_EQ(a1.state.memory.election.scheduled, still_scheduled) << dialect;
    EXPECT_EQ(a1.myself().shard, B);
  }
}

TEST(SlotTable, RootMasterLookupTerminatesOnCycle) {
  TestNode c(C, {.replicas = true});
  EXPECT_EQ(top_master(c.state, A1), A);
  EXPECT_EQ(top_master(c.state, B), B);
  c.record(A).master = A1;
  c.record(A).replica = true;
  (void)top_master(c.state, A);  // must terminate
}

TEST(SlotTable, ShardIsMasterAndReplicasWithoutShardIds) {
  TestNode c(C, {.replicas = true});
  run_on(c, [](Context& context) {
    EXPECT_TRUE(same_shard(context, A, A1));
    EXPECT_FALSE(same_shard(context, B, A1));
  });
}

TEST(SlotTable, FirstSlotMakesMasterReplicaMigrationTarget) {
  for (const bool replicas : {false, true}) {
    TestNode c(C, {.replicas = replicas, .slots_a = {}, .slots_b = {}, .failure_detection = true});
    run_on(c, [](Context& context) { return add_slot(context, B, kAnchorB); });
    EXPECT_EQ(c.state.memory.peers.contains(B), replicas);
    c.state.memory.peers.clear();
    run_on(c, [](Context& context) { return add_slot(context, B, kSlot7); });
    EXPECT_TRUE(c.state.memory.peers.empty());
  }
}

}  // namespace slot_table_test
}  // namespace slotlab::node
