// Formats the answer of `slotlab check`, for one case or several. A case is a scenario in a
// dialect.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/trace/trace.h"
#include "tools/check/answer/check_answer.h"
#include "tools/check/question/check.h"
#include "tools/check/target/suite.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/verdicts.h"

namespace slotlab::cli {

// The formatted result of one case. The `text` of a pass has only its assumptions. The `note` has
// the extent of a delay-bounded search, and expected violations.
struct CaseReport : TestReportCase {
  std::string statistics = {};               // State count and time; empty if no search ran.
  std::optional<CommandReport> result = {};  // Unset if the case has no answer.
  CheckAnswer brief = {};                    // For a list of dialects.
  std::string frequency = {};                // Likewise: the outcomes of the timed runs.
  std::string dropped_expect = {};           // Likewise: a clause, if the options have dropped it.
  std::optional<sim::Trace> trace = {};      // Of the run that is shown.
  std::map<std::string, std::string> logs = {};  // Of that run on binaries, by node.
};

struct TextOptions {
  bool verbose = false;    // Appends every verdict, event and bound.
  bool quiet = false;      // Prints only the first paragraph, and the verdicts of named properties.
  std::string trace = {};  // The file to which the run is saved.
  // The commands to which a report adds a seed: they repeat a random run, and show a timed run.
  std::string check_command = {}, show_command = {};
};

// REQUIRES: the question has asked for the causes that the text has.
CaseReport make_case_report(const CheckResult& check, const TextOptions& options);
// Its part for a check with binaries, which is defined in ../commands/report. If there is a model,
// its text is only what follows the answer. A script and a trace have none.
CaseReport make_server_report(const CheckResult& check, const TextOptions& options);
// For a case that is invalid or was cancelled. `line` locates the `reason` in the file.
CaseReport make_unchecked_case(ExitStatus status, const std::string& reason,
                               std::uint32_t line = 0);

// Cases are printed as they finish, so the caller supplies the width of the file column.
std::string format_case_report(const CaseReport& report, std::size_t file_columns);
ExitStatus combine_case_statuses(const std::vector<CaseReport>& reports);
// The text lists the files that were skipped as too large, and counts the cases of each status.
CommandReport summarize_suite(const Suite& suite, const std::vector<CaseReport>& reports);

}  // namespace slotlab::cli
