// Tests the migrations that a TestCluster runs as a whole, on each backend of the stories.
#include <gmock/gmock.h>
#include <slotlab.h>

#include <map>

#include "tests/story.h"

namespace slotlab::whole_migration_test {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::ThrowsMessage;
using Outcome = TestCluster::Outcome;

const std::string kKey = TestCluster::key(7), kOtherKey = TestCluster::key(9000);

void expect_no_damage(TestCluster& cluster) {
  const TestCluster::Ending ending = cluster.ending();
  EXPECT_EQ(ending.outcome, Outcome::done);
  EXPECT_THAT(ending.lost_keys, IsEmpty());
  EXPECT_THAT(ending.unreadable_keys, IsEmpty());
}

TEST_P(Story, EachMethodMovesASlotUnderWrites) {
  TestCluster cluster(on_backend({.replicas = 1}));
  const bool is_atomic = !cluster.dialect().starts_with("redis-7");
  for (const int slot : {7, 8, 9}) {
    cluster.send("A", {"SET", TestCluster::key(slot), "value"});
    TestCluster::Migration migration = cluster.migrate(slot, "A", "B").with_clients(100'000);
    if (slot == 8) migration.by_reshard();
    if (slot == 9 && is_atomic) migration.atomically();
    const TestCluster::Result result = migration.run();
    EXPECT_EQ(result.stop, "");
    EXPECT_GT(result.writes, 0U);
    expect_no_damage(cluster);
    EXPECT_EQ(cluster.owner(slot, "C1"), "B");
    EXPECT_EQ(cluster.send("B", {"GET", TestCluster::key(slot)}), "value");
  }
}

TEST_P(Story, AStoppedProcedureIsAResultThatResumeRepairs) {
  TestCluster cluster(on_backend({.replicas = 1}));
  cluster.send("A", {"SET", kKey, "value"});
  TestCluster::Migration migration = cluster.migrate(7, "A", "B").through_step(3);
  cluster.run("drain; crash B forever");
  EXPECT_THAT(migration.run().stop, HasSubstr("at step 4"));
  EXPECT_NE(cluster.ending().outcome, Outcome::done);
  EXPECT_EQ(cluster.run_tool("resume").stop, "");
  expect_no_damage(cluster);
}

TEST_P(Story, TheEndingNamesLostAndUnreadableKeys) {
  TestCluster cluster(on_backend({}));
  cluster.run("A> SET " + kKey + " 1; B> SET " + kOtherKey + " 2; B> FLUSHALL");
  cluster.migrate(7, "A", "B").through_step(3);
  cluster.run("A> CLUSTER SETSLOT 7 STABLE");
  const TestCluster::Ending ending = cluster.ending();
  EXPECT_EQ(ending.outcome, Outcome::data_loss);
  EXPECT_THAT(ending.lost_keys, ElementsAre(kOtherKey));
  EXPECT_THAT(ending.unreadable_keys, ElementsAre(kKey));
}

TEST_P(Story, ClusterdownMakesTheKeysOfOtherSlotsUnreadable) {
  TestCluster cluster(on_backend({}));
  cluster.run("A> SET " + kKey + " 1; crash C forever");
  EXPECT_THAT(cluster.ending().unreadable_keys, ElementsAre(kKey));
}

TEST_P(Story, RunTakesTheStepsThatRemain) {
  TestCluster cluster(on_backend({.replicas = 1}));
  TestCluster::Migration migration = cluster.migrate(7, "A", "B");
  migration.through_step(3).step(5);
  EXPECT_EQ(cluster.owner(7, "A"), "B");
  EXPECT_EQ(cluster.owner(7, "C"), "A");
  migration.with_fault("crash B forever", {.after = 5, .before = 4}).run();
  EXPECT_THAT(cluster.story(), testing::Not(HasSubstr("C> CLUSTER SETSLOT")));
}

// A fault that follows step 2 finds the source migrating, and one before step 4 no new owner.
TEST(WholeMigration, AFaultFallsWithinItsWindow) {
  std::map<std::string, int> keys_left;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    TestCluster cluster({.seed = seed});
    for (int i = 0; i < 40; ++i)
      cluster.send("A", {"SET", TestCluster::key(7, std::to_string(i)), "value"});
    cluster.migrate(7, "A", "B").with_fault("crash B forever", {.after = 2, .before = 4}).run();
    EXPECT_THAT(cluster.run("A> CLUSTER NODES"), HasSubstr("[7->-B]"));
    ++keys_left[cluster.run("A> CLUSTER COUNTKEYSINSLOT 7")];
  }
  // It can come between the batches of step 3. No value has half of the time. False alarm: < 1e-9.
  EXPECT_GE(keys_left.size(), 3U);
}

TEST(WholeMigration, CountsTheWritesOfALongWait) {
  TestCluster cluster({.masters = 3});
  const TestCluster::Result result =
      cluster.migrate(7, "A", "B").with_clients(1000).with_fault("advance 30s").run();
  EXPECT_NEAR(static_cast<double>(result.writes), 12'000, 4'000);  // Four commands in ten write.
}

TEST(WholeMigration, RejectsWhatItCannotRun) {
  TestCluster cluster({.dialect = "redis-7.0"});
  const auto rejects = [&](TestCluster::Migration migration, const char* reason) {
    EXPECT_THAT([&] { migration.run(); }, ThrowsMessage<Error>(HasSubstr(reason)));
  };
  const auto migrate = [&] { return cluster.migrate(7, "A", "B"); };
  rejects(migrate().atomically(), "no atomic migration");
  rejects(migrate().with_fault("crash B", {.after = 5, .before = 4}), "call step(5) first");
  rejects(migrate().with_fault("crash B", {.after = 9}), "the steps are 1 to 6");
  rejects(migrate().by_reshard().with_fault("crash B", {.after = 4}), "only the six steps");
  rejects(migrate().with_fault("crash Z"), "'Z'");
  rejects(cluster.migrate(7, "C", "B").with_fault("crash B", {.after = 4}), "cannot occur");
  EXPECT_THAT([&] { migrate().with_fault("crash B").through_step(6); },
              ThrowsMessage<Error>(HasSubstr("only run() has a fault")));
  EXPECT_THAT([&] { cluster.run_tool("rebalance"); }, ThrowsMessage<Error>(HasSubstr("resume")));
  EXPECT_EQ(cluster.outcome(), Outcome::done);
}

}  // namespace slotlab::whole_migration_test
