// Runs the same test of the Cluster interface on every backend. Needs redis-server on PATH.
#include <gtest/gtest.h>

#include "models/properties/violation_text.h"
#include "tests/tools/cluster/two_masters.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/servers/process/process_cluster.h"

namespace slotlab::cluster {
namespace cluster_test {

constexpr protocol::Slot kKeySlot = 3300;  // the slot of {b}

class ClusterInterface : public testing::TestWithParam<std::string> {
 protected:
  static std::unique_ptr<Cluster> start_cluster() {
    if (GetParam() == "process") {
      return std::make_unique<ProcessCluster>(
          make_two_masters(),
          ProcessClusterOptions{.binaries = {{"", identify_server("redis-server")}}});
    }
    return std::make_unique<SimulatedCluster>(make_two_masters(),
                                              ClusterOptions{.slots = {{kKeySlot, kKeySlot}}});
  }

  properties::SnapshotResult evaluate(std::string_view property) {
    return properties::evaluate_property(property, cluster_->snapshot());
  }

  std::unique_ptr<Cluster> cluster_ = start_cluster();
};

TEST_P(ClusterInterface, SendsCommandsTakesSnapshotsAndInjectsFaults) {
  using protocol::Reply;
  Cluster& cluster = *cluster_;
  const sim::Duration limit = sim::seconds(40);
  for (const std::string& property : properties::list_names(properties::is_snapshot_property)) {
    EXPECT_EQ(evaluate(property).verdict, sim::Verdict::holds) << property;
  }
  const std::string a = cluster.snapshot_node("A").view.value().myself().id;
  const std::string b = cluster.snapshot_node("B").view.value().myself().id;

  EXPECT_EQ(cluster.send("A", {"SET", "{b}1", "v"}), Reply::ok());
  EXPECT_EQ(cluster.snapshot_node("A", {kKeySlot}).keys.at(kKeySlot), protocol::Args{"{b}1"});
  EXPECT_EQ(cluster.send("B", {"CLUSTER", "SETSLOT", "3300", "IMPORTING", a}), Reply::ok());
  EXPECT_EQ(format_violation(evaluate("no-open-slots").violation),
            "slot 3300 is still open on B: importing from A");

  // ASKING applies only to its own connection.
  EXPECT_EQ(cluster.send("B", {"ASKING"}, 1), Reply::ok());
  EXPECT_EQ(cluster.send("B", {"GET", "{b}1"}, 2),
            Reply::error("MOVED 3300 " + cluster.endpoints()[0].address()));
  EXPECT_EQ(cluster.send("B", {"GET", "{b}1"}, 1), Reply::nil());

  EXPECT_THROW(cluster.inject(kRestartA), FaultError);
  EXPECT_THROW(cluster.inject({.actor = "Z"}), FaultError);
  EXPECT_THROW(cluster.inject({.kind = sim::FaultKind::abort, .actor = "A"}), FaultError);
  cluster.inject(kPauseA);
  EXPECT_EQ(cluster.snapshot_node("A").status, sim::Status::paused);
  EXPECT_EQ(evaluate("slot-has-owner").verdict,
            GetParam() != "simulated" ? sim::Verdict::inconclusive : sim::Verdict::holds);
  cluster.inject(kResumeA);

  // A crashed node still claims its slots on disk.
  cluster.inject(kCrashA);
  EXPECT_THROW(cluster.inject(kPauseA), FaultError);
  EXPECT_EQ(cluster.snapshot_node("A").status, sim::Status::down);
  EXPECT_EQ(cluster.send("A", {"PING"}), std::nullopt);
  EXPECT_EQ(evaluate("slot-has-owner").verdict, sim::Verdict::holds);
  EXPECT_FALSE(cluster.advance(sim::milliseconds(10), [] { return false; }));
  EXPECT_TRUE(cluster.advance(limit, [&] { return !cluster.snapshot_node("B").view->state_ok; }));
  EXPECT_TRUE(cluster.snapshot_node("B").view->find_node(a)->pfail);
  cluster.inject(kRestartA);
  ASSERT_TRUE(cluster.wait_until_stable(limit));
  EXPECT_FALSE(cluster.snapshot_node("B").view->find_node(a)->pfail);
  EXPECT_EQ(evaluate("state-ok").verdict, sim::Verdict::holds);

  // Updating the source first leaves the slot without an owner.
  EXPECT_EQ(cluster.send("A", {"FLUSHALL"}), Reply::ok());
  EXPECT_EQ(cluster.send("A", {"CLUSTER", "SETSLOT", "3300", "NODE", b}), Reply::ok());
  EXPECT_EQ(format_violation(evaluate("slot-has-owner").violation), "slot 3300 has no owner");
  EXPECT_EQ(evaluate("views-agree").verdict, sim::Verdict::violated);
}

TEST_P(ClusterInterface, SendsWithoutWaiting) {
  Cluster& cluster = *cluster_;
  const auto await = [&](CallId call) {
    EXPECT_TRUE(cluster.advance(sim::seconds(40), [&] { return cluster.poll(call).complete; }));
    return cluster.poll(call).reply;
  };
  const auto migrate = [&](const char* timeout_ms) {
    const std::string port = std::to_string(cluster.endpoints()[1].port);
    return cluster.send_async("A", {"MIGRATE", "127.0.0.1", port, "b", "0", timeout_ms});
  };
  EXPECT_EQ(await(cluster.send_async("A", {"SET", "b", "v"})), protocol::Reply::ok());
  cluster.inject({.kind = sim::FaultKind::pause, .actor = "B"});

  // The reply to an abandoned call must not reach the next one.
  const CallId abandoned = migrate("100");
  cluster.disconnect("A", 0);
  EXPECT_EQ(await(abandoned), std::nullopt);
  cluster.advance(sim::milliseconds(200));
  EXPECT_EQ(await(cluster.send_async("A", {"PING"})), protocol::Reply::status("PONG"));

  const CallId blocked = migrate("60000");
  cluster.inject(kCrashA);
  EXPECT_EQ(await(blocked), std::nullopt);
}

TEST_P(ClusterInterface, DiscardsAReplyAfterTheTimeout) {
  EXPECT_EQ(cluster_->send("A", {"BLPOP", "b", "75"}), std::nullopt);
  EXPECT_EQ(cluster_->send("A", {"PING"}), protocol::Reply::status("PONG"));
}

const std::string kBackends[] = {
    "simulated",
#ifdef SLOTLAB_SIMULATES_PROCESSES
    "process",
#endif
};

INSTANTIATE_TEST_SUITE_P(Backends, ClusterInterface, testing::ValuesIn(kBackends),
                         [](const auto& backend) { return backend.param; });

// In a timed run, a node stops first, and exits when its links have drained.
TEST(TimedCluster, NoEventFallsBetweenSimultaneousCrashes) {
  using enum sim::EventKind;
  std::vector<sim::EventKind> kinds;
  std::vector<sim::Instant> times;
  const auto record = [&](const sim::World&, const sim::RunStep& step) {
    kinds.push_back(step.event.label.id.kind);
    times.push_back(step.at);
  };
  SimulatedCluster cluster(make_two_masters(),
                           {.observer = record, .timing = scenario::TimingSpec()});
  kinds.clear();
  times.clear();
  const sim::Instant start = cluster.now();
  std::vector<sim::Fault> faults;
  for (const Endpoint& node : cluster.endpoints()) faults.push_back({.actor = node.name});
  cluster.inject_together(faults);
  ASSERT_EQ(kinds.size(), 2 * faults.size());
  for (std::size_t i = 0; i < kinds.size(); ++i) {
    EXPECT_EQ(kinds[i], i < faults.size() ? pause : crash);
    EXPECT_EQ(times[i], i < faults.size() ? start : times.back());
  }
  EXPECT_GT(times.back(), start);
}

}  // namespace cluster_test
}  // namespace slotlab::cluster
