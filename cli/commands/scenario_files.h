// The scenario files that a command line means.
#pragma once

#include <string>
#include <vector>

namespace slotlab::cli {

// A folder on the disk, or one of the scenarios that came with the program.
bool is_folder(const std::string& path);
// Returns the named files and the contents of directories, recursively and sorted. The built-in
// scenarios/large, which takes hours, is included only when named; otherwise its files are appended
// to `omitted`. `verb` is the command to name in errors.
// ERRORS: throws InputError for a path that does not exist or a directory without scenarios.
std::vector<std::string> scenario_files(const std::string& verb,
                                        const std::vector<std::string>& paths,
                                        std::vector<std::string>* omitted = nullptr);

}  // namespace slotlab::cli
