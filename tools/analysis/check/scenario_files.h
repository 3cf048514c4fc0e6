// Expands paths into a list of scenario files.
#pragma once

#include <string>
#include <vector>

namespace slotlab {

// Returns true for a directory on disk or a directory of built-in scenarios.
bool is_scenario_directory(const std::string& path);
// Returns the named files and the contents of directories, recursively and sorted. The built-in
// scenarios/large, which takes hours, is included only when named; otherwise its files are appended
// to `omitted`.
// ERRORS: throws InputError for a path that does not exist or a directory without scenarios.
std::vector<std::string> find_scenario_files(const std::vector<std::string>& paths,
                                             std::vector<std::string>* omitted = nullptr);

}  // namespace slotlab
