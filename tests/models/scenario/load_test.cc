// Tests loading of valid scenarios: parsed values, documented defaults and round trips through the
// writer.
#include "models/scenario/load.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "models/node/modules.h"
#include "models/scenario/short_forms.h"
#include "models/scenario/tree.h"
#include "models/scenario/write.h"

namespace slotlab::scenario {
namespace load_test {

// Contains only the required keys.
const std::string kMinimal = R"(title: Minimal
cluster:
  A: {}
check:
  always: [slot-has-owner]
expect: {slot-has-owner: holds}
)";

// Uses most keys of the format.
const std::string kFull = read_file("tests/data/format/everything.yaml");

TEST(ScenarioLoad, UsesDocumentedDefaults) {
  const Scenario s = load_text(kMinimal, "minimal");
  EXPECT_EQ(s.file, "minimal");
  ASSERT_EQ(s.dialects.size(), 1u);
  EXPECT_EQ(s.dialects[0].value, "redis-8");
  ASSERT_EQ(s.nodes.size(), 1u);
  EXPECT_FALSE(s.nodes[0].epoch.has_value());
  EXPECT_FALSE(s.nodes[0].anchor);
  EXPECT_TRUE(s.operators.empty());
  EXPECT_TRUE(s.faults.empty());
  EXPECT_EQ(s.network.streams, 2);
  EXPECT_EQ(s.network.max_heartbeats_in_flight, 1);
  EXPECT_EQ(s.network.link_capacity(), 8);
  EXPECT_TRUE(s.network.merged_heartbeats);
  EXPECT_FALSE(has_failure_detection(s));
  EXPECT_EQ(s.servers.node_timeout_ms, 15000u);
  EXPECT_EQ(s.expected("slot-has-owner", "redis-7.0"), Expectation::holds);
}

TEST(ScenarioLoad, RoundTripsSuppressedHeartbeats) {
  const std::string text = R"(title: Suppressed heartbeats
description: Covers both forms of suppression.
dialect: [redis-7.0, redis-7.0-bump-on-import]
cluster: {A: {}, B: {}}
network: {suppress-heartbeats: [A, [B, A]]}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds, redis-7.0-bump-on-import: {slot-has-owner: violated}}
)";
  const Scenario s = load_text(text, "suppress-heartbeats");
  ASSERT_EQ(s.network.suppressed_heartbeats.size(), 2u);
  EXPECT_EQ(s.network.suppressed_heartbeats[0].from.value, "A");
  EXPECT_FALSE(s.network.suppressed_heartbeats[0].to.has_value());
  EXPECT_EQ(s.network.suppressed_heartbeats[1].from.value, "B");
  EXPECT_EQ(s.network.suppressed_heartbeats[1].to->value, "A");
  EXPECT_EQ(s.expected("slot-has-owner", "redis-7.0-bump-on-import"), Expectation::violated);
  EXPECT_EQ(load_text(to_yaml(s), "again"), s);
}

TEST(ScenarioLoad, ReadsNodes) {
  const Scenario s = load_text(kFull, "full");
  ASSERT_EQ(s.nodes.size(), 3u);
  const NodeSpec& a = s.nodes[0];
  EXPECT_EQ(a.name.value, "A");
  EXPECT_EQ(a.name.at, (Position{9, 3}));
  EXPECT_EQ(a.epoch->value, 5u);
  ASSERT_EQ(a.slots.size(), 2u);
  EXPECT_EQ(a.slots[0].value, (protocol::SlotRange{7, 7}));
  EXPECT_EQ(a.slots[1].value, (protocol::SlotRange{100, 200}));
  EXPECT_TRUE(a.anchor);
  ASSERT_EQ(a.keys.size(), 2u);
  EXPECT_EQ(a.keys[0].names.size(), 2u);
  EXPECT_EQ(a.keys[1].names[0].value, "foo");
  EXPECT_EQ(s.nodes[1].id->value, std::string(40, 'f'));
  EXPECT_EQ(s.nodes[2].replica_of->value, "A");
  EXPECT_EQ(s.current_epoch->value, 9u);
}

TEST(ScenarioLoad, ReadsOperatorsAndErrorPolicies) {
  const Scenario s = load_text(kFull, "full");
  ASSERT_EQ(s.operators.size(), 2u);
  const OperatorSpec& first = s.operators[0];
  EXPECT_TRUE(first.may_abort);
  EXPECT_TRUE(first.fair);
  ASSERT_EQ(first.steps.size(), 3u);
  EXPECT_EQ(first.steps[0].error_policy.on_error, oper::OnError::retry);
  EXPECT_EQ(first.steps[0].error_policy.max_retries, 5);
  EXPECT_EQ(first.steps[1].error_policy.on_error, oper::OnError::proceed);
  EXPECT_EQ(first.steps[1].error_policy.on_no_reply, oper::OnNoReply::skip);
  EXPECT_TRUE(first.steps[1].move->replace);
  EXPECT_EQ(first.steps[1].to.value, "A");
  EXPECT_EQ(first.steps[2].error_policy.on_error, oper::OnError::stop);
  EXPECT_FALSE(s.operators[1].may_abort);
}

TEST(ScenarioLoad, ParsesCommandArguments) {
  const Scenario s = load_text(kFull, "full");
  const oper::PlanCommand& importing = *s.operators[0].steps[0].send;
  ASSERT_EQ(importing.args.size(), 5u);
  EXPECT_EQ(importing.args[4].kind, oper::CommandArg::Kind::node_id);
  EXPECT_EQ(importing.args[4].text, "A");
  EXPECT_EQ(importing.slots, (std::vector<protocol::SlotRange>{{7, 7}}));
  const oper::PlanCommand& bad = *s.operators[0].steps[2].send;
  EXPECT_EQ(bad.args[2].text, "16384");  // single quotes skip validation
  EXPECT_TRUE(bad.slots.empty());
  EXPECT_EQ(s.operators[1].steps[0].send->args[2].kind, oper::CommandArg::Kind::node_address);
  const oper::PlanCommand& migrate = *s.operators[1].steps[1].send;
  EXPECT_EQ(migrate.args[1].kind, oper::CommandArg::Kind::node_address);
  EXPECT_EQ(migrate.args[2].text, "");
  EXPECT_EQ(migrate.slots, (std::vector<protocol::SlotRange>{{12182, 12182}}));
}

TEST(ScenarioLoad, ReadsFaultsAndWindows) {
  const Scenario s = load_text(kFull, "full");
  ASSERT_EQ(s.faults.size(), 7u);
  EXPECT_EQ(s.faults[0].actors.size(), 2u);
  EXPECT_EQ(s.faults[0].max_count, 2);
  EXPECT_FALSE(s.faults[0].recovers);
  EXPECT_TRUE(s.faults[0].power_loss);
  EXPECT_EQ(s.faults[0].window->operator_name, "first");
  EXPECT_EQ(s.faults[0].window->after->value, "1");
  EXPECT_EQ(s.faults[0].window->before->value, "bad");
  EXPECT_TRUE(s.faults[1].any);
  EXPECT_TRUE(s.faults[1].recovers);
  EXPECT_FALSE(s.faults[1].window.has_value());
  EXPECT_EQ(s.faults[2].kind, sim::FaultKind::partition);
  EXPECT_FALSE(s.faults[2].symmetric);
  EXPECT_FALSE(s.faults[2].window->before.has_value());
  EXPECT_FALSE(s.faults[3].window->after.has_value());
  EXPECT_EQ(s.faults[4].kind, sim::FaultKind::pause);
  EXPECT_EQ(s.faults[5].window->operator_name, "second");
  EXPECT_EQ(s.faults[6].kind, sim::FaultKind::drop_reply);
}

TEST(ScenarioLoad, DialectExpectationsOverrideDefaults) {
  const Scenario s = load_text(kFull, "full");
  ASSERT_EQ(s.checks.size(), 5u);
  EXPECT_EQ(s.checks[3].name(), "crashed leads to slot-has-owner");
  EXPECT_EQ(s.expected("slot-has-owner", "redis-7.0"), Expectation::violated);
  EXPECT_EQ(s.expected("slot-has-owner", "valkey-8.0"), Expectation::holds);
  EXPECT_EQ(s.expected("views-agree", "valkey-8.0"), Expectation::violated);
  EXPECT_EQ(s.expected("owner-changed", "valkey-8.0"), Expectation::unreachable);
}

TEST(ScenarioLoad, RoundTripsThroughYaml) {
  for (const std::string& text : {kMinimal, kFull}) {
    const Scenario once = load_text(text, "once");
    const std::string written = to_yaml(once);
    const Scenario twice = load_text(written, "twice");
    EXPECT_TRUE(once == twice) << written;
    EXPECT_EQ(to_yaml(twice), written);
  }
}

TEST(ScenarioLoad, EqualityDetectsChangedValues) {
  const Scenario full = load_text(kFull, "full");
  const std::vector<std::pair<std::string, std::string>> changes = {
      {"epoch: 5", "epoch: 6"},
      {"IMPORTING", "MIGRATING"},
      {"max: 2", "max: 3"},
      {"streams: 2", "streams: 1"},
      {"max-elections: 2", "max-elections: 1"},
      {"one-owner: holds", "one-owner: violated"},
      {"bump-on-import: false", "bump-on-import: true"}};
  for (const auto& [from, to] : changes) {
    std::string text = kFull;
    text.replace(text.find(from), from.size(), to);
    EXPECT_FALSE(full == load_text(text, "full")) << to;
  }
}

// A step may send any command that the node model implements.
TEST(ScenarioLoad, AcceptsEveryModelledCommand) {
  std::size_t commands = 0;
  for (const node::CommandSpec& spec : node::command_specs()) {
    std::string command(spec.name);
    std::ranges::replace(command, '|', ' ');
    // Slot 7 has no owner, so it must be quoted. YAML escapes a quote by doubling it.
    if (spec.name == "cluster|setslot") command += " ''7'' STABLE";
    if (spec.name == "cluster") command += " NODES";
    const std::string text =
        kMinimal + "operator:\n  steps: [{step: 1, to: A, send: '" + command + "'}]\n";
    if (spec.has('?')) {
      // The loader checks only the subcommands of CLUSTER.
      if (command != spec.name && !command.starts_with("cluster ")) continue;
      EXPECT_THROW(load_text(text, "unknown"), InputError) << command;
    } else {
      EXPECT_EQ(load_text(text, "known").operators[0].steps.size(), 1u) << command;
      ++commands;
    }
  }
  EXPECT_GE(commands, 70u);
}

TEST(BuiltinScenarios, LoadAndRoundTrip) {
  std::size_t files = 0;
  const auto directory = std::filesystem::path("scenarios");
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (entry.path().extension() != ".yaml") continue;
    ++files;
    const Scenario scenario = load_file(entry.path().string());
    EXPECT_TRUE(scenario == load_text(to_yaml(scenario), "again")) << entry.path();
    EXPECT_EQ(read_file(entry.path().string()).front(), '#') << entry.path() << ": no header";
  }
  EXPECT_GE(files, 24u);
}

TEST(LoadKeys, CountedKeysOfTwoMastersHaveDifferentNames) {
  const Scenario scenario = load_text(R"(title: Keys
description: Nothing.
cluster:
  A: {slots: [38], keys: {38: 2}}
  A1: {replica-of: A, keys: {38: 1}}
  B: {slots: [anchor], keys: {38: 1}}
check: {always: [slot-has-owner]}
expect: {slot-has-owner: holds}
)",
                                      "keys.yaml");
  const auto names = [&](const char* node) {
    std::string out;
    for (const auto& name : scenario.node(node)->keys[0].names) {
      out += name.value.substr(0, name.value.find('{')) + " ";
    }
    return out;
  };
  EXPECT_EQ(names("A"), "k1 k2 ");
  EXPECT_EQ(names("A1"), "k1 ");
  EXPECT_EQ(names("B"), "k3 ");
}

TEST(SlotCheck, IgnoresTheCaseOfCommands) {
  const auto load_steps = [](const std::string& first_command) {
    return load_text(
        "title: t\ncluster: {A: {slots: [7]}}\noperator: {steps: [{step: 1, to: A, send: " +
            first_command +
            "}, {step: 2, to: A, send: cluster setslot 8 stable}]}\n"
            "check: {always: [one-owner]}\nexpect: {one-owner: holds}\n",
        "test");
  };
  EXPECT_THROW(load_steps("ping"), InputError);
  EXPECT_NO_THROW(load_steps("cluster addslots 8"));
}

TEST(ShortForms, CodeBuildsWhatAFileStates) {
  const Scenario loaded = load_text(R"(title: t
cluster: {masters: 4, replicas: 2}
operator: {migrate: 4090-4100, to: C}
faults: [{crash: any}]
)",
                                    "test");
  Scenario built = make_sized_cluster(4, 2);
  built.title = "t";
  built.operators = {make_migration(built, "operator", {{4090, 4100}}, "C")};
  built.faults.emplace_back().any = true;
  add_defaults(built);
  EXPECT_TRUE(built == loaded) << to_yaml(built) << to_yaml(loaded);
}

}  // namespace load_test
}  // namespace slotlab::scenario
