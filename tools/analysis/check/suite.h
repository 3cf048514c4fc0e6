// Regression suites: each scenario is checked in each dialect that it lists. An invalid file fails
// its own case and does not prevent the others from running.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sim/base/input_error.h"
#include "tools/analysis/check/check.h"

namespace slotlab {

struct SuiteCase {
  std::string file;                    // A scenario file, or "textbook:SPEC" (models/textbook).
  std::optional<std::string> dialect;  // nullopt for a textbook model or an invalid file.
};

struct Suite {
  std::vector<SuiteCase> cases;
  std::vector<std::string> omitted;  // Large built-in scenarios; see find_scenario_files().
};

// In order of precedence: the status of a suite is the maximum over its cases.
enum class CaseStatus : std::uint8_t { passed, inconclusive, failed, bad_input };

struct CaseResult {
  CaseStatus status = CaseStatus::inconclusive;
  std::optional<InputError> error;    // Set if `status` is bad_input.
  std::optional<CheckTarget> target;  // nullopt if the case is invalid or was cancelled.
  CheckResult check;                  // Valid if `target` is set.
};

// Returns true for a directory on disk or a directory of built-in scenarios.
bool is_scenario_directory(const std::string& path);
// Returns the named files and the contents of directories, recursively and sorted. The built-in
// scenarios/large, which takes hours, is included only when named; otherwise its files are appended
// to `omitted`.
// ERRORS: throws InputError for a path that does not exist or a directory without scenarios.
std::vector<std::string> find_scenario_files(const std::vector<std::string>& paths,
                                             std::vector<std::string>* omitted = nullptr);

// Expands files and directories into cases. `dialect` replaces the dialects that the files list.
// ERRORS: throws InputError for a path that does not exist or a directory without scenarios.
Suite make_suite(const std::vector<std::string>& paths, const std::optional<std::string>& dialect);

// Loads and checks one case. `prune` removes equivalent uninvolved masters; see prune_bystanders().
// If the search's budget is already cancelled, the case is inconclusive and is not loaded.
// ERRORS: as for load_target() and check_target().
CaseResult check_case(const SuiteCase& test_case, const SearchOptions& options, bool prune,
                      const AnalysisContext& context = {});

// Splits "redis-8,valkey-9". ERRORS: throws InputError for an unknown dialect.
std::vector<std::string> split_dialects(const std::string& list);

}  // namespace slotlab
