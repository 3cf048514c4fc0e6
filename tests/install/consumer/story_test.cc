// A story: B takes slot 7, and crashes before any other node has heard its claim.
#include <gmock/gmock.h>
#include <slotlab.h>

using slotlab::TestCluster;

TEST(Story, DestinationCrashesBetweenSteps4And5) {
  TestCluster cluster({.masters = 3, .replicas = 1});
  cluster.migrate(7, "A", "B").through_step(3);
  cluster.run("hold B any; B> CLUSTER SETSLOT 7 NODE B; crash B forever");
  cluster.run("A> CLUSTER SETSLOT 7 NODE B; settle");
  EXPECT_THAT(cluster.claimants(7), testing::IsEmpty());
  EXPECT_EQ(cluster.outcome(), TestCluster::Outcome::outage);
}
