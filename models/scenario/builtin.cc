#include "models/scenario/builtin.h"

#include <algorithm>

namespace slotlab::scenario {
namespace {

constexpr std::string_view kBuiltinRoot = "scenarios/";
constexpr std::string_view kExtension = ".yaml";

// Returns the path relative to scenarios/, such as "manual/wrong-order.yaml".
std::string_view strip_builtin_root(std::string_view path) {
  if (path.starts_with("./")) path.remove_prefix(2);
  if (path.starts_with(kBuiltinRoot)) path.remove_prefix(kBuiltinRoot.size());
  return path;
}

}  // namespace

const BuiltinScenario* find_builtin(std::string_view path) {
  std::string name = std::string(kBuiltinRoot).append(strip_builtin_root(path));
  if (!name.ends_with(kExtension)) name += kExtension;
  const auto all = builtin_scenarios();
  const auto it = std::ranges::lower_bound(all, name, {}, &BuiltinScenario::name);
  return it != all.end() && it->name == name ? &*it : nullptr;
}

std::vector<std::string> list_builtins(std::string_view path) {
  std::string directory(path);
  if (!directory.ends_with('/')) directory += '/';
  directory = std::string(kBuiltinRoot).append(strip_builtin_root(directory));
  std::vector<std::string> names;
  for (const BuiltinScenario& builtin : builtin_scenarios()) {
    if (builtin.name.starts_with(directory)) names.emplace_back(builtin.name);
  }
  return names;
}

}  // namespace slotlab::scenario
