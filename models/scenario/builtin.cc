#include "models/scenario/builtin.h"

#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::scenario {

const BuiltinScenario* find_builtin(std::string_view name) {
  return find_by(builtin_scenarios(), &BuiltinScenario::name, name);
}

std::vector<std::string> list_builtins(std::string_view path) {
  std::string directory(path);
  if (!directory.ends_with('/')) directory += '/';
  std::vector<std::string> names;
  for (const BuiltinScenario& builtin : builtin_scenarios()) {
    if (builtin.name.starts_with(directory)) names.emplace_back(builtin.name);
  }
  return names;
}

std::string suggest_builtin(std::string_view path) {
  for (const std::string_view prefix : {"./", "scenarios/"}) {
    if (path.starts_with(prefix)) path.remove_prefix(prefix.size());
  }
  if (path.ends_with(".yaml")) path = path.substr(0, path.rfind('.'));
  const std::string name = to_lower(path);  // as all built-in names are
  if (find_builtin(name) == nullptr && list_builtins(name).empty()) return {};
  return "; the built-in name is '" + name + "'";
}

}  // namespace slotlab::scenario
