// Formats the answer of `slotlab check`, for one case or several. A case is a scenario in a
// dialect.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/check/question/check.h"
#include "tools/check/target/suite.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/verdicts.h"

namespace slotlab::cli {

inline constexpr const char* kCheckFormat = "slotlab-check/7";

struct TextOptions {
  bool verbose = false;    // Appends every verdict, event and bound.
  bool quiet = false;      // Prints only the first paragraph, and the verdicts of named properties.
  std::string trace = {};  // The file to which the run is saved.
  // The commands to which a report adds a seed: they repeat a random run, and show a timed run.
  std::string check_command = {}, show_command = {};
};

// The report of a case has one element in `cases`. For a pass, its `text` has only the assumptions,
// and its `note` the extent of a delay-bounded search, and expected violations.
// REQUIRES: the question has asked for the causes that the text has.
CommandReport make_check_report(const CheckResult& check, const TextOptions& options);
// Adds what the binaries have shown. It is defined in ../commands/report. For a script or a trace,
// that is the whole text.
void add_server_report(const CheckResult& check, const TextOptions& options, CommandReport& report);
// For a case that is invalid or was cancelled. `line` locates the `reason` in the file.
CommandReport make_unchecked_case(ExitStatus status, const std::string& reason,
                                  std::uint32_t line = 0);

// Cases are printed as they finish, so the caller supplies the width of the file column.
std::string format_suite_case(const TestReportCase& test, std::size_t file_columns);
ExitStatus combine_case_statuses(const std::vector<CommandReport>& reports);
// The text lists the files that were skipped as too large, and counts the cases of each status.
CommandReport summarize_suite(const Suite& suite, const std::vector<CommandReport>& reports);

}  // namespace slotlab::cli
