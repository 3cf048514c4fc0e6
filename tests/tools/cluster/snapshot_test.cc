// Tests the evaluation of properties on snapshots against their evaluation on the model state.
#include <gtest/gtest.h>

#include <set>

#include "sim/random/random.h"
#include "tests/tools/cluster/two_masters.h"
#include "tools/cluster/model/simulated_cluster.h"

namespace slotlab::cluster {
namespace snapshot_test {

void take_random_action(SimulatedCluster& cluster, sim::Random& random) {
  const auto pick = [&](const protocol::Args& choices) {
    return choices[random.below(choices.size())];
  };
  const std::string node = pick({"A", "B"}), slot = pick({"7", "9000"});
  const std::string id = cluster.snapshot_node(pick({"A", "B"})).view->myself().id;
  const sim::Status status = cluster.status(node);
  const std::uint64_t roll = random.below(20);
  if (status != sim::Status::up) {
    const auto kind = status == sim::Status::down ? sim::FaultKind::crash : sim::FaultKind::pause;
    cluster.inject({.kind = kind, .actor = node, .recovery = true});
  } else if (roll < 2) {
    cluster.inject(
        {.kind = roll == 0 ? sim::FaultKind::crash : sim::FaultKind::pause, .actor = node});
  } else if (roll < 12) {
    cluster.send(node, {"CLUSTER", "SETSLOT", slot, pick({"IMPORTING", "MIGRATING", "NODE"}), id});
  } else if (roll < 16) {
    cluster.send(node, {"CLUSTER", pick({"ADDSLOTS", "DELSLOTS"}), slot});
  } else if (roll < 17) {
    cluster.send(node, {"CLUSTER", "FORGET", id});
  } else {
    cluster.advance(sim::seconds(1));
  }
}

TEST(Snapshot, GivesTheSameVerdictsAsTheModelState) {
  scenario::Scenario scenario = make_two_masters();
  for (scenario::NodeSpec& node : scenario.nodes) node.epoch = {.value = 1, .at = {}};
  const std::vector<std::string> names = properties::list_names(properties::is_snapshot_property);
  std::set<std::string> violated;
  for (std::uint64_t seed = 1; seed <= 15; ++seed) {
    SimulatedCluster cluster(scenario,
                             {.seed = seed, .slots = {{7, 7}, {9000, 9000}}, .settle = false});
    sim::Random random(seed);
    for (int step = 0; step < 20; ++step) {
      take_random_action(cluster, random);
      const properties::ClusterSnapshot complete = cluster.snapshot();
      properties::ClusterSnapshot partial = complete;
      partial.nodes[random.below(2)].view.reset();
      for (const std::string& name : names) {
        SCOPED_TRACE(testing::Message() << name << ", seed " << seed << ", step " << step);
        const bool holds =
            properties::find_property(name)->is_true(*cluster.roles(), cluster.world());
        ASSERT_EQ(evaluate_property(name, complete).verdict,
                  holds ? sim::Verdict::holds : sim::Verdict::violated);
        // Missing information causes neither an all-clear nor a false alarm.
        const sim::Verdict verdict = evaluate_property(name, partial).verdict;
        ASSERT_TRUE(verdict == sim::Verdict::inconclusive ||
                    (verdict == sim::Verdict::violated && !holds));
        if (!holds) violated.insert(name);
      }
    }
  }
  // This cluster has no replicas; see DetectsMigrationToAReplica for a property of those.
  for (const char* name : {"slot-has-owner", "one-owner", "unique-epochs", "views-agree",
                           "no-open-slots", "state-ok"}) {
    EXPECT_TRUE(violated.contains(name)) << name;
  }
}

TEST(Snapshot, OneEvaluatorTellsSetsOfSlotsApart) {
  SimulatedCluster cluster(make_two_masters(), {.slots = {{7, 7}}});
  ASSERT_EQ(cluster.send("A", {"CLUSTER", "DELSLOTS", "7"}), protocol::Reply::ok());
  const properties::ClusterSnapshot snapshot = cluster.snapshot();
  properties::SnapshotEvaluator views(snapshot);
  EXPECT_EQ(views.evaluate("slot-has-owner", {{0, 6}, {8, 99}}).verdict, sim::Verdict::holds);
  EXPECT_EQ(views.evaluate("slot-has-owner", {{0, 99}}).verdict, sim::Verdict::violated);
  EXPECT_EQ(views.evaluate("no-open-slots", {{0, 99}}).verdict, sim::Verdict::holds);
  EXPECT_EQ(views.evaluate("slot-has-owner", {{0, 6}}).verdict, sim::Verdict::holds);
}

TEST(Snapshot, DetectsMigrationToAReplica) {
  properties::ClusterSnapshot snapshot = SimulatedCluster(make_two_masters(), {}).snapshot();
  std::vector<protocol::NodeLine>& table = snapshot.nodes[0].view->nodes;
  table[0].migrating = {{7, table[1].id}};
  EXPECT_EQ(evaluate_property("migration-peers-are-masters", snapshot).verdict,
            sim::Verdict::holds);
  table[1].replica = true;
  EXPECT_EQ(evaluate_property("migration-peers-are-masters", snapshot).verdict,
            sim::Verdict::violated);
}

TEST(Snapshot, ReportsUnknownNodesUnlessOthersProveAViolation) {
  SimulatedCluster cluster(make_two_masters(), {.slots = {{7, 7}}});
  cluster.send("A", {"CLUSTER", "DELSLOTS", "7"});
  properties::ClusterSnapshot snapshot = cluster.snapshot();
  snapshot.nodes[1] = {.name = "B", .error = "timed out"};
  EXPECT_EQ(evaluate_property("slot-has-owner", snapshot).unknown,
            "the state of B is unknown: timed out");
  EXPECT_EQ(evaluate_property("views-agree", snapshot).verdict, sim::Verdict::violated);
  EXPECT_EQ(properties::evaluate_property("one-owner", {}).verdict, sim::Verdict::inconclusive);
}

}  // namespace snapshot_test
}  // namespace slotlab::cluster
