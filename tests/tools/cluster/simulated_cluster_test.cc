// Tests the behaviour that is specific to the simulated backend.
#include <gtest/gtest.h>

#include "tests/tools/cluster/two_masters.h"
#include "tools/cluster/model/simulated_cluster.h"

namespace slotlab::cluster {
namespace simulated_cluster_test {

TEST(SimulatedCluster, LimitsTheNumberOfFaults) {
  SimulatedCluster cluster(make_two_masters(), {});
  for (int i = 0; i < 254; ++i) {
    cluster.inject(kPauseA);
    cluster.inject(kResumeA);
  }
  EXPECT_THROW(cluster.inject(kPauseA), FaultError);
}

TEST(SimulatedCluster, MatchesRepliesByNode) {
  SimulatedCluster cluster(make_two_masters(), {.slots = {{3300, 3300}}});
  cluster.send("A", {"SET", "{b}1", "v"});
  const Endpoint& target = cluster.endpoints()[1];
  const auto migrate = cluster.send_async(
      "A", {"MIGRATE", target.ip, std::to_string(target.port), "{b}1", "0", "5000"}, 0);
  cluster.send("B", {"PING"});
  EXPECT_FALSE(cluster.poll(migrate).complete);
}

TEST(SimulatedCluster, IsDeterministicForSameSeed) {
  const auto bytes = [&](std::uint64_t seed) {
    SimulatedCluster cluster(make_two_masters(), {.seed = seed});
    cluster.inject(kCrashA);
    cluster.wait_until_stable(sim::seconds(40));
    return cluster.world().encode_state();
  };
  EXPECT_EQ(bytes(7), bytes(7));
}

// A restarted node pings all peers immediately. They reconnect to it only on their next tick, so
// any message that they send it earlier is lost.
TEST(SimulatedCluster, RestartedNodePingsFirst) {
  std::vector<std::string> deliveries;
  const sim::StepObserver observer = [&](const sim::World& world, const sim::RunStep& step) {
    if (step.event.action.kind() != sim::ActionKind::deliver) return;
    const auto& link = world.system().spec().links[step.event.action.a()];
    deliveries.push_back(world.system().name(link.from) + ">" + world.system().name(link.to));
  };
  SimulatedCluster cluster(make_two_masters(), {.observer = observer});
  cluster.inject(kCrashA);
  cluster.wait_until_stable(sim::seconds(40));
  deliveries.clear();
  cluster.inject(kRestartA);
  cluster.wait_until_stable(sim::seconds(40));
  ASSERT_GE(deliveries.size(), 4u);
  EXPECT_EQ(deliveries[0], "A>B");  // PING
  EXPECT_EQ(deliveries[1], "B>A");  // PONG
  EXPECT_EQ(deliveries[2], "B>A");  // B's PING after it has reconnected
  EXPECT_EQ(deliveries[3], "A>B");
}

}  // namespace simulated_cluster_test
}  // namespace slotlab::cluster
