// Tests the import of CLUSTER NODES dumps: the cluster and each node's view.
#include "models/scenario/import.h"
#include "models/node/config.h"
#include "models/node/persistence/nodes_format.h"

#include <gtest/gtest.h>

#include "models/node/node.h"
#include "models/protocol/nodes_text.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "models/scenario/write.h"
#include "tests/models/scenario/node_state.h"

namespace slotlab::scenario {
namespace import_test {

struct NodesDump {
  std::string file, text;
};

const std::string kA(40, 'a'), kB(40, 'b'), kC(40, 'c'), kA1 = std::string(38, 'a') + "f1";

std::string line(const std::string& id, const std::string& flags, const std::string& master,
                 int epoch, const std::string& slots) {
  return id + " 127.0.0.1:7000@17000 " + flags + " " + master + " 0 0 " + std::to_string(epoch) +
         " connected" + (slots.empty() ? "" : " ") + slots + "\n";
}

// The state that the Redis manual warns about: A has received SETSLOT 100 NODE B, but B has not.
std::vector<NodesDump> half_migrated_dumps() {
  return {{"a.txt", line(kA, "myself,master", "-", 1, "0-99 101-5460") +
                        line(kB, "master", "-", 2, "100 5461-10922") +
                        line(kC, "master,fail?", "-", 3, "10923-16383") +
                        line(kA1, "slave", kA, 1, "")},
          {"b.txt", line(kA, "master", "-", 1, "0-5460") +
                        line(kB, "myself,master", "-", 2, "5461-10922 [100-<-" + kA + "]") +
                        line(kC, "master", "-", 3, "10923-16383") + line(kA1, "slave", kA, 1, "") +
                        "vars currentEpoch 7 lastVoteEpoch 5\n"}};
}

Scenario import_dumps(const std::vector<NodesDump>& dumps, const ImportOptions& options) {
  std::vector<NodesTable> tables;
  for (const auto& [file, text] : dumps)
    tables.push_back({file, protocol::parse_nodes_text(text, file)});
  return import_tables(std::move(tables), options);
}

Scenario import_and_load(const std::vector<NodesDump>& dumps, const ImportOptions& options) {
  return load_text(to_yaml(import_dumps(dumps, options)), "imported.yaml");
}

TEST(Import, ReproducesClusterState) {
  const Scenario scenario = import_and_load(half_migrated_dumps(), {.dialect = "redis-7.0"});
  EXPECT_EQ(scenario.node_names(), (std::vector<std::string>{"A", "A1", "B", "C"}));
  EXPECT_EQ(scenario.node("A1")->replica_of->value, "A");
  EXPECT_EQ(scenario.node("B")->epoch->value, 2u);
  const CompiledScenario compiled = build(scenario, {});
  const auto slot = compiled.node_settings->slots.find_class(100);
  ASSERT_TRUE(slot);
  const auto& at_a = initial_node_state(compiled, 0).config;
  const auto& at_b = initial_node_state(compiled, 2).config;
  const protocol::NodeId a{0}, b{2}, c{3};
  EXPECT_EQ(at_a.owner[*slot], b);
  EXPECT_EQ(at_b.owner[*slot], a);
  EXPECT_EQ(at_b.importing_from[*slot], a);
  EXPECT_EQ(at_a.importing_from[*slot], protocol::kNoNode);
  EXPECT_TRUE(at_a.nodes.at(c).pfail);
  EXPECT_FALSE(at_b.nodes.at(c).pfail);
  EXPECT_EQ(at_b.current_epoch, 7u);
  EXPECT_EQ(at_b.last_vote_epoch, 5u);
  EXPECT_EQ(at_a.current_epoch, 3u);
  // C has no dump and takes its view from the first one, A's. A1 takes its master's view.
  EXPECT_EQ(initial_node_state(compiled, 3).config.owner[*slot], b);
  EXPECT_EQ(initial_node_state(compiled, 3).config.last_vote_epoch, 0u);
  EXPECT_EQ(initial_node_state(compiled, 1).config.owner[*slot], b);
}

TEST(Import, RoundTripsNodesConf) {
  const Scenario once = import_and_load(half_migrated_dumps(), {.dialect = "redis-7.2"});
  const CompiledScenario compiled = build(once, {});
  std::vector<NodesDump> printed;
  for (std::size_t i = 0; i < once.nodes.size(); ++i) {
    printed.push_back(
        {once.nodes[i].name.value,
         node::format_nodes_conf(initial_node_state(compiled, i).config, *compiled.node_settings)});
  }
  const Scenario twice = import_and_load(printed, {.dialect = "redis-7.2"});
  const CompiledScenario again = build(twice, {});
  for (std::size_t i = 0; i < once.nodes.size(); ++i) {
    EXPECT_EQ(node::format_nodes_conf(initial_node_state(again, i).config, *again.node_settings),
              printed[i].text);
  }
}

// The imported scenario must load even if membership differs between dumps.
TEST(Import, AcceptsInconsistentMembership) {
  const std::string isolated = line(kC, "myself,master", "-", 1, "0-99 101-5460");
  const std::vector<std::vector<NodesDump>> all = {
      // A1 and its master A appear only in the second dump.
      {{"c.txt", isolated},
       {"b.txt", line(kA, "master", "-", 1, "0-5460") +
                     line(kB, "myself,master", "-", 3, "5461-10922 [100-<-" + kA + "]") +
                     line(kA1, "slave", kA, 1, "")}},
      // A1 does not know its own master.
      {{"a1.txt", line(kA1, "myself,slave", kA, 1, "")},
       {"a.txt", line(kA, "myself,master", "-", 1, "0-16383")}}};
  for (const std::vector<NodesDump>& dumps : all) {
    const Scenario scenario = import_and_load(dumps, {.dialect = "redis-7.0"});
    const CompiledScenario compiled = build(scenario, {});
    const node::DurableState& at_a1 = initial_node_state(compiled, 1).config;
    EXPECT_EQ(scenario.nodes[1].name.value, "A1");
    EXPECT_TRUE(at_a1.nodes.contains(at_a1.nodes.at(at_a1.me).master));
  }
}

TEST(Import, ModelsRequestedSlotsIndividually) {
  const Scenario scenario =
      import_and_load(half_migrated_dumps(), {.dialect = "redis-7.0", .slots = {{200, 203}}});
  const auto& slots = scenario.node("A")->slots;
  ASSERT_EQ(slots.size(), 1u);
  EXPECT_EQ(slots[0].value.first, 200);
  EXPECT_EQ(slots[0].value.last, 203);
}

struct BadDump {
  std::string text, message;
};

TEST(Import, RejectsInvalidDumps) {
  const std::string good = line(kA, "myself,master", "-", 1, "0-5460");
  const std::vector<BadDump> bad = {
      {"", "expected at least one node, found none"},
      {line(kA, "master", "-", 1, ""), "no line has the flag 'myself'"},
      {good + line(kB, "myself,master", "-", 1, ""), "x.txt:2:1: a second line with the flag"},
      {good + good, "x.txt:2:1: the id '" + kA + "' already appears on an earlier line"},
      {"abc\n" + good, "x.txt:1:1: "},
      {line(std::string(40, 'z'), "myself,master", "-", 1, ""), "40 hexadecimal digits"},
      {line(kA, "myself,slave", kB, 1, ""), "its master '" + kB + "'"},
      {line(kA, "myself,master", "-", 1, "[5->-" + kB + "]"), "open slot 5 refers to"}};
  for (const BadDump& each : bad) {
    try {
      import_dumps({{"x.txt", each.text}}, {.dialect = "redis-7.0"});
      ADD_FAILURE() << each.text;
    } catch (const InputError& error) {
      EXPECT_NE(std::string(error.what()).find(each.message), std::string::npos) << error.what();
    }
  }
  EXPECT_THROW(import_dumps({{"x", good}, {"y", good}}, {.dialect = "redis-7.0"}), InputError);
}

// Every key under 'views' reaches the node's initial state.
TEST(Views, InitializeLocalView) {
  const std::string text = R"(title: Views
description: Nothing.
cluster:
  A: {epoch: 1, slots: [7, anchor]}
  B: {epoch: 2, slots: [100-200, anchor]}
  A1: {replica-of: A}
  C: {epoch: 3}
views:
  B:
    current-epoch: 9
    last-vote-epoch: 4
    epochs: {A: 5}
    owners: {7: none, 100-150: A}
    migrating: {151-200: A}
    importing: {7: A}
    masters: [A1]
    failed: [A1]
    suspects: [A]
    unknown: [C]
  A: {replicas: {B: A1}}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: violated}
)";
  const Scenario scenario = load_text(text, "views.yaml");
  const CompiledScenario compiled = build(scenario, {});
  const auto& at_b = initial_node_state(compiled, 1).config;
  const auto slot = [&](int number) {
    return *compiled.node_settings->slots.find_class(static_cast<protocol::Slot>(number));
  };
  const protocol::NodeId a{0}, b{1}, a1{2}, c{3};
  EXPECT_EQ(at_b.current_epoch, 9u);
  EXPECT_EQ(at_b.last_vote_epoch, 4u);
  EXPECT_EQ(at_b.nodes.at(a).config_epoch, 5u);
  EXPECT_EQ(at_b.owner[slot(7)], protocol::kNoNode);
  EXPECT_EQ(at_b.owner[slot(120)], a);
  EXPECT_EQ(at_b.owner[slot(180)], b);
  EXPECT_EQ(at_b.migrating_to[slot(180)], a);
  EXPECT_EQ(at_b.migrating_to[slot(120)], protocol::kNoNode);
  EXPECT_EQ(at_b.importing_from[slot(7)], a);
  EXPECT_FALSE(at_b.nodes.at(a1).replica);
  EXPECT_TRUE(at_b.nodes.at(a1).fail);
  EXPECT_TRUE(at_b.nodes.at(a).pfail);
  EXPECT_FALSE(at_b.nodes.contains(c));
  EXPECT_TRUE(initial_node_state(compiled, 0).config.nodes.at(b).replica);
  EXPECT_EQ(initial_node_state(compiled, 0).config.nodes.at(b).master, a1);
}

}  // namespace import_test
}  // namespace slotlab::scenario
