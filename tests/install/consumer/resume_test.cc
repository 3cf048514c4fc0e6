// A property under a fault: once the move has been resumed, a client can read the key again.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>
#include <slotlab.h>

using slotlab::TestCluster;

RC_GTEST_PROP(Migration, ResumeRepairsACrash, (std::uint64_t seed)) {
  TestCluster cluster({.masters = 3, .replicas = 1, .seed = seed});
  cluster.send("A", {"SET", TestCluster::key(7), "value"});
  cluster.migrate(7, "A", "B").with_fault("crash B forever", {.after = 4, .before = 5}).run();
  cluster.run_tool("resume");
  const auto ending = cluster.ending();
  RC_ASSERT(ending.lost_keys.empty() && ending.unreadable_keys.empty());
}
