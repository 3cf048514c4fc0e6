// Scenario files embedded in the program, so that the documented examples work without a source
// tree. A name has neither the directory scenarios/ nor an extension, so a path that is missing
// never selects a built-in scenario.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace slotlab::scenario {

struct BuiltinScenario {
  std::string_view name;  // "manual/wrong-order"
  std::string_view text;
};

// Returns all built-in scenarios, sorted by name.
std::span<const BuiltinScenario> builtin_scenarios();

// Returns nullptr if there is no such scenario.
const BuiltinScenario* find_builtin(std::string_view name);

// Lists the names in a group such as "manual". Returns an empty list if there is no such group.
std::vector<std::string> list_builtins(std::string_view path);

// Returns a hint such as "; the built-in name is 'manual/wrong-order'" if `path` is where the
// source tree has a built-in scenario or group, and otherwise an empty string.
std::string suggest_builtin(std::string_view path);

}  // namespace slotlab::scenario
