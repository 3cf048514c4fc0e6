// Tests the node's Actor interface, and steps small clusters through slot migrations, including the
// wrong order that the CLUSTER SETSLOT documentation warns about.
#include "models/node/node.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "models/node/ownership/setslot.h"
#include "models/node/step_codes.h"
#include "models/protocol/rules.h"
#include "sim/system/world.h"
#include "tests/models/node/test_node.h"

namespace slotlab::node {
namespace node_test {

using protocol::Command;
using protocol::Rule;
using sim::Action;
using sim::ActionKind;

Node make_node(NodeId me, const TestOptions& options = {}) {
  const Settings settings = test_settings(options);
  return Node(settings, initial_state(*settings, me, test_cluster(options)));
}

std::vector<std::string> step_labels(const Node& node) {
  std::vector<sim::EnabledStep> enabled_steps;
  node.enabled_steps(enabled_steps);
  std::vector<std::string> texts;
  for (const sim::EnabledStep& enabled : enabled_steps)
    texts.push_back(node.describe_step(enabled.code).description);
  return texts;
}

bool has_fact(const Node& node, const std::string& line) {
  const std::vector<std::string> lines = format_fact(node.local_view());
  return std::find(lines.begin(), lines.end(), line) != lines.end();
}

// A client that sends queued commands and keeps the last reply.
class ScriptedClient final : public sim::Actor {
 public:
  std::unique_ptr<sim::Actor> clone() const override {
    return std::make_unique<ScriptedClient>(*this);
  }
  void encode(sim::Encoder& out) const override { out.bytes(last); }
  void enabled_steps(std::vector<sim::EnabledStep>& out) const override {
    if (!queue.empty()) out.push_back({.code = 0});
  }
  void take(sim::StepCode, sim::Effects& effects) override {
    auto command = std::make_shared<Command>();
    command->args = queue.front().second;
    const sim::ActorId to = queue.front().first;
    queue.erase(queue.begin());
    effects.call(to, command);
  }
  void receive(sim::ActorId, std::uint8_t, const sim::Message& message, sim::Effects&) override {
    last = protocol::to_text(dynamic_cast<const protocol::ReplyMessage&>(message).reply);
  }
  void on_call_failed(sim::ActorId, const sim::Message&, sim::Effects&) override {
    last = "no reply";
  }
  sim::EventLabel describe_step(sim::StepCode) const override { return {.description = "sends"}; }

  std::vector<std::pair<sim::ActorId, std::vector<std::string>>> queue;
  std::string last;
};

// A cluster with one client. The test chooses every event.
class Cluster {
 public:
  using Script = std::vector<std::pair<NodeId, std::vector<std::string>>>;

  // `script` lists the client's commands in order, each with its target node.
  Cluster(const TestOptions& options, const Script& script)
      : directory_(test_settings(options)->directory) {
    sim::SystemSpec spec;
    const Settings settings = test_settings(options);
    const InitialCluster initial = test_cluster(options);
    for (const auto& [id, node] : initial.nodes) {
      spec.names.push_back(directory_[id].name);
      spec.actors.push_back(
          std::make_shared<Node>(settings, initial_state(*settings, id, initial)));
    }
    const std::size_t count = initial.nodes.size();
    auto caller = std::make_shared<ScriptedClient>();
    for (const auto& [to, args] : script) caller->queue.emplace_back(to_actor(to), with_ids(args));
    caller_ = sim::ActorId{static_cast<std::uint8_t>(count)};
    spec.names.push_back("caller");
    spec.actors.push_back(caller);
    for (std::size_t from = 0; from < count; ++from) {
      for (std::size_t to = 0; to < count; ++to) {
        if (from == to) continue;
        for (const std::uint8_t stream : {protocol::kOutbound, protocol::kReplication}) {
          spec.links.push_back({.from = sim::ActorId{static_cast<std::uint8_t>(from)},
                                .to = sim::ActorId{static_cast<std::uint8_t>(to)},
                                .stream = stream});
        }
      }
    }
    sim::FaultRule crash;
    crash.name = "crash";
    crash.max_count = 9;
    for (const auto& [id, node] : initial.nodes) crash.actors.push_back(to_actor(id));
    spec.faults.push_back(crash);
    world_.emplace(std::make_shared<const sim::System>(std::move(spec)));
  }

  // Sends the next command of the script and returns the latest reply.
  std::string send_next() {
    world_->take(Action::make(ActionKind::step, static_cast<std::uint32_t>(caller_), 0));
    return reply();
  }
  // Returns the maximum delay of each enabled step of `kind` on node `at`.
  std::vector<sim::Duration> max_delays(NodeId at, StepKind kind) const {
    std::vector<sim::EnabledStep> enabled_steps;
    world_->actor(to_actor(at)).enabled_steps(enabled_steps);
    std::vector<sim::Duration> delays;
    for (const sim::EnabledStep& enabled : enabled_steps) {
      const bool possible =
          world_->system().permits_step(world_->environment(), to_actor(at), enabled);
      if (step_kind(enabled.code) == kind && possible) delays.push_back(enabled.delay_max);
    }
    return delays;
  }
  std::string reply() const {
    return dynamic_cast<const ScriptedClient&>(world_->actor(caller_)).last;
  }

  // Sends a heartbeat from `from` to `to` and delivers all packets on that link.
  void gossip(NodeId from, NodeId to) {
    deliver(from, to, protocol::kOutbound);
    world_->take(Action::make(ActionKind::step, static_cast<std::uint32_t>(to_actor(from)),
                              make_step(StepKind::heartbeat, to, protocol::kOutbound)));
    deliver(from, to, protocol::kOutbound);
  }
  void step(NodeId id, sim::StepCode code) {
    world_->take(Action::make(ActionKind::step, static_cast<std::uint32_t>(to_actor(id)), code));
  }
  void deliver(NodeId from, NodeId to, std::uint8_t stream) {
    const sim::LinkId link = world_->system().link(to_actor(from), to_actor(to), stream);
    while (!world_->link(link).empty()) world_->take(Action::make(ActionKind::deliver, link));
  }
  void crash(NodeId id) {
    world_->take(Action::fault(sim::FaultKind::crash, 0, static_cast<std::uint32_t>(to_actor(id))));
  }
  void restart(NodeId id) {
    world_->take(
        Action::recovery(sim::FaultKind::crash, 0, static_cast<std::uint32_t>(to_actor(id))));
  }
  // Runs two rounds of heartbeats between all running nodes.
  void settle() {
    const std::size_t count = world_->system().actor_count() - 1;
    for (std::size_t i = 0; i < 2 * count * count; ++i) {
      const NodeId from{static_cast<std::uint8_t>(i / count % count)};
      const NodeId to{static_cast<std::uint8_t>(i % count)};
      if (from != to && is_up(from) && is_up(to)) gossip(from, to);
    }
  }
  bool is_up(NodeId id) const {
    return world_->system().is_up(world_->environment(), to_actor(id));
  }
  const NodeState& state(NodeId id) const {
    return dynamic_cast<const Node&>(world_->actor(to_actor(id))).state();
  }
  NodeId owner(NodeId id) const { return state(id).config.owner[kSlot7]; }

 private:
  std::vector<std::string> with_ids(std::vector<std::string> args) const {
    for (std::string& arg : args) {
      const NodeId node = directory_.by_name(arg);
      if (node != kNoNode) arg = directory_[node].id;
    }
    return args;
  }
  protocol::Directory directory_;
  sim::ActorId caller_;
  std::optional<sim::World> world_;
};

std::vector<std::string> setslot(std::vector<std::string> rest) {
  rest.insert(rest.begin(), {"CLUSTER", "SETSLOT", "7"});
  return rest;
}

const std::vector<std::string> kImporting = setslot({"IMPORTING", "A"});
const std::vector<std::string> kMigrating = setslot({"MIGRATING", "B"});
const std::vector<std::string> kToB = setslot({"NODE", "B"});

// --- Actor interface ---

TEST(NodeActor, EnablesHeartbeatPerPeerAndStream) {
  EXPECT_EQ(step_labels(make_node(A)),
            (std::vector<std::string>{"heartbeat to B", "heartbeat to C"}));
  EXPECT_EQ(step_labels(make_node(A, {.streams = 2})),
            (std::vector<std::string>{"heartbeat to B", "heartbeat to B as a reply",
                                      "heartbeat to C", "heartbeat to C as a reply"}));
  EXPECT_EQ(step_labels(make_node(A, {.heartbeats = Heartbeats::ping_pong})),
            (std::vector<std::string>{"PING to B", "PING to C"}));
}

TEST(NodeActor, EqualStatesEncodeEqually) {
  EXPECT_EQ(sim::canonical_bytes(make_node(A).state()), sim::canonical_bytes(make_node(A).state()));
  sim::Encoder one, other;
  Node node = make_node(A);
  node.encode(one);
  sim::Effects effects;
  Command command;
  command.args = setslot({"MIGRATING", hex_id(B)});
  node.receive(sim::ActorId{9}, 0, command, effects);
  node.encode(other);
  EXPECT_NE(one.str(), other.str());
  command.args = setslot({"STABLE"});
  node.receive(sim::ActorId{9}, 0, command, effects);
  other.clear();
  node.encode(other);
  EXPECT_EQ(one.str(), other.str());
}

TEST(NodeActor, EncodesSyncedConfigOnlyWithPowerLoss) {
  for (const bool power_loss : {false, true}) {
    const Settings settings = test_settings({.power_loss = power_loss});
    const NodeState state = initial_state(*settings, A, test_cluster({}));
    NodeState other = state;
    DurableState file = *state.synced;
    file.current_epoch = 9;
    other.synced = file;
    sim::Encoder one, two;
    Node(settings, state).encode(one);
    Node(settings, other).encode(two);
    EXPECT_EQ(one.str() != two.str(), power_loss);
  }
}

TEST(NodeActor, RepeatedHeartbeatIsNoOp) {
  TestNode c(C);
  const NodeState before = c.state;
  c.receive(c.heartbeat_from(A));
  c.receive(c.heartbeat_from(B));
  EXPECT_EQ(c.state, before);
  EXPECT_TRUE(c.effects.outputs.empty());
}

TEST(NodeActor, ReportsLocalView) {
  TestNode test_node(B, {.replicas = true});
  test_node.setslot("7 IMPORTING A");
  test_node.record(C).pfail = true;
  test_node.put_key(kSlot7, "apple");
  const Node node(test_node.settings, test_node.state);
  for (const char* line : {"role: master", "config epoch 2", "current epoch 3", "owner of 7: A",
                           "importing 7 from A", "C fail?", "cluster state ok", "keys of 7: apple",
                           "knows A1 as a replica of A", "config epoch of A: 1"}) {
    EXPECT_TRUE(has_fact(node, line)) << line;
  }
  EXPECT_TRUE(has_fact(make_node(B1, {.replicas = true}), "role: replica of B"));
}

// Reports compare local views by subject, so all nodes must use the same subjects.
TEST(NodeActor, UsesSameFactSubjectsOnAllNodes) {
  const auto subjects = [](NodeId me) {
    std::vector<std::string> found;
    for (const sim::Fact& fact : make_node(me, {.replicas = true}).local_view()) {
      found.push_back(fact.subject);
    }
    std::sort(found.begin(), found.end());
    return found;
  };
  const std::vector<std::string> on_a = subjects(A), on_b = subjects(B);
  EXPECT_EQ(std::adjacent_find(on_a.begin(), on_a.end()), on_a.end());
  for (const char* subject : {"config epoch of A", "config epoch of B", "owner of 7"}) {
    EXPECT_TRUE(std::binary_search(on_a.begin(), on_a.end(), subject)) << subject;
    EXPECT_TRUE(std::binary_search(on_b.begin(), on_b.end(), subject)) << subject;
  }
}

TEST(NodeActor, FormatsMessages) {
  const TestNode test_node(A);
  EXPECT_EQ(make_node(B).describe_message(test_node.heartbeat_from(A)),
            "HEARTBEAT currentEpoch 3 configEpoch 1 slots {1,7}");
}

// --- Slot migration in a cluster ---

TEST(ClusterRun, DocumentedOrderConverges) {
  for (const std::string& dialect : protocol::dialect_names()) {
    Cluster cluster({.dialect = dialect},
                    {{B, kImporting}, {A, kMigrating}, {B, kToB}, {A, kToB}, {C, kToB}});
    for (int i = 0; i < 5; ++i) ASSERT_EQ(cluster.send_next(), "+OK") << dialect;
    cluster.settle();
    for (const NodeId id : {A, B, C}) EXPECT_EQ(cluster.owner(id), B) << dialect;
    EXPECT_EQ(cluster.state(B).config.nodes.at(B).config_epoch, 4u);
  }
}

// The documented hazard: the source gets SETSLOT NODE first, and then the destination crashes.
TEST(ClusterRun, SourceFirstAndDestinationCrashLeavesSlotUnowned) {
  Cluster cluster({}, {{B, kImporting}, {A, kMigrating}, {A, kToB}});
  for (int i = 0; i < 3; ++i) ASSERT_EQ(cluster.send_next(), "+OK");
  cluster.crash(B);
  cluster.settle();
  EXPECT_EQ(cluster.owner(A), B);
  cluster.restart(B);
  cluster.settle();
  // A and B each see the other as the owner, so no node claims the slot.
  EXPECT_EQ(cluster.owner(A), B);
  EXPECT_EQ(cluster.owner(B), A);
  EXPECT_EQ(cluster.owner(C), A);
  EXPECT_TRUE(cluster.state(C).memory.not_claiming.has(kSlot7));
  EXPECT_TRUE(cluster.state(C).memory.state_ok);  // yet the cluster state is ok
}

TEST(ClusterRun, ImportingDestinationClaimsSlotInValkey) {
  Cluster cluster({.dialect = "valkey-8.0"}, {{B, kImporting}, {A, kMigrating}, {A, kToB}});
  for (int i = 0; i < 3; ++i) ASSERT_EQ(cluster.send_next(), "+OK");
  cluster.settle();
  for (const NodeId id : {A, B, C}) EXPECT_EQ(cluster.owner(id), B);
}

TEST(ClusterRun, DestinationClaimReachesSourceWithoutStep5) {
  Cluster cluster({}, {{B, kImporting}, {A, kMigrating}, {B, kToB}});
  for (int i = 0; i < 3; ++i) cluster.send_next();
  cluster.settle();
  EXPECT_EQ(cluster.owner(A), B);
  EXPECT_EQ(cluster.state(A).config.migrating_to[kSlot7], B);  // the slot stays open
}

TEST(ClusterRun, NonImportingDestinationLosesSlotToGreaterEpoch) {
  Cluster cluster({.epoch_a = 3, .epoch_c = 1}, {{B, kToB}});
  cluster.send_next();
  EXPECT_EQ(cluster.owner(B), B);
  cluster.settle();
  EXPECT_EQ(cluster.owner(B), A);
}

TEST(ClusterRun, ResolvesEpochCollision) {
  Cluster cluster({.epoch_b = 1}, {});
  cluster.settle();
  EXPECT_EQ(cluster.state(A).config.nodes.at(A).config_epoch, 4u);
  EXPECT_EQ(cluster.state(B).config.nodes.at(B).config_epoch, 1u);
  EXPECT_EQ(cluster.state(B).config.nodes.at(A).config_epoch, 4u);
}

TEST(ClusterRun, ThirdNodeUpdatesStaleOwner) {
  Cluster cluster({}, {{B, kImporting}, {B, kToB}});
  cluster.send_next();
  cluster.send_next();
  cluster.deliver(B, C, protocol::kOutbound);  // B's broadcast reaches C, not yet A
  ASSERT_EQ(cluster.owner(C), B);
  cluster.gossip(A, C);
  cluster.deliver(C, A, protocol::kOutbound);  // the UPDATE
  EXPECT_EQ(cluster.owner(A), B);
}

// --- Valkey: SETSLOT runs on the replicas first ---

const TestOptions kReplicated{.dialect = "valkey-8.0", .replicas = true};

TEST(ReplicatedSetslot, AppliesOnReplicaBeforeMaster) {
  Cluster cluster(kReplicated, {{B, kImporting}});
  EXPECT_EQ(cluster.send_next(), "");  // blocked, no reply yet
  EXPECT_EQ(cluster.state(B).config.importing_from[kSlot7], kNoNode);
  cluster.deliver(B, B1, protocol::kReplication);
  EXPECT_EQ(cluster.state(B1).config.importing_from[kSlot7], A);
  EXPECT_EQ(cluster.state(B).config.importing_from[kSlot7], kNoNode);
  cluster.deliver(B1, B, protocol::kReplication);
  EXPECT_EQ(cluster.state(B).config.importing_from[kSlot7], A);
  EXPECT_EQ(cluster.reply(), "+OK");
}

TEST(ReplicatedSetslot, ClearsImportingStateOnReplica) {
  Cluster cluster(kReplicated, {{B, kImporting}, {B, kToB}});
  for (int i = 0; i < 2; ++i) {
    cluster.send_next();
    cluster.deliver(B, B1, protocol::kReplication);
    cluster.deliver(B1, B, protocol::kReplication);
  }
  EXPECT_EQ(cluster.state(B1).config.importing_from[kSlot7], kNoNode);
  EXPECT_EQ(cluster.owner(B1), B);
  EXPECT_EQ(cluster.state(B1).config.nodes.at(B1).config_epoch, 0u);  // only the master bumps
  EXPECT_EQ(cluster.owner(B), B);
  EXPECT_EQ(cluster.state(B).config.nodes.at(B).config_epoch, 4u);
}

TEST(ReplicatedSetslot, AssigningThirdMasterKeepsReplicaImporting) {
  TestNode b1(B1, {.dialect = "valkey-8.0", .replicas = true});
  b1.config().importing_from[kSlot7] = A;
  sim::Effects effects;
  Context context{b1.state, *b1.settings, effects};
  run_setslot_now(context, {"CLUSTER", "SETSLOT", "7", "NODE", hex_id(C)});
  EXPECT_EQ(b1.owner(kSlot7), C);
  EXPECT_EQ(b1.config().importing_from[kSlot7], A);
}

TEST(ReplicatedSetslot, TimeoutZeroWaitsIndefinitely) {
  for (const auto& [ms, timeouts] : {std::pair{"0", 0}, std::pair{"5", 1}}) {
    TestNode b(B, kReplicated);
    b.setslot(std::string("7 IMPORTING A TIMEOUT ") + ms);
    const std::vector<std::string> steps = step_labels(Node(b.settings, b.state));
    EXPECT_EQ(std::count(steps.begin(), steps.end(), "times out replicating pending SETSLOT 1"),
              timeouts);
  }
}

TEST(ReplicatedSetslot, CanTimeOutAfterReplicaAppliedIt) {
  Cluster cluster(kReplicated, {{B, kImporting}});
  cluster.send_next();
  cluster.deliver(B, B1, protocol::kReplication);
  cluster.step(B, make_step(StepKind::setslot_timeout));
  EXPECT_EQ(cluster.reply(), "-NOREPLICAS Not enough good replicas to write.");
  EXPECT_EQ(cluster.state(B).config.importing_from[kSlot7], kNoNode);
  EXPECT_EQ(cluster.state(B1).config.importing_from[kSlot7], A);
  cluster.deliver(B1, B, protocol::kReplication);  // the acknowledgement comes too late
  EXPECT_EQ(cluster.state(B).config.importing_from[kSlot7], kNoNode);
}

TEST(ReplicatedSetslot, RechecksPreconditionsAfterAck) {
  Cluster cluster(kReplicated, {{A, kMigrating}, {B, kToB}});
  cluster.send_next();
  cluster.send_next();
  cluster.deliver(B, B1, protocol::kReplication);
  cluster.deliver(B1, B, protocol::kReplication);
  cluster.gossip(B, A);  // B did not bump, but its claim wins with epoch 2 > 1
  ASSERT_EQ(cluster.owner(A), B);
  cluster.deliver(A, A1, protocol::kReplication);
  cluster.deliver(A1, A, protocol::kReplication);
  EXPECT_EQ(cluster.reply(), "-ERR I'm not the owner of hash slot 7");
}

TEST(ReplicatedSetslot, DoesNotWaitForDisconnectedReplica) {
  Cluster cluster(kReplicated, {{B, kImporting}});
  cluster.crash(B1);
  cluster.step(B, make_step(StepKind::detached, B1, kProcessEnded));
  EXPECT_EQ(cluster.send_next(), "+OK");
}

TEST(ReplicatedSetslot, DetectsReplicaCrashImmediately) {
  Cluster cluster(kReplicated, {{B, kImporting}});
  cluster.crash(B1);
  EXPECT_EQ(cluster.max_delays(B, StepKind::detached),
            std::vector<sim::Duration>{sim::milliseconds(1)});
}

TEST(ReplicatedSetslot, RestartedReplicaSyncsOpenSlots) {
  Cluster cluster(kReplicated, {{B, kImporting}});
  cluster.crash(B1);
  cluster.step(B, make_step(StepKind::detached, B1, kProcessEnded));
  cluster.send_next();
  cluster.restart(B1);
  EXPECT_EQ(cluster.state(B1).config.importing_from[kSlot7], kNoNode);
  cluster.step(B1, make_step(StepKind::full_sync, B));
  EXPECT_EQ(cluster.state(B1).config.importing_from[kSlot7], kNoNode);
  cluster.step(B1, make_step(StepKind::load_snapshot));
  EXPECT_EQ(cluster.state(B1).config.importing_from[kSlot7], A);
  EXPECT_EQ(cluster.state(B).memory.attached, NodeSet{B1});
}

TEST(ReplicatedSetslot, IsNotReplicatedWhenRuleIsDisabled) {
  TestOptions options = kReplicated;
  options.rules = {{Rule::setslot_replicated_first, false}};
  Cluster cluster(options, {{B, kImporting}});
  EXPECT_EQ(cluster.send_next(), "+OK");
  EXPECT_EQ(cluster.state(B1).config.importing_from[kSlot7], kNoNode);
}

TEST(NodeActor, StartsFromConfiguredLocalView) {
  const TestOptions options{.dialect = "valkey-8.0", .replicas = true};
  InitialCluster cluster = test_cluster(options);
  cluster.views[C].masters_of = {{A1, B}, {B1, kNoNode}};
  cluster.views[C].suspected = {B};
  cluster.views[C].failed = {A};
  cluster.views[C].current_epoch = 9;
  cluster.views[C].last_vote_epoch = 8;
  cluster.views[C].config_epochs = {{A, 7}};
  cluster.views[C].owners = {{kSlot7, B}};
  cluster.views[C].migrating_to = {{kSlot8, B}};
  cluster.views[C].importing_from = {{kAnchorA, A}};
  const NodeState c = initial_state(*test_settings(options), C, cluster);
  EXPECT_EQ(c.config.current_epoch, 9u);
  EXPECT_EQ(c.config.last_vote_epoch, 8u);
  EXPECT_EQ(c.config.nodes.at(A).config_epoch, 7u);
  EXPECT_EQ(c.config.owner[kSlot7], B);
  EXPECT_EQ(c.config.migrating_to[kSlot8], B);
  EXPECT_EQ(c.config.importing_from[kAnchorA], A);
  EXPECT_TRUE(c.config.nodes.at(A).fail);
  EXPECT_EQ(c.config.nodes.at(A1).master, B);
  EXPECT_EQ(c.config.nodes.at(A1).shard, B);
  EXPECT_EQ(c.config.nodes.at(B1).shard, B1);
  EXPECT_FALSE(c.config.nodes.at(B1).replica);
  EXPECT_TRUE(c.config.nodes.at(B).pfail);

  cluster.views[A].unknown = {B};
  const NodeState a = initial_state(*test_settings(options), A, cluster);
  EXPECT_FALSE(a.config.nodes.contains(B));
  EXPECT_EQ(a.config.nodes.at(B1).master, kNoNode);
  EXPECT_EQ(a.config.nodes.at(A1).master, A);
}

}  // namespace node_test
}  // namespace slotlab::node
