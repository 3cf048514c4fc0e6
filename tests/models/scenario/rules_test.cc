// Every rule that affects slot ownership needs a scenario whose expected verdict changes when the
// rule is toggled. `slotlab check scenarios` verifies the expectations themselves.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <set>

#include "models/protocol/dialect.h"
#include "models/protocol/rules.h"
#include "models/scenario/load.h"

namespace slotlab::scenario {
namespace rules_test {

using protocol::Rule;

Rule to_rule(std::size_t i) { return static_cast<Rule>(i); }

std::string toggle_rule(const std::string& dialect, Rule rule) {
  const auto base = protocol::find_dialect(dialect);
  return base->with(rule, !base->has(rule)).name;
}

// Returns each rule that is the only difference between two of the scenario's dialects and changes
// an expected verdict.
std::set<Rule> find_covered_rules(const Scenario& scenario) {
  std::set<Rule> covered;
  const auto& dialects = scenario.dialects;
  for (const auto& dialect : dialects) {
    for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
      const std::string other = toggle_rule(dialect.value, to_rule(i));
      if (std::none_of(dialects.begin(), dialects.end(),
                       [&](const auto& d) { return d.value == other; })) {
        continue;
      }
      const bool differs =
          std::any_of(scenario.checks.begin(), scenario.checks.end(), [&](const CheckSpec& check) {
            return scenario.expected(check.name(), dialect.value) !=
                   scenario.expected(check.name(), other);
          });
      if (differs) covered.insert(to_rule(i));
    }
  }
  return covered;
}

TEST(Rules, EveryOwnershipRuleHasScenario) {
  std::set<Rule> covered;
  for (const auto& file : std::filesystem::recursive_directory_iterator("scenarios")) {
    if (file.path().extension() != ".yaml") continue;
    const std::set<Rule> found = find_covered_rules(load_file(file.path().string()));
    covered.insert(found.begin(), found.end());
  }
  for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
    if (!protocol::rule_affects_ownership(to_rule(i))) continue;
    EXPECT_TRUE(covered.contains(to_rule(i))) << protocol::rule_name(to_rule(i));
  }
}

TEST(Rules, AtLeastTwentyAffectOwnership) {
  std::size_t count = 0;
  for (std::size_t i = 0; i < protocol::kRuleCount; ++i) {
    if (protocol::rule_affects_ownership(to_rule(i))) ++count;
  }
  EXPECT_GE(count, 20u);
}

}  // namespace rules_test
}  // namespace slotlab::scenario
