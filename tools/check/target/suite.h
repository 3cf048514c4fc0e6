// Regression suites: each scenario is checked in each dialect that it lists. An invalid file fails
// its own case and does not prevent the others from running.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace slotlab {

struct SuiteCase {
  std::string file;                    // A scenario file, or "textbook:SPEC" (models/textbook).
  std::optional<std::string> dialect;  // nullopt for a textbook model or an invalid file.
};

struct Suite {
  std::vector<SuiteCase> cases;
  std::vector<std::string> omitted;  // The files of scenarios/large; see make_suite().
};

// Returns true for a directory on disk or a directory of built-in scenarios.
bool is_scenario_directory(const std::string& path);

// Expands files and directories, recursively and sorted, into cases. The built-in scenarios/large,
// which takes hours, is included only when named. `dialect` replaces those that the files list.
// ERRORS: throws InputError for a path that does not exist or a directory without scenarios.
Suite make_suite(const std::vector<std::string>& paths, const std::optional<std::string>& dialect,
                 bool uses_listed_dialects = true);

// Splits "redis-8,valkey-9". ERRORS: throws InputError for an unknown dialect.
std::vector<std::string> split_dialects(const std::string& list);

}  // namespace slotlab
