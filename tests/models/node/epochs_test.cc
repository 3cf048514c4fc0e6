// Tests the config epoch bump without consensus and epoch collision resolution.
#include "models/node/ownership/epochs.h"

#include <gtest/gtest.h>

#include "models/protocol/rules.h"
#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace epochs_test {

using protocol::Rule;

bool bump(TestNode& test_node) {
  sim::Effects effects;
  Context context{test_node.state, *test_node.settings, effects};
  return bump_config_epoch_without_consensus(context, Trigger::command);
}

TEST(Bump, BumpsEpochThatIsNotGreatest) {
  TestNode b(B);
  EXPECT_TRUE(bump(b));
  EXPECT_EQ(b.myself().config_epoch, 4u);
  EXPECT_EQ(b.config().current_epoch, 4u);
}

TEST(Bump, KeepsGreatestEpoch) {
  TestNode c(C);
  EXPECT_FALSE(bump(c));
  EXPECT_EQ(c.myself().config_epoch, 3u);
}

TEST(Bump, ComparesWithCurrentEpoch) {
  TestNode c(C, {.current_epoch = 7});
  EXPECT_TRUE(bump(c));
  EXPECT_EQ(c.myself().config_epoch, 8u);
}

TEST(Bump, ComparesWithOtherConfigEpochs) {
  TestNode c(C);
  c.record(A).config_epoch = 9;
  EXPECT_TRUE(bump(c));
  EXPECT_EQ(c.myself().config_epoch, 4u);  // still currentEpoch + 1
}

TEST(Bump, AlwaysBumpsEpochZero) {
  TestNode a(A, {.epoch_a = 0, .epoch_b = 0, .epoch_c = 0});
  EXPECT_TRUE(bump(a));
  EXPECT_EQ(a.myself().config_epoch, 1u);
}

TEST(Bump, BreaksATieOnlyWithTheRule) {
  TestNode released(C, {.epoch_b = 3});
  EXPECT_FALSE(bump(released));
  TestNode c(C, {.dialect = "valkey-9+bump-on-tie", .epoch_b = 3});
  EXPECT_TRUE(bump(c));
  EXPECT_EQ(c.myself().config_epoch, 4u);
  EXPECT_FALSE(bump(c));
}

// The second case of valkey#4092.
TEST(Bump, OvertakesAllConfigEpochsWithTheTieRule) {
  TestNode c(C, {.dialect = "valkey-9+bump-on-tie"});
  c.record(A).config_epoch = 9;
  EXPECT_TRUE(bump(c));
  EXPECT_EQ(c.myself().config_epoch, 10u);
  EXPECT_EQ(c.config().current_epoch, 10u);
}

TEST(Collision, SmallerIdBumpsWithoutBroadcast) {
  TestNode a(A, {.epoch_b = 1});
  a.receive(a.heartbeat_from(B));
  EXPECT_EQ(a.myself().config_epoch, 4u);
  EXPECT_EQ(a.config().current_epoch, 4u);
  EXPECT_TRUE(a.todo.save && a.todo.fsync);
  EXPECT_TRUE(a.effects.outputs.empty());
}

TEST(Collision, GreaterIdKeepsEpoch) {
  TestNode b(B, {.epoch_b = 1});
  b.receive(b.heartbeat_from(A));
  EXPECT_EQ(b.myself().config_epoch, 1u);
  EXPECT_TRUE(b.has_reason("wait/collision"));
}

TEST(Collision, AppliesToMastersWithoutSlots) {
  TestNode a(A, {.epoch_b = 1, .slots_b = {}});
  a.receive(a.heartbeat_from(B));
  EXPECT_EQ(a.myself().config_epoch, 4u);
}

TEST(Collision, IgnoresReplicaHeader) {
  TestNode b(B, {.epoch_a = 2, .replicas = true});
  b.receive(b.heartbeat_from(A1));
  EXPECT_EQ(b.myself().config_epoch, 2u);
}

TEST(Collision, ResolutionCanBeDisabled) {
  TestNode a(A, {.rules = {{Rule::epoch_collision_resolved, false}}, .epoch_b = 1});
  a.receive(a.heartbeat_from(B));
  EXPECT_EQ(a.myself().config_epoch, 1u);
}

}  // namespace epochs_test
}  // namespace slotlab::node
