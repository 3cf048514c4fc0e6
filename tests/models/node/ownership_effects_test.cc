// Tests the side effects of ownership and role changes on replica migration targets, open slots,
// failure reports and before-sleep work.
#include <gtest/gtest.h>

#include "models/node/ownership/slot_table.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace {

using protocol::Rule;

void gives(Bench& bench, NodeId node, SlotClass slot) {
  bench.act([&](Context& context) {
    del_slot(context, slot);
    add_slot(context, node, slot);
  });
}

TEST(MigrateTarget, IsSetOnFirstSlotIfClusterHasReplicas) {
  Bench a(A);
  a.config().nodes[D] = {};
  gives(a, B, kEight);  // not B's first slot
  EXPECT_FALSE(a.remembers(B).migrate_target);
  gives(a, D, kEight);
  EXPECT_TRUE(a.remembers(D).migrate_target);
  a.config().owner.assign(a.config().owner.size(), B);
  gives(a, A, kHomeA);  // a node does not track this flag for itself
  EXPECT_FALSE(a.remembers(A).migrate_target);
  LabOptions options = failing_lab();
  options.replicas = false;
  Bench alone(A, options);
  alone.config().nodes[D] = {};
  gives(alone, D, kEight);
  EXPECT_FALSE(alone.remembers(D).migrate_target);
  options = failing_lab();
  options.failure_detection = false;
  Bench quiet(A, options);
  quiet.config().nodes[D] = {};
  gives(quiet, D, kEight);
  EXPECT_TRUE(quiet.state.memory.peers.empty());
}

// clusterMastersHaveSlaves skips the replicas of a node that is itself a replica.
TEST(MigrateTarget, IgnoresReplicasOfReplicas) {
  Bench a(A);
  for (auto& [id, record] : a.config().nodes) record.master = kNoNode;
  a.record(B1).master = A1;
  a.config().nodes[D] = {};
  gives(a, D, kEight);
  EXPECT_FALSE(a.remembers(D).migrate_target);
}

TEST(MigrateTarget, IsSetOnPromotion) {
  Bench a(A);
  a.act([](Context& context) { set_node_as_master(context, B1); });
  EXPECT_TRUE(a.remembers(B1).migrate_target);
  EXPECT_TRUE(a.asked.save && a.asked.update_state);
  a.record(A1).master = kNoNode;
  a.act([](Context& context) { set_node_as_master(context, A1); });
  EXPECT_FALSE(a.record(A1).replica);
  EXPECT_FALSE(a.remembers(A1).migrate_target);
  a.act([](Context& context) { set_node_as_master(context, A1); });
  EXPECT_FALSE(a.asked.save);  // A1 is already a master
}

TEST(ForgottenNode, RemovesAllReferences) {
  Bench a(A);
  a.state.memory.peers[B].offset = 3;
  a.state.memory.peers[C].fail_reports = {B};
  a.state.memory.peers[A1].fail_reports = {B, C};
  a.config().migrating_to[kSeven] = B;
  a.config().importing_from[kEight] = B;
  a.config().importing_from[kHomeC] = C;
  a.act([](Context& context) { del_node(context, B); });
  EXPECT_EQ(a.state.memory.peers.size(), 1u);
  EXPECT_EQ(a.remembers(A1).fail_reports, protocol::NodeSet{C});
  EXPECT_EQ(a.config().migrating_to[kSeven], kNoNode);
  EXPECT_EQ(a.config().importing_from[kEight], kNoNode);
  EXPECT_EQ(a.config().importing_from[kHomeC], C);
  EXPECT_EQ(a.owner(kHomeB), kNoNode);
  EXPECT_EQ(a.record(B1).master, kNoNode);
  EXPECT_EQ(a.record(A1).master, A);
}

TEST(MovedSlots, RetargetsOpenSlotsInValkey) {
  for (const bool valkey : {true, false}) {
    Bench c(C, failing_lab(valkey ? "valkey-9" : "redis-8"));
    c.config().migrating_to[kEight] = A;
    c.config().importing_from[kHomeB] = A;
    c.act([](Context& context) { move_node_slots(context, A, A1); });
    EXPECT_EQ(c.owner(kSeven), A1);
    EXPECT_EQ(c.owner(kHomeB), B);
    EXPECT_EQ(c.config().migrating_to[kEight], valkey ? A1 : A);
    EXPECT_EQ(c.config().importing_from[kHomeB], valkey ? A1 : A);
  }
}

TEST(NewMaster, UpdatesShardAndResetsFailoverState) {
  LabOptions options = failing_lab("valkey-9");
  options.of_a = {};
  Bench a(A, options);
  a.state.memory.manual.running = true;
  a.state.memory.election.scheduled = true;
  a.config().importing_from[kSeven] = B;
  a.act([](Context& context) { set_my_master(context, {.master = B, .close_slots = true}); });
  EXPECT_TRUE(a.asked.broadcast && a.asked.demoted && a.asked.left_shard);
  EXPECT_EQ(a.mine().shard, B);
  EXPECT_EQ(a.state.memory.manual, ManualFailover{});
  EXPECT_EQ(a.state.memory.election, Election{});
  EXPECT_EQ(a.config().importing_from[kSeven], kNoNode);
  a.config().importing_from[kSeven] = C;
  a.act([](Context& context) { set_my_master(context, {.master = B, .close_slots = false}); });
  EXPECT_FALSE(a.asked.broadcast || a.asked.demoted || a.asked.left_shard);
  EXPECT_EQ(a.config().importing_from[kSeven], C);
}

TEST(NewMaster, IsRejectedWhileOwningSlots) {
  Bench a(A);
  a.act([](Context& context) { set_my_master(context, {.master = B}); });
  EXPECT_FALSE(a.mine().replica);
  EXPECT_TRUE(a.noted("the server would abort here: a replica must not own slots"));
}

TEST(Shard, IsDeterminedByRootMaster) {
  Bench a(A);
  const auto same = [&](NodeId one, NodeId other) {
    bool answer = false;
    a.act([&](Context& context) { answer = same_shard(context, one, other); });
    return answer;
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

}  // namespace
}  // namespace slotlab::node
