#include "tools/analysis/check/suite.h"

#include "sim/base/text.h"
#include "tools/analysis/check/scenario_files.h"

namespace slotlab {
namespace {

std::vector<std::optional<std::string>> select_dialects(const std::string& file,
                                                        const std::optional<std::string>& dialect) {
  if (dialect && dialect->find(',') != std::string::npos) {
    const std::vector<std::string> given = split_dialects(*dialect);
    return {given.begin(), given.end()};
  }
  if (dialect || is_textbook(file)) return {dialect};  // A single case, even for nullopt.
  try {
    const std::vector<std::string> listed = read_scenario_dialects(file);
    return {listed.begin(), listed.end()};
  } catch (const InputError&) {
    return {std::nullopt};  // check_case() loads the file again and reports the error.
  }
}

CaseStatus to_case_status(Status status) {
  if (status == Status::passed) return CaseStatus::passed;
  return status == Status::failed ? CaseStatus::failed : CaseStatus::inconclusive;
}

}  // namespace

std::vector<std::string> split_dialects(const std::string& list) {
  std::vector<std::string> names;
  for (const std::string_view name : split(list, ',')) require_dialect(names.emplace_back(name));
  return names;
}

Suite make_suite(const std::vector<std::string>& paths, const std::optional<std::string>& dialect) {
  Suite suite;
  for (const std::string& file : find_scenario_files(paths, &suite.omitted)) {
    for (const auto& selected : select_dialects(file, dialect)) {
      suite.cases.push_back({file, selected});
    }
  }
  return suite;
}

CaseResult check_case(const SuiteCase& test_case, const SearchOptions& options, bool prune,
                      const AnalysisContext& context) {
  CaseResult result;
  if (options.budget.interrupt != nullptr && *options.budget.interrupt) return result;
  try {
    CheckTarget target = load_target(test_case.file, test_case.dialect, options.kind);
    if (prune) prune_bystanders(target);
    result.check = check_target(target, options, context);
    result.status = to_case_status(result.check.status);
    result.target = std::move(target);
  } catch (const InputError& error) {
    result.status = CaseStatus::bad_input;
    result.error = error;
  }
  return result;
}

}  // namespace slotlab
