// A property: without a fault, the six steps move any slot of A to another master, with its key.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>
#include <slotlab.h>

using slotlab::TestCluster;

RC_GTEST_PROP(Property, SixStepsMoveASlot, (std::uint64_t seed)) {
  const int slot = *rc::gen::inRange(0, 5461);
  const std::string to = *rc::gen::element<std::string>("B", "C");
  TestCluster cluster({.masters = 3, .replicas = *rc::gen::inRange(0u, 2u), .seed = seed});
  cluster.send("A", {"SET", TestCluster::key(slot), "value"});
  cluster.migrate(slot, "A", to).through_step(6);
  RC_ASSERT(cluster.outcome() == TestCluster::Outcome::done);
  RC_ASSERT(cluster.claimants(slot) == std::vector{to});
  RC_ASSERT(cluster.send(to, {"GET", TestCluster::key(slot)}) == "value");
}
