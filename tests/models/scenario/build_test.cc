// Tests the actors, links, faults and slot classes of compiled scenarios.
#include "models/scenario/build.h"
#include "models/node/config.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <filesystem>

#include <string>
#include <vector>

#include "models/node/node.h"
#include "models/operator/operator.h"
#include "models/protocol/rules.h"
#include "models/scenario/load.h"
#include "models/scenario/ranges.h"
#include "models/scenario/tree.h"
#include "models/scenario/write.h"
#include "sim/system/world.h"
#include "tests/models/scenario/node_state.h"

namespace slotlab::scenario {
namespace build_test {

// `extra` goes between the cluster and the checks.
CompiledScenario build_with(const std::string& extra, const std::string& cluster = "",
                            BuildOptions options = {}) {
  const std::string nodes = cluster.empty() ? R"(
  A: {epoch: 1, slots: [7, anchor]}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 3, slots: [anchor]})"
                                            : cluster;
  const std::string text = "title: t\ndialect: redis-7.0\ncluster:" + nodes + "\n" + extra +
                           "check:\n  always: [slot-has-owner]\nexpect: {slot-has-owner: holds}\n";
  return build(load_text(text, "test"), options);
}

const std::string kSteps = R"(operator:
  may-abort: true
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 3, migrate-keys: 7, from: A, to: B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}
)";

TEST(ScenarioBuild, NodesComeFirstThenOperators) {
  const CompiledScenario compiled = build_with(kSteps);
  EXPECT_EQ(compiled.system->spec().names, (std::vector<std::string>{"A", "B", "C", "operator"}));
  EXPECT_EQ(compiled.roles->nodes.size(), 3u);
  EXPECT_EQ(compiled.roles->operators, std::vector<sim::ActorId>{sim::ActorId{3}});
  EXPECT_EQ(compiled.dialect, "redis-7.0");
  ASSERT_EQ(compiled.properties.size(), 1u);
}

TEST(ScenarioBuild, OneLinkPerOrderedPairOfNodesAndStream) {
  for (const std::uint8_t streams : {std::uint8_t{1}, std::uint8_t{2}}) {
    const CompiledScenario compiled = build_with(
        kSteps + "network: {max-heartbeats-in-flight: 2, max-messages-in-flight: 6, streams: " +
        std::to_string(streams) + "}\n");
    EXPECT_EQ(compiled.system->link_count(), std::size_t{6} * streams);
    const auto last = static_cast<std::uint8_t>(streams - 1);
    EXPECT_NE(compiled.system->link(sim::ActorId{0}, sim::ActorId{2}, last), sim::kNoLink);
    for (const sim::LinkSpec& link : compiled.system->spec().links) {
      EXPECT_EQ(link.max_in_flight, 2);
      EXPECT_EQ(link.capacity, 6);
      EXPECT_LT(index(link.to), 3u);
    }
  }
}

TEST(ScenarioBuild, SuppressedLinksHaveNoHeartbeatCapacity) {
  const CompiledScenario compiled = build_with("network: {suppress-heartbeats: [A, [B, C]]}\n");
  for (const sim::LinkSpec& link : compiled.system->spec().links) {
    const std::size_t from = sim::index(link.from);
    const bool suppressed = from == 0 || (from == 1 && sim::index(link.to) == 2);
    EXPECT_EQ(link.max_in_flight, suppressed ? 0 : 1);
    EXPECT_EQ(link.capacity, 8);
  }
}

TEST(ScenarioBuild, ModelsOnlyNamedAndAnchorSlots) {
  const CompiledScenario compiled = build_with(kSteps);
  const auto& slots = compiled.node_settings->slots;
  EXPECT_EQ(slots.count(), 4u);  // slot 7 and three anchor slots
  EXPECT_EQ(slots.find_class(8), std::nullopt);
  const node::NodeState& a = initial_node_state(compiled, 0);
  EXPECT_EQ(a.config.owner[*slots.find_class(7)], protocol::NodeId{0});
  EXPECT_EQ(a.config.owner[*slots.find_class(16383)], protocol::NodeId{0});
  EXPECT_EQ(a.config.owner[*slots.find_class(16382)], protocol::NodeId{1});
  EXPECT_EQ(a.config.owner[*slots.find_class(16381)], protocol::NodeId{2});
  EXPECT_EQ(compiled.roles->anchor_owner[*slots.find_class(7)], sim::kNoActor);
  EXPECT_EQ(compiled.roles->anchor_owner[*slots.find_class(16382)], sim::ActorId{1});
}

TEST(ScenarioBuild, AnchorSlotsAvoidNamedSlots) {
  const CompiledScenario compiled = build_with("", R"(
  A: {slots: [16380-16382, anchor]}
  B: {slots: [anchor]})");
  const auto& slots = compiled.node_settings->slots;
  EXPECT_EQ(compiled.roles->anchor_owner[*slots.find_class(16383)], sim::ActorId{0});
  EXPECT_EQ(compiled.roles->anchor_owner[*slots.find_class(16379)], sim::ActorId{1});
  EXPECT_EQ(slots.size(*slots.find_class(16381)), 3u);  // one class for the range
}

TEST(ScenarioBuild, ModelsCommandSlotsIndividually) {
  const CompiledScenario compiled = build_with(
      "operator: {steps: [{step: 1, to: A, send: CLUSTER SETSLOT 50 MIGRATING B}]}\n", R"(
  A: {slots: [0-100]}
  B: {})");
  const auto& slots = compiled.node_settings->slots;
  EXPECT_EQ(slots.count(), 3u);  // 0-49, 50, 51-100
  EXPECT_EQ(slots.size(*slots.find_class(50)), 1u);
  EXPECT_EQ(initial_node_state(compiled, 1).config.owner[*slots.find_class(99)],
            protocol::NodeId{0});
}

TEST(ScenarioBuild, DefaultEpochsFollowMasterOrder) {
  const CompiledScenario compiled = build_with("current-epoch: 9\n", R"(
  A: {slots: [anchor]}
  A1: {replica-of: A}
  B: {slots: [anchor]}
  C: {epoch: 7, slots: [anchor]})");
  const node::NodeState& a = initial_node_state(compiled, 0);
  EXPECT_EQ(a.config.nodes.at(protocol::NodeId{0}).config_epoch, 1u);
  EXPECT_EQ(a.config.nodes.at(protocol::NodeId{2}).config_epoch, 2u);
  EXPECT_EQ(a.config.nodes.at(protocol::NodeId{3}).config_epoch, 7u);
  EXPECT_EQ(a.config.current_epoch, 9u);
  EXPECT_TRUE(a.config.nodes.at(protocol::NodeId{1}).replica);
  EXPECT_EQ(a.config.nodes.at(protocol::NodeId{1}).master, protocol::NodeId{0});
}

TEST(ScenarioBuild, DefaultIdsAscendInFileOrder) {
  const CompiledScenario compiled = build_with("", R"(
  A: {}
  B: {id: "0000000000000000000000000000000000000001"}
  C: {id: "0101010101010101010101010101010101010101"})");
  const protocol::Directory& directory = compiled.node_settings->directory;
  EXPECT_EQ(directory[protocol::NodeId{1}].id, std::string(39, '0') + "1");
  EXPECT_NE(directory[protocol::NodeId{0}].id, directory[protocol::NodeId{2}].id);
  const CompiledScenario plain = build_with("");
  const protocol::Directory& ascending = plain.node_settings->directory;
  EXPECT_TRUE(ascending.has_smaller_id(protocol::NodeId{0}, protocol::NodeId{1}));
  EXPECT_TRUE(ascending.has_smaller_id(protocol::NodeId{1}, protocol::NodeId{2}));
}

TEST(ScenarioBuild, CopiesInitialKeysToReplicas) {
  const CompiledScenario compiled = build_with("", R"(
  A: {slots: [7], keys: {7: 2}}
  A1: {replica-of: A}
  B: {})");
  EXPECT_EQ(initial_node_state(compiled, 0).keys[0].size(), 2u);
  EXPECT_EQ(initial_node_state(compiled, 1).keys[0].size(), 2u);
  EXPECT_EQ(initial_node_state(compiled, 2).keys[0].size(), 0u);
}

TEST(ScenarioBuild, ReplacesNodeNamesWithIdsAndAddresses) {
  const CompiledScenario compiled = build_with(R"(operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: A, send: CLUSTER MEET B}
)");
  const auto& op = dynamic_cast<const oper::Operator&>(*compiled.system->spec().actors[3]);
  const std::string id = compiled.node_settings->directory[protocol::NodeId{0}].id;
  EXPECT_EQ(op.config().binding.resolve(op.plan()[0].send->args),
            (std::vector<std::string>{"CLUSTER", "SETSLOT", "7", "IMPORTING", id}));
  EXPECT_EQ(op.plan()[0].send->command_text.value, "CLUSTER SETSLOT 7 IMPORTING A");
  EXPECT_EQ(op.config().binding.resolve(op.plan()[1].send->args),
            (std::vector<std::string>{"CLUSTER", "MEET", "127.0.0.1", "7002"}));
}

TEST(ScenarioBuild, BoundsFaultWindowsByCompletedSteps) {
  const CompiledScenario compiled = build_with(kSteps + R"(faults:
  - {crash: B, between-steps: [5, 4], restart: never}
  - {crash: any, max: 2}
  - {partition: [A, B], symmetric: false, after-step: 1}
  - {partition: any}
  - {partition: any, symmetric: false, heals: never}
  - {pause: A, before-step: 2}
  - {drop-reply: operator}
)");
  const std::vector<sim::FaultRule>& faults = compiled.system->spec().faults;
  ASSERT_EQ(faults.size(), 8u);
  EXPECT_EQ(faults[0].kind, sim::FaultKind::abort);  // from 'may-abort'
  EXPECT_EQ(faults[0].name, "abort of operator");
  EXPECT_EQ(faults[1].name, "permanent crash of B between steps 5 and 4");
  EXPECT_FALSE(faults[1].recovers);
  ASSERT_TRUE(faults[1].window.has_value());
  EXPECT_EQ(faults[1].window->actor, sim::ActorId{3});
  EXPECT_EQ(faults[1].window->first, 4u);  // steps 1, 2, 3, 5 are done
  EXPECT_EQ(faults[1].window->last, 4u);
  EXPECT_EQ(faults[2].actors.size(), 3u);
  EXPECT_EQ(faults[2].name, "crash of any node");
  EXPECT_FALSE(faults[2].window.has_value());
  EXPECT_EQ(faults[3].name, "one-way partition from A to B after step 1");
  EXPECT_EQ(faults[3].pairs.size(), 1u);
  EXPECT_EQ(faults[3].window->first, 1u);
  EXPECT_EQ(faults[3].window->last, UINT32_MAX);
  EXPECT_EQ(faults[4].pairs.size(), 3u);
  EXPECT_EQ(faults[5].pairs.size(), 6u);
  EXPECT_EQ(faults[6].window->first, 0u);
  EXPECT_EQ(faults[6].window->last, 1u);
  EXPECT_EQ(faults[7].kind, sim::FaultKind::drop_reply);
}

TEST(ScenarioBuild, PartitionBlocksAllLinksBetweenSides) {
  const CompiledScenario compiled =
      build_with(kSteps + "faults: [{partition: [[A, operator], [B, C]]}]\n");
  const sim::System& system = *compiled.system;
  EXPECT_EQ(system.spec().faults[1].name, "partition between A+operator and B+C");
  ASSERT_EQ(system.spec().faults[1].target_count(), 1u);
  sim::Environment environment = system.initial_environment();
  const auto links_open = [&] {
    std::string open;
    for (const auto& [from, to] : {std::pair{0, 1}, {0, 2}, {3, 1}, {2, 3}, {0, 3}, {1, 2}}) {
      open += system.is_open(environment, sim::ActorId(from), sim::ActorId(to)) ? "1" : "0";
    }
    return open;
  };
  const sim::Action partition = sim::Action::fault(sim::FaultKind::partition, 1, 0);
  EXPECT_EQ(system.describe_fault(partition).text(),
            "the links between A+operator and B+C are partitioned");
  system.apply_fault(environment, partition);
  EXPECT_EQ(links_open(), "000011");
  system.apply_fault(environment, sim::Action::recovery(sim::FaultKind::partition, 1, 0));
  EXPECT_EQ(links_open(), "111111");
}

TEST(ScenarioBuild, ModelsPersistenceOnlyWithCrashFaults) {
  EXPECT_FALSE(build_with(kSteps).node_settings->can_crash);
  const CompiledScenario crash = build_with("faults: [{crash: A}]\n");
  EXPECT_TRUE(crash.node_settings->can_crash);
  EXPECT_FALSE(crash.node_settings->power_loss);
  EXPECT_TRUE(build_with("faults: [{crash: A, power-loss: true}]\n").node_settings->power_loss);
}

TEST(ScenarioBuild, RulesChangeTheDialectAndItsName) {
  const CompiledScenario plain = build_with("");
  const CompiledScenario changed = build_with("rules: {bump-on-import: false}\n");
  EXPECT_TRUE(plain.node_settings->dialect.has(protocol::Rule::bump_on_import));
  EXPECT_FALSE(changed.node_settings->dialect.has(protocol::Rule::bump_on_import));
  EXPECT_NE(changed.node_settings->dialect.name, plain.node_settings->dialect.name);
  EXPECT_EQ(changed.settings[0].second, changed.node_settings->dialect.name);
  EXPECT_EQ(build_with("rules: {bump-on-import: true}\n").node_settings->dialect.name,
            plain.node_settings->dialect.name);
}

TEST(ScenarioBuild, AcceptsDialectOverride) {
  EXPECT_EQ(build_with("", "", {.dialect = "redis-7.2"}).dialect, "redis-7.2");
  EXPECT_THROW(build_with("", "", {.dialect = "redis-9.9"}), InputError);
}

// Runs the procedure from the Redis manual to completion without heartbeats.
TEST(ScenarioBuild, DocumentedProcedureMigratesSlot) {
  const CompiledScenario compiled =
      build(load_file("scenarios/manual/right-order-without-faults.yaml"));
  sim::World world(compiled.system);
  std::vector<std::string> lines;
  for (int i = 0; i < 6; ++i) {
    for (sim::Action action : world.enabled_actions()) {
      if (world.describe(action).from == "operator") {
        lines.push_back(world.take(action).label.text());
        break;
      }
    }
  }
  EXPECT_EQ(lines, (std::vector<std::string>{"operator -> B: CLUSTER SETSLOT 7 IMPORTING A",
                                             "operator -> A: CLUSTER SETSLOT 7 MIGRATING B",
                                             "operator -> A: CLUSTER GETKEYSINSLOT 7 10",
                                             "operator -> B: CLUSTER SETSLOT 7 NODE B",
                                             "operator -> A: CLUSTER SETSLOT 7 NODE B",
                                             "operator -> C: CLUSTER SETSLOT 7 NODE B"}));
  for (std::uint8_t i = 0; i < 3; ++i) {
    const auto& node = dynamic_cast<const node::Node&>(world.actor(sim::ActorId{i}));
    EXPECT_EQ(node.state().config.owner[0], protocol::NodeId{1}) << int{i};
  }
}

// Every built-in scenario compiles to a system with at least one enabled action, unless its nodes
// do not form a cluster yet.
TEST(BuiltinScenarios, BuildInEachOfTheirDialects) {
  const auto directory = std::filesystem::path("scenarios");
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (entry.path().extension() != ".yaml") continue;
    const Scenario scenario = expand_ranges(load_file(entry.path().string()));
    for (const auto& dialect : scenario.dialects) {
      const CompiledScenario compiled = build(scenario, {.dialect = dialect.value});
      EXPECT_EQ(compiled.properties.size(), scenario.checks.size()) << entry.path();
      EXPECT_EQ(sim::World(compiled.system).enabled_actions().empty(),
                std::ranges::none_of(scenario.nodes, &NodeSpec::joined))
          << entry.path();
    }
  }
}

// Randomly deletes, duplicates or replaces parts of a valid file. The result must either be
// rejected with an InputError or compile and round-trip.
RC_GTEST_PROP(CorruptedScenarios, AreRejectedOrCompiled, ()) {
  static const std::string kValid = read_file("scenarios/manual/wrong-order.yaml");
  static const std::vector<std::string> kTokens = {"any", "anchor", "0",  "16384", "-1",
                                                   "[",   "}",      ":",  "never", "operator",
                                                   "A",   "true",   "\n", "\"",    "'"};
  std::string text = kValid;
  const int changes = *rc::gen::inRange(1, 4);
  for (int i = 0; i < changes; ++i) {
    const auto at = *rc::gen::inRange<std::size_t>(0, text.size());
    const auto length = *rc::gen::inRange<std::size_t>(0, 30);
    const std::string piece = text.substr(at, length);
    switch (*rc::gen::inRange(0, 3)) {
      case 0:
        text.erase(at, length);
        break;
      case 1:
        text.insert(at, piece);
        break;
      default:
        text.replace(at, std::min<std::size_t>(length, 5), *rc::gen::elementOf(kTokens));
    }
  }
  try {
    const Scenario scenario = load_text(text, "damaged");
    const CompiledScenario compiled = build(scenario);
    RC_ASSERT(compiled.properties.size() == scenario.checks.size());
    RC_ASSERT(load_text(to_yaml(scenario), "again") == scenario);
  } catch (const InputError& error) {
    RC_ASSERT(std::string(error.what()).starts_with("damaged"));
    RC_ASSERT(!error.message().empty());
  }
}

}  // namespace build_test
}  // namespace slotlab::scenario
