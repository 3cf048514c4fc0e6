// Scenario files embedded in the program, so that the documented examples work without a source
// tree. A built-in scenario is used when no file exists at its path.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace slotlab::scenario {

struct BuiltinScenario {
  std::string_view name;  // "scenarios/manual/wrong-order.yaml"
  std::string_view text;
};

// Returns all built-in scenarios, sorted by name.
std::span<const BuiltinScenario> builtin_scenarios();

// Accepts "scenarios/manual/wrong-order.yaml" or "manual/wrong-order". Returns nullptr if there is
// no such scenario.
const BuiltinScenario* find_builtin(std::string_view path);

// Recursively lists the names under a directory such as "scenarios/manual" or "manual". Returns an
// empty list if there is no such directory.
std::vector<std::string> list_builtins(std::string_view path);

}  // namespace slotlab::scenario
