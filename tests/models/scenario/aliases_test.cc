// Legacy spellings load to the same Scenario as canonical ones. Each file in tests/data/legacy has
// a canonical counterpart in tests/data/format.
#include "models/scenario/aliases.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <set>
#include <string>

#include "models/properties/goal.h"
#include "models/protocol/rules.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "models/scenario/write.h"
#include "sim/base/text.h"
#include "sim/system/world.h"

namespace slotlab::scenario {
namespace aliases_test {

const std::filesystem::path kTestData = std::filesystem::path("tests/data");

const std::string kAliasesAsNames = R"(title: Aliases as names
cluster:
  stop: {slots: [7]}
  nobody: {}
views:
  stop: {owners: {7: nobody}}
operators:
  cut: {steps: [{step: on, to: stop, send: SET home off}]}
clients:
  sessions:
    like: {program: [GET owned]}
faults: [{stop: cut, before step: on}]
check: {always: [owned]}
expect: {owned: violated}
)";

void collect_scalars(const Tree& tree, std::set<std::string>& scalars) {
  scalars.insert(tree.text);
  for (const Key& key : tree.keys) scalars.insert(key.text);
  for (const Tree& item : tree.items) collect_scalars(item, scalars);
}

TEST(Aliases, LegacyFilesEqualCanonicalFiles) {
  for (const auto& entry : std::filesystem::directory_iterator(kTestData / "legacy")) {
    const auto canonical = kTestData / "format" / entry.path().filename();
    EXPECT_TRUE(load_file(entry.path().string()) == load_file(canonical.string())) << entry.path();
  }
}

TEST(Aliases, LegacyFilesCoverEveryAliasAndWriterUsesNone) {
  std::set<std::string> input, output;
  for (const auto& entry : std::filesystem::directory_iterator(kTestData / "legacy")) {
    const std::string path = entry.path().string();
    collect_scalars(parse_tree(read_file(path), path), input);
    collect_scalars(parse_tree(to_yaml(load_file(path)), path), output);
  }
  output.erase("stop");  // a legacy key, but also a canonical value of 'on-no-reply'
  for (const Alias& alias : aliases()) {
    if (alias.kind == AliasKind::goal) continue;
    EXPECT_TRUE(input.contains(std::string(alias.legacy))) << alias.legacy;
    EXPECT_FALSE(output.contains(std::string(alias.legacy))) << alias.legacy;
  }
}

TEST(Aliases, CanonicalNamesResolveToThemselves) {
  for (const auto& entry : properties::registry()) {
    EXPECT_EQ(resolve_property_name(entry.name), entry.name);
    EXPECT_EQ(resolve_goal_word(entry.name), entry.name);
  }
  for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
    std::string dialect = "redis-7.0+";
    dialect += protocol::rule_name(static_cast<protocol::Rule>(i));
    EXPECT_EQ(resolve_dialect_name(dialect), dialect);
  }
}

TEST(Aliases, PreserveUserChosenNames) {
  const Scenario scenario = load_text(kAliasesAsNames, "names");
  EXPECT_EQ(scenario.node_names(), (std::vector<std::string>{"stop", "nobody"}));
  EXPECT_EQ(scenario.views[0].owners[0].node, "nobody");
  EXPECT_EQ(scenario.operators[0].name.value, "cut");
  EXPECT_EQ(scenario.operators[0].steps[0].label.value, "on");
  EXPECT_EQ(scenario.operators[0].steps[0].send->args[1].text, "home");
  EXPECT_EQ(scenario.clients.sessions[0].name.value, "like");
  EXPECT_EQ(scenario.clients.sessions[0].program[0].commands[0][1], "owned");
  EXPECT_EQ(scenario.faults[0].actors[0].value, "cut");
  EXPECT_TRUE(load_text(to_yaml(scenario), "written") == scenario);
}

bool goal_holds_initially(const Scenario& scenario, const std::string& goal) {
  const auto compiled = build(scenario);
  const sim::World world(compiled.system);
  return properties::parse_goal(goal, compiled.roles, compiled.system->spec().names,
                                resolve_goal_word)(world);
}

TEST(Aliases, ResolveInGoals) {
  const Scenario scenario = load_file((kTestData / "format/one-operator.yaml").string());
  for (const char* goal :
       {"closed", "B.current = 3", "A.migrating(7) = nobody", "not A.state = gone",
        "operator.state = working", "not operator.state = stopped"}) {
    EXPECT_TRUE(goal_holds_initially(scenario, goal)) << goal;
  }
  EXPECT_TRUE(goal_holds_initially(load_text(kAliasesAsNames, "names"),
                                   "stop.owner(7) = nobody and stop.owner(7) != none"));
}

TEST(Aliases, ReferencePageMatchesTable) {
  const std::map<AliasKind, std::string> headings = {{AliasKind::key, "## Keys"},
                                                     {AliasKind::value, "## Values"},
                                                     {AliasKind::property, "## Properties"},
                                                     {AliasKind::rule, "## Version rules"},
                                                     {AliasKind::goal, "## Goal keywords"}};
  std::vector<std::vector<std::string_view>> expected, documented;
  for (const Alias& alias : aliases()) {
    expected.push_back({headings.at(alias.kind), alias.legacy, alias.canonical});
  }
  const std::string page = read_file("docs/reference/aliases.md");
  std::string_view heading;
  for (const std::string_view line : split(page, '\n')) {
    if (line.starts_with("## ")) heading = line;
    const auto parts = split(line, '`');
    if (line.starts_with("| `")) documented.push_back({heading, parts.at(1), parts.at(3)});
  }
  EXPECT_EQ(documented, expected);
}

}  // namespace aliases_test
}  // namespace slotlab::scenario
