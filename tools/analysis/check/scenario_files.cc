#include "tools/analysis/check/scenario_files.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "models/scenario/builtin.h"
#include "sim/base/input_error.h"
#include "tools/analysis/check/target.h"

namespace slotlab {
namespace {

bool is_scenario_file(const std::filesystem::path& path) {
  return path.extension() == ".yaml" || path.extension() == ".yml";
}

// Whether `file` is one of the built-in scenarios in large/, which are slow.
bool is_builtin_large(const std::filesystem::path& file) {
  return file.parent_path().filename() == "large" &&
         scenario::find_builtin("large/" + file.stem().string()) != nullptr;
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

}  // namespace

bool is_scenario_directory(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::exists(path, ignored)) return std::filesystem::is_directory(path, ignored);
  return !scenario::list_builtins(path).empty();
}

std::vector<std::string> find_scenario_files(const std::vector<std::string>& paths,
                                             std::vector<std::string>* omitted) {
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    if (!is_scenario_directory(path)) {
      std::error_code ignored;
      const bool on_disk = std::filesystem::exists(path, ignored);
      if (!is_textbook(path) && !on_disk && !scenario::find_builtin(path)) {
        throw InputError(fmt::format("'{}' not found; expected a scenario file or a directory{}",
                                     path, scenario::suggest_builtin(path)));
      }
      files.push_back(path);
      continue;
    }
    const std::vector<std::string> found = list_scenario_directory(path);
    const bool has_only_large = std::ranges::all_of(found, is_builtin_large);
    for (const std::string& file : found) {
      if (has_only_large || !is_builtin_large(file)) {
        files.push_back(file);
      } else if (omitted != nullptr) {
        omitted->push_back(file);
      }
    }
  }
  return files;
}

}  // namespace slotlab
