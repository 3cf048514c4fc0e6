#include "models/scenario/builtin.h"

#include <algorithm>

namespace slotlab::scenario {
namespace {

constexpr std::string_view kFolder = "scenarios/";
constexpr std::string_view kEnding = ".yaml";

// Returns the path relative to scenarios/, such as "manual/wrong-order.yaml".
std::string_view below_folder(std::string_view path) {
  if (path.starts_with("./")) path.remove_prefix(2);
  if (path.starts_with(kFolder)) path.remove_prefix(kFolder.size());
  return path;
}

}  // namespace

const BuiltinScenario* shipped_file(std::string_view path) {
  std::string name = std::string(kFolder).append(below_folder(path));
  if (!name.ends_with(kEnding)) name += kEnding;
  const auto all = builtin_scenarios();
  const auto at = std::ranges::lower_bound(all, name, {}, &BuiltinScenario::name);
  return at != all.end() && at->name == name ? &*at : nullptr;
}

std::vector<std::string> shipped_folder(std::string_view path) {
  std::string folder(path);
  if (!folder.ends_with('/')) folder += '/';
  folder = std::string(kFolder).append(below_folder(folder));
  std::vector<std::string> names;
  for (const BuiltinScenario& one : builtin_scenarios()) {
    if (one.name.starts_with(folder)) names.emplace_back(one.name);
  }
  return names;
}

}  // namespace slotlab::scenario
