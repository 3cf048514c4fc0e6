// Tests failover in a whole cluster in simulated time. A, B and C are masters, A1 and B1 are
// replicas, and D has not joined. The node timeout is 1 s. Each seed produces different latencies.
#include <gtest/gtest.h>

#include "models/node/node.h"
#include "sim/drive/timed.h"
#include "sim/system/world.h"
#include "tests/models/node/harness.h"

namespace slotlab::node {
namespace failover_cluster_test {

constexpr std::uint8_t kNodes = 6;
constexpr std::uint64_t kSeeds = 3;

// A client that sends one command to one node after 2 s.
class OneShotClient final : public sim::Actor {
 public:
  OneShotClient(NodeId target, std::vector<std::string> args)
      : target_(target), args_(std::move(args)) {}
  std::unique_ptr<Actor> clone() const override { return std::make_unique<OneShotClient>(*this); }
  void encode(sim::Encoder& out) const override { sim::encode(out, std::tie(done_, last_reply)); }
  void enabled_steps(std::vector<sim::EnabledStep>& out) const override {
    if (done_) return;
    sim::EnabledStep enabled;
    enabled.delay_min = enabled.delay_max = sim::seconds(2);
    out.push_back(enabled);
  }
  void take(sim::StepCode, sim::Effects& effects) override {
    done_ = true;
    auto command = std::make_shared<protocol::Command>();
    command->args = args_;
    effects.call(to_actor(target_), std::move(command));
  }
  void receive(sim::ActorId, std::uint8_t, const sim::Message& message, sim::Effects&) override {
    last_reply = dynamic_cast<const protocol::ReplyMessage&>(message).reply.text;
  }
  sim::EventLabel describe_step(sim::StepCode) const override {
    return {.description = args_.back()};
  }

  std::string last_reply;

 private:
  NodeId target_;
  std::vector<std::string> args_;
  bool done_ = false;
};

struct ClusterOptions {
  std::string dialect = "redis-7.0";
  std::vector<NodeId> crashes;  // nodes that may crash, once each
  bool restarts = false;
  NodeId target = A1;                // the node that receives `command`
  std::vector<std::string> command;  // empty for no command
};

sim::World make_world(const ClusterOptions& options) {
  TestOptions node_options = failover_options(options.dialect);
  node_options.heartbeats = Heartbeats::ping_pong;
  node_options.streams = 2;
  auto settings = std::make_shared<NodeSettings>(*test_settings(node_options));
  settings->timed_guards = true;
  settings->node_timeout = sim::seconds(1);
  const InitialCluster all = test_cluster(node_options);
  InitialCluster standalone;
  standalone.nodes[D] = {.owned = {}};
  sim::SystemSpec spec;
  for (std::uint8_t i = 0; i < kNodes; ++i) {
    const NodeId node{i};
    spec.names.push_back(settings->directory[node].name);
    spec.actors.push_back(std::make_shared<const Node>(
        settings, initial_state(*settings, node, node == D ? standalone : all)));
    for (std::uint8_t j = 0; j < kNodes; ++j) {
      for (std::uint8_t stream = 0; i != j && stream < 3; ++stream) {
        spec.links.push_back({.from = sim::ActorId{i},
                              .to = sim::ActorId{j},
                              .stream = stream,
                              .max_in_flight = 20,
                              .capacity = 100});
      }
    }
  }
  if (!options.command.empty()) {
    spec.names.push_back("operator");
    spec.actors.push_back(std::make_shared<const OneShotClient>(options.target, options.command));
  }
  for (const NodeId node : options.crashes) {
    sim::FaultRule rule;
    rule.name = "crash";
    rule.actors = {to_actor(node)};
    rule.recovers = options.restarts;
    spec.faults.push_back(rule);
  }
  return sim::World(std::make_shared<const sim::System>(spec));
}

const Node& get_node(const sim::World& world, NodeId node) {
  return dynamic_cast<const Node&>(world.actor(to_actor(node)));
}
const NodeRecord& get_record(const sim::World& world, NodeId observer, NodeId subject) {
  return get_node(world, observer).state().config.nodes.at(subject);
}

sim::TimedOptions make_timed_options(std::uint64_t seed, std::uint64_t seconds) {
  sim::TimedOptions options;
  options.seed = seed;
  options.horizon = sim::seconds(seconds);
  options.recovery_delay_min = options.recovery_delay_max = sim::seconds(10);
  return options;
}

sim::PlannedEvent crash_after_one_second(const std::string& node) {
  return {.at = sim::Instant{1'000'000},
          .event = sim::Fault{.kind = sim::FaultKind::crash, .actor = node}};
}

class FailoverInEachDialect : public testing::TestWithParam<std::string> {};
INSTANTIATE_TEST_SUITE_P(Dialects, FailoverInEachDialect,
                         testing::ValuesIn(protocol::dialect_names()), [](const auto& dialect) {
                           std::string name = dialect.param;
                           std::replace_if(
                               name.begin(), name.end(),
                               [](char c) { return c == '-' || c == '.'; }, '_');
                           return name;
                         });

TEST_P(FailoverInEachDialect, PromotesReplicaOfCrashedMaster) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::World world = make_world({.dialect = GetParam(), .crashes = {A}, .command = {}});
    sim::TimedOptions options = make_timed_options(seed, 30);
    options.plan = {crash_after_one_second("A")};
    const sim::RunResult result = run_timed(world, options);
    ASSERT_TRUE(result.skipped.empty());
    for (const NodeId observer : {B, C, A1}) {
      const NodeState& state = get_node(world, observer).state();
      EXPECT_EQ(state.config.owner[kSlot7], A1) << "seed " << seed;
      EXPECT_EQ(state.config.nodes.at(A1).config_epoch, 4u) << "seed " << seed;
      EXPECT_TRUE(state.config.nodes.at(A).fail) << "seed " << seed;
      EXPECT_TRUE(state.memory.state_ok) << "seed " << seed;
      EXPECT_EQ(state.config.current_epoch, 4u) << "seed " << seed;
    }
  }
}

TEST_P(FailoverInEachDialect, RestartedMasterBecomesReplicaOfSuccessor) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::World world =
        make_world({.dialect = GetParam(), .crashes = {A}, .restarts = true, .command = {}});
    sim::TimedOptions options = make_timed_options(seed, 60);
    options.plan = {crash_after_one_second("A")};
    const sim::RunResult result = run_timed(world, options);
    ASSERT_TRUE(result.skipped.empty());
    EXPECT_TRUE(get_record(world, A, A).replica) << "seed " << seed;
    EXPECT_EQ(get_record(world, A, A).master, A1) << "seed " << seed;
    EXPECT_EQ(get_node(world, A).state().memory.replicating_from, A1) << "seed " << seed;
    for (const NodeId observer : {A, B, C, A1}) {
      EXPECT_FALSE(get_record(world, observer, A).fail) << "seed " << seed;
      EXPECT_TRUE(get_node(world, observer).state().memory.state_ok) << "seed " << seed;
    }
  }
}

TEST_P(FailoverInEachDialect, DoesNotPromoteWithoutMajority) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::World world = make_world({.dialect = GetParam(), .crashes = {A, C}, .command = {}});
    sim::TimedOptions options = make_timed_options(seed, 60);
    options.plan = {crash_after_one_second("A"), crash_after_one_second("C")};
    const sim::RunResult result = run_timed(world, options);
    ASSERT_TRUE(result.skipped.empty());
    EXPECT_TRUE(get_record(world, A1, A1).replica) << "seed " << seed;
    EXPECT_FALSE(get_node(world, B).state().memory.state_ok) << "seed " << seed;
    EXPECT_TRUE(get_record(world, B, A).pfail) << "seed " << seed;
    EXPECT_FALSE(get_record(world, B, A).fail) << "seed " << seed;
  }
}

TEST_P(FailoverInEachDialect, ManualFailoverSwapsRolesAndUsesOneEpoch) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::World world =
        make_world({.dialect = GetParam(), .crashes = {}, .command = {"CLUSTER", "FAILOVER"}});
    run_timed(world, make_timed_options(seed, 30));
    EXPECT_EQ(dynamic_cast<const OneShotClient&>(world.actor(sim::ActorId{kNodes})).last_reply,
              "OK");
    for (const NodeId observer : {A, B, C, A1}) {
      EXPECT_EQ(get_record(world, observer, A).master, A1) << "seed " << seed;
      EXPECT_EQ(get_record(world, observer, A1).config_epoch, 4u) << "seed " << seed;
      EXPECT_EQ(get_node(world, observer).state().config.owner[kAnchorA], A1) << "seed " << seed;
      EXPECT_EQ(get_node(world, observer).state().memory.manual, ManualFailover{})
          << "seed " << seed;
    }
  }
}

TEST_P(FailoverInEachDialect, OneMeetIntroducesNodeToWholeCluster) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::World world = make_world({.dialect = GetParam(),
                                   .crashes = {},
                                   .target = A,
                                   .command = {"CLUSTER", "MEET", "127.0.0.1", "7006"}});
    run_timed(world, make_timed_options(seed, 30));
    for (const NodeId observer : {A, B, C, A1, B1, D}) {
      const NodeState& state = get_node(world, observer).state();
      ASSERT_EQ(state.config.nodes.size(), 6u) << "seed " << seed;
      EXPECT_FALSE(state.config.nodes.at(D).handshake) << "seed " << seed;
      EXPECT_EQ(state.config.owner[kSlot7], A) << "seed " << seed;
      EXPECT_EQ(state.config.current_epoch, 3u) << "seed " << seed;
      EXPECT_EQ(state.config.nodes.at(A1).master, A) << "seed " << seed;
    }
  }
}

TEST_P(FailoverInEachDialect, ResetReplicaBecomesEmptyMaster) {
  sim::World world =
      make_world({.dialect = GetParam(), .crashes = {}, .command = {"CLUSTER", "RESET"}});
  run_timed(world, make_timed_options(1, 30));
  // In Valkey 9 the node rejoins, because the peers that still know it repeat the handshake.
  const std::size_t known = GetParam() == "valkey-9" ? 5u : 1u;
  EXPECT_EQ(get_node(world, A1).state().config.nodes.size(), known);
  EXPECT_FALSE(get_record(world, A1, A1).replica);
  for (const NodeId observer : {A, B, C, B1}) {
    EXPECT_FALSE(get_record(world, observer, A1).replica);
    // Redis keeps the master's config epoch that the replica advertised in its headers.
    EXPECT_EQ(get_record(world, observer, A1).config_epoch,
              GetParam().starts_with("valkey") ? 0u : 1u);
  }
}

TEST_P(FailoverInEachDialect, HealthyClusterHasNoSuspicions) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    sim::World world = make_world({.dialect = GetParam(), .crashes = {}, .command = {}});
    run_timed(world, make_timed_options(seed, 60));
    for (const NodeId observer : {A, B, C, A1}) {
      EXPECT_EQ(get_node(world, observer).state().config.current_epoch, 3u) << "seed " << seed;
      for (const NodeId subject : {A, B, C, A1}) {
        EXPECT_FALSE(get_record(world, observer, subject).pfail) << "seed " << seed;
      }
    }
  }
}

}  // namespace failover_cluster_test
}  // namespace slotlab::node
