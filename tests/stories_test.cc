// The stories of slot migration. Read this file first: each test is one run of a cluster, written
// as the steps of `slotlab step`. docs/reference/api.md explains TestCluster.
//
// The masters are A, B and C, with the config epochs 1, 2 and 3. A owns slot 7, and B1 is a replica
// of B. Each story runs on the model of Redis 8 and of Valkey 9, with several seeds. If
// SLOTLAB_SERVER names a redis-server or valkey-server, it runs on that binary instead.
#include <gmock/gmock.h>
#include <slotlab.h>

#include "tests/story.h"

namespace slotlab::stories_test {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::StartsWith;
using Outcome = TestCluster::Outcome;

const std::string kKey = TestCluster::key(7, "one"), kOtherKey = TestCluster::key(7, "two");

TEST_P(Story, SixStepsMoveASlotWithItsKeys) {
  TestCluster cluster(on_backend({.masters = 3, .replicas = 1}));
  cluster.send("A", {"SET", kKey, "value"});
  auto migration = cluster.migrate(7, "A", "B");

  migration.through_step(3);  // B imports the slot, A migrates it, and its keys move.
  EXPECT_THAT(cluster.claimants(7), ElementsAre("A"));

  // B takes the slot. It bumps its config epoch above all others, so that its claim beats A's.
  migration.step(4);
  EXPECT_EQ(cluster.config_epoch("B"), 4u);

  migration.through_step(6);  // A and C are told, unless gossip has been faster.
  EXPECT_EQ(cluster.outcome(), Outcome::done);
  EXPECT_THAT(cluster.claimants(7), ElementsAre("B"));
  EXPECT_EQ(cluster.send("B", {"GET", kKey}), "value");
}

TEST_P(Story, GossipCompletesAMigrationAfterStep4) {
  TestCluster cluster(on_backend({.masters = 3, .replicas = 1}));
  cluster.run("A> CLUSTER BUMPEPOCH; settle");  // Without a bump, B's claim would now lose.
  cluster.migrate(7, "A", "B").through_step(4);
  cluster.run("settle");
  EXPECT_THAT(cluster.claimants(7), ElementsAre("B"));
  EXPECT_TRUE(cluster.holds("views-agree"));
}

// The README's story: B takes the slot, and crashes before any node has heard its claim.
TEST_P(Story, DestinationCrashesBetweenSteps4And5) {
  TestCluster cluster(on_backend({.masters = 3, .replicas = 1}));
  cluster.migrate(7, "A", "B").through_step(3);
  cluster.run("hold B any");
  if (is_valkey(cluster)) {
    // Valkey takes the slot only after its replica has, so the operator stops here.
    EXPECT_THAT(cluster.expect_error("B> CLUSTER SETSLOT 7 NODE B"), StartsWith("NOREPLICAS"));
    cluster.run("crash B forever; settle");
    EXPECT_THAT(cluster.claimants(7), ElementsAre("A"));
    EXPECT_EQ(cluster.outcome(), Outcome::unfinished);
    return;
  }
  cluster.run("B> CLUSTER SETSLOT 7 NODE B; crash B forever");
  cluster.run("A> CLUSTER SETSLOT 7 NODE B; settle");
  // B1 has replaced B without knowing of slot 7, and A has given that slot away.
  cluster.run("await B1 is master within 0s");
  EXPECT_THAT(cluster.claimants(7), IsEmpty());
  EXPECT_EQ(cluster.outcome(), Outcome::outage);
}

TEST_P(Story, DestinationCrashesOnceItsClaimHasArrived) {
  TestCluster cluster(on_backend({.masters = 3, .replicas = 1}));
  cluster.migrate(7, "A", "B").through_step(4);
  cluster.run("drain; crash B forever; A> CLUSTER SETSLOT 7 NODE B; settle");
  EXPECT_THAT(cluster.claimants(7), ElementsAre("B1"));
  EXPECT_EQ(cluster.outcome(), Outcome::done);
}

// The wrong order needs no race: A gives the slot away before B has taken it.
TEST_P(Story, DestinationCrashesBetweenSteps5And4) {
  TestCluster cluster(on_backend({.masters = 3, .replicas = 1}));
  cluster.migrate(7, "A", "B").through_step(3).step(5);
  cluster.run("drain; crash B forever; settle");
  if (is_valkey(cluster)) {
    // B1 inherits the import, and completes it when it sees that A has dropped the slot.
    EXPECT_THAT(cluster.claimants(7), ElementsAre("B1"));
    EXPECT_EQ(cluster.outcome(), Outcome::done);
  } else {
    EXPECT_THAT(cluster.claimants(7), IsEmpty());
    EXPECT_EQ(cluster.outcome(), Outcome::outage);
  }
}

// A has the smaller node ID of the two.
const std::string kEqualEpochs = R"(
cluster:
  A: {epoch: 2, slots: [0-5460]}
  B: {epoch: 2, slots: [5461-10922]}
  C: {epoch: 1, slots: [10923-16383]}
)";

TEST_P(Story, SmallerIdResolvesACollision) {
  TestCluster cluster(on_backend({.scenario = kEqualEpochs}));
  EXPECT_EQ(cluster.outcome(), Outcome::done);
  EXPECT_EQ(cluster.config_epoch("A"), 3u);
  EXPECT_EQ(cluster.config_epoch("B"), 2u);
  EXPECT_THAT(cluster.claimants(7), ElementsAre("A"));
}

TEST_P(Story, CollisionAfterStep4LosesTheSlot) {
  TestCluster cluster(on_backend({.scenario = kEqualEpochs}));
  cluster.run("hold A B; hold B A");
  auto migration = cluster.migrate(7, "A", "B");
  migration.through_step(4);
  EXPECT_EQ(cluster.config_epoch("B"), 2u);  // No epoch is greater, so B has not bumped its own.
  EXPECT_THAT(cluster.claimants(7), ElementsAre("A", "B"));

  // A resolves the collision, and its old claim now beats the new one.
  cluster.run("release B A; release A B; await B sees 7 at A");
  migration.step(5);
  EXPECT_EQ(cluster.outcome(), Outcome::outage);
  EXPECT_THAT(cluster.claimants(7), IsEmpty());
}

TEST_P(Story, ClientsGetMovedAskAndTryagain) {
  TestCluster cluster(on_backend({.masters = 3}));
  cluster.run("A> MSET " + kKey + " 1 " + kOtherKey + " 2");
  EXPECT_EQ(cluster.expect_error("B> GET " + kKey), "MOVED 7 A");

  // One of the two keys moves. A still owns the slot, and sends clients to B for that key only.
  auto migration = cluster.migrate(7, "A", "B");
  migration.through_step(2);
  cluster.run("A> MIGRATE B " + kKey + " 0 5000");
  EXPECT_EQ(cluster.run("A> GET " + kOtherKey), "2");
  EXPECT_EQ(cluster.expect_error("A> GET " + kKey), "ASK 7 B");
  EXPECT_EQ(cluster.expect_error("B> GET " + kKey), "MOVED 7 A");
  EXPECT_EQ(cluster.run("B> ASKING; B> GET " + kKey), "1");

  // No node has both keys.
  const std::string both = "MGET " + kKey + " " + kOtherKey;
  EXPECT_THAT(cluster.expect_error("A> " + both), StartsWith("TRYAGAIN"));
  EXPECT_THAT(cluster.expect_error("B> ASKING; B> " + both), StartsWith("TRYAGAIN"));

  migration.through_step(6);
  EXPECT_EQ(cluster.expect_error("A> " + both), "MOVED 7 B");
  EXPECT_EQ(cluster.run("B> " + both), "1 2");
}

INSTANTIATE_TEST_SUITE_P(Backends, Story, testing::ValuesIn(list_backends()), name_backend);

}  // namespace slotlab::stories_test
