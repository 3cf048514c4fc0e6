#include "tools/check/target/suite.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "models/scenario/builtin.h"
#include "models/scenario/tree.h"
#include "sim/base/atomic_file.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "tools/check/target/target.h"

namespace slotlab {
namespace {

bool is_scenario_file(const std::filesystem::path& path) {
  return path.extension() == ".yaml" || path.extension() == ".yml";
}

// These take too long for a suite. A copy that the user has edited is not one of them.
bool is_builtin_large(const std::filesystem::path& file) {
  const std::string group = file.parent_path().filename().string();
  const auto* const builtin = scenario::find_builtin(group + "/" + file.stem().string());
  if (builtin == nullptr || (group != "large" && group != "operations")) return false;
  return !sim::path_exists(file.string()) || scenario::read_file(file.string()) == builtin->text;
}

// Returns the scenarios below a directory on disk, or else below a built-in one, sorted.
std::vector<std::string> list_scenario_directory(const std::string& path) {
  std::error_code error;
  std::vector<std::string> found;
  if (std::filesystem::exists(path, error)) {
    using Iterator = std::filesystem::recursive_directory_iterator;
    Iterator it(path, std::filesystem::directory_options::follow_directory_symlink, error);
    for (; !error && it != Iterator(); it.increment(error)) {
      if (is_scenario_file(it->path())) found.push_back(it->path().lexically_normal().string());
    }
  } else {
    found = scenario::list_builtins(path);
  }
  if (error) throw InputError(fmt::format("'{}': {}", path, error.message()));
  if (found.empty())
    throw InputError(fmt::format("no scenario files in '{}'; expected *.yaml or *.yml", path));
  std::ranges::sort(found);
  return found;
}

std::vector<std::optional<std::string>> select_dialects(const std::string& file,
                                                        const std::optional<std::string>& dialect,
                                                        bool uses_listed_dialects) {
  if (dialect && dialect->find(',') != std::string::npos) {
    const std::vector<std::string> given = split_dialects(*dialect);
    return {given.begin(), given.end()};
  }
  if (dialect || !uses_listed_dialects || is_textbook(file))
    return {dialect};  // A single case, even for nullopt.
  try {
    const std::vector<std::string> listed = read_scenario_dialects(file);
    return {listed.begin(), listed.end()};
  } catch (const InputError&) {
    return {std::nullopt};  // Its check loads the file again and reports the error.
  }
}

}  // namespace

bool is_scenario_directory(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::exists(path, ignored)) return std::filesystem::is_directory(path, ignored);
  return !scenario::list_builtins(path).empty();
}

Suite make_suite(const std::vector<std::string>& paths, const std::optional<std::string>& dialect,
                 bool uses_listed_dialects) {
  Suite suite;
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    if (!is_scenario_directory(path)) {
      if (!is_textbook(path) && !sim::path_exists(path) && !scenario::find_builtin(path)) {
        throw InputError(fmt::format("'{}' not found; expected a scenario file or a directory{}",
                                     path, scenario::suggest_builtin(path)));
      }
      files.push_back(path);
      continue;
    }
    const std::vector<std::string> found = list_scenario_directory(path);
    const bool names_large_directory = std::ranges::all_of(found, is_builtin_large);
    for (const std::string& file : found) {
      if (names_large_directory || !is_builtin_large(file)) {
        files.push_back(file);
      } else {
        suite.omitted.push_back(file);
      }
    }
  }
  for (const std::string& file : files) {
    for (const auto& each : select_dialects(file, dialect, uses_listed_dialects))
      suite.cases.push_back({file, each});
  }
  return suite;
}

std::vector<std::string> split_dialects(const std::string& list) {
  std::vector<std::string> names;
  for (const std::string_view name : split(list, ',')) require_dialect(names.emplace_back(name));
  return names;
}

}  // namespace slotlab
