// Tests where a node of a timed run spends its time. Each test has the same expectations of the
// model and of a server binary. SLOTLAB_SERVER selects the binary; the default is on PATH.
#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>

#include "models/protocol/rules.h"
#include "models/scenario/load.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/servers/process/process_cluster.h"

namespace slotlab::cluster {
namespace node_time_test {

using protocol::Args;
using sim::milliseconds;

constexpr std::uint64_t kWriteMs = 10, kSyncMs = 20;

const ServerBinary& get_server() {
  const char* const selected = std::getenv("SLOTLAB_SERVER");
  static const ServerBinary binary = identify_server(selected ? selected : "redis-server");
  return binary;
}

bool has_rule(protocol::Rule rule) {
  return protocol::find_dialect(get_server().dialect)->has(rule);
}

// Key "b" is in slot 3300. B has the least epoch, so it bumps that when it takes the slot.
scenario::Scenario make_scenario(const std::string& socket_write) {
  return scenario::load_text(R"(
title: Slow saves
dialect: )" + get_server().dialect +
                                 R"(
cluster:
  A: {slots: [0-5460], keys: {3300: [b]}, epoch: 3}
  B: {slots: [5461-10922], epoch: 1}
  C: {slots: [10923-16383], epoch: 2}
  C1: {replica-of: C}
timed-runs: {latency: 1us, config-write: 10ms, config-fsync: 20ms, socket-write: )" +
                                 socket_write + "}",
                             "slow-saves.yaml");
}

class NodeTime : public testing::TestWithParam<bool> {
 protected:
  void start(const std::string& socket_write = "1us") {
    scenario::Scenario scenario = make_scenario(socket_write);
    scenario.servers.persistence = scenario::Persistence::aof;
    if (GetParam()) {
      auto servers = std::make_unique<ProcessCluster>(
          scenario, ProcessClusterOptions{.binaries = {{"", get_server()}}});
      servers->wait_until_stable(sim::seconds(30));
      servers->begin_timed_run(scenario.timing, /*seed=*/1);
      nodes = std::move(servers);
    } else {
      scenario.checks.clear();
      nodes = std::make_unique<SimulatedCluster>(
          scenario, ClusterOptions{.slots = {{3300, 3300}}, .timing = scenario.timing});
    }
  }

  Args setslot(const std::string& action, const std::string& node) const {
    return {"CLUSTER", "SETSLOT", "3300", action, nodes->initial_id(node)};
  }

  // These return whole milliseconds.
  std::uint64_t measure_wait(const std::function<bool()>& is_done) {
    const sim::Instant begin = nodes->now();
    EXPECT_TRUE(nodes->advance(sim::seconds(1), is_done));
    return (nodes->now() - begin).us / 1000;
  }
  std::uint64_t measure_command(const std::string& node, const Args& args) {
    const CallId call = nodes->send_async(node, args);
    return measure_wait([&] { return nodes->poll(call).complete; });
  }

  protocol::NodeLine get_line(const std::string& observer, const std::string& node) {
    return *nodes->snapshot_node(observer).view.value().find_node(nodes->initial_id(node));
  }
  void crash(const std::string& node) {
    nodes->inject({.kind = sim::FaultKind::crash, .actor = node});
  }

  std::unique_ptr<Cluster> nodes;
};

INSTANTIATE_TEST_SUITE_P(Backends, NodeTime, testing::Bool(),
                         [](const auto& each) { return each.param ? "binary" : "model"; });

TEST_P(NodeTime, AReplyWaitsForTheSaveOfItsCommand) {
  start();
  EXPECT_EQ(measure_command("B", {"SET", "c", "1"}), 0u);  // The AOF takes no time.
  EXPECT_EQ(measure_command("B", setslot("IMPORTING", "A")), kWriteMs);
  EXPECT_EQ(measure_command("B", setslot("NODE", "B")), kWriteMs + kSyncMs);
}

TEST_P(NodeTime, TheWorkOfACommandDelaysOtherClients) {
  start();
  nodes->send_async("B", {"PING"}, /*connection=*/1, /*work=*/milliseconds(5));
  nodes->advance(milliseconds(1));
  EXPECT_EQ(measure_command("B", {"PING"}), 4u);
}

TEST_P(NodeTime, CommandsThatArriveDuringASaveShareTheNextOne) {
  start();
  nodes->send_async("B", setslot("IMPORTING", "A"), /*connection=*/1);
  nodes->advance(milliseconds(1));
  nodes->send_async("B", setslot("IMPORTING", "C"), /*connection=*/2);
  nodes->send_async("B", setslot("IMPORTING", "A"), /*connection=*/3);
  EXPECT_EQ(measure_command("B", setslot("IMPORTING", "C")), 2 * kWriteMs - 1);
}

TEST_P(NodeTime, ASaveThatGossipHasCausedDelaysClients) {
  start();
  nodes->send("B", setslot("IMPORTING", "A"));
  nodes->send("B", setslot("NODE", "B"));
  nodes->advance(sim::microseconds(500));
  EXPECT_TRUE(nodes->is_busy("C"));
  EXPECT_EQ(measure_command("C", {"PING"}), kWriteMs + kSyncMs - 1);
}

TEST_P(NodeTime, WritesToTheBusFollowTheReplyAndDelayClients) {
  start(/*socket_write=*/"2ms");
  nodes->send("B", setslot("IMPORTING", "A"));
  EXPECT_EQ(measure_command("B", setslot("NODE", "B")), kWriteMs + kSyncMs);
  EXPECT_EQ(measure_command("B", {"PING"}), 3 * 2u);
}

TEST_P(NodeTime, ACrashDuringASaveLeavesTheOldFile) {
  for (const std::uint64_t ms : {kWriteMs - 1, kWriteMs + 1}) {
    start();
    const CallId call = nodes->send_async("B", setslot("IMPORTING", "A"));
    nodes->advance(milliseconds(ms));
    EXPECT_EQ(get_line("B", "B").importing.size(), 1u);  // A busy node can be inspected.
    crash("B");
    nodes->advance(milliseconds(20));
    EXPECT_EQ(nodes->poll(call).reply.has_value(), ms > kWriteMs);
    EXPECT_EQ(get_line("B", "B").importing.size(), ms > kWriteMs ? 1u : 0u);
  }
}

TEST_P(NodeTime, TheKeysOfALostSlotSurviveACrashDuringThatSave) {
  start();
  nodes->send("B", setslot("IMPORTING", "A"));
  nodes->send("B", setslot("NODE", "B"));
  nodes->advance(milliseconds(5));
  ASSERT_FALSE(nodes->read_stored_keys("A", {"b"}).value()[0]);
  for (const char* node : {"A", "B", "C", "C1"}) crash(node);
  nodes->inject({.kind = sim::FaultKind::crash, .actor = "A", .recovery = true});
  nodes->advance(milliseconds(500));
  EXPECT_TRUE(nodes->read_stored_keys("A", {"b"}).value()[0]);
}

TEST_P(NodeTime, ARestartedNodeAcceptsCommandsAtOnce) {
  start();
  crash("B");
  const sim::Instant before = nodes->now();
  nodes->inject({.kind = sim::FaultKind::crash, .actor = "B", .recovery = true});
  EXPECT_EQ(nodes->now(), before);
  EXPECT_TRUE(nodes->send("B", {"PING"}));
}

TEST_P(NodeTime, AVoteWaitsForTheSaveOfTheVoter) {
  start();
  nodes->send("C1", {"CLUSTER", "FAILOVER"});
  EXPECT_GE(measure_wait([&] { return get_line("C1", "C1").master; }), kWriteMs + kSyncMs);
}

// The snapshot after each event must not be the wakeup that makes the new master announce itself.
TEST_P(NodeTime, InspectionDoesNotHastenAnAnnouncement) {
  std::vector<std::uint64_t> waits;
  for (const bool inspects : {false, true}) {
    start();
    nodes->send("C1", {"CLUSTER", "FAILOVER"});
    waits.push_back(measure_wait([&] {
      if (inspects) get_line("C1", "C1");
      return get_line("A", "C1").master;
    }));
  }
  EXPECT_EQ(waits[0], waits[1]);
}

// SOURCE: a trace of Valkey 9.1.0, in which that save came 65 ms after the reply.
TEST_P(NodeTime, AReplicatedSetslotIsSavedAtTheNextWakeup) {
  const bool is_replicated = has_rule(protocol::Rule::setslot_replicated_first);
  for (const bool wakes : {false, true}) {
    start();
    EXPECT_EQ(measure_command("C", setslot("IMPORTING", "A")), kWriteMs);  // of C1, on Valkey
    if (wakes) {
      EXPECT_EQ(measure_command("C", {"PING"}), is_replicated ? kWriteMs : 0);
    }
    crash("C");
    EXPECT_EQ(get_line("C", "C").importing.empty(), is_replicated && !wakes);
  }
}

}  // namespace node_time_test
}  // namespace slotlab::cluster
