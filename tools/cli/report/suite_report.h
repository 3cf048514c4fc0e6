// Reports of `slotlab check` on several scenarios. A case is one scenario in one dialect.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/analysis/check/suite.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/check_summary.h"

namespace slotlab::cli {

// The formatted result of one case. Unlike a CaseResult, it does not keep the state space alive.
struct CaseReport {
  SuiteCase test_case;
  CaseStatus status = CaseStatus::inconclusive;
  std::string summary;           // One-line description of the failure, if any.
  std::string note;              // The extent of a delay-bounded search, and expected violations.
  std::string statistics;        // State count and time; empty if no search ran.
  std::string details;           // The assumptions of a pass, or else the report of the check.
  std::uint32_t line = 0;        // Source line of the failure; 0 if unknown.
  std::optional<Report> result;  // Unset if no search ran.
  std::optional<sim::Severity> severity;  // Of the violation that fails the case, if any.

  std::optional<ServerReport> server;  // Set by add_server_report().
};

// The `details` of a passing case are only its assumptions, unless `parts.explanation` is set.
CaseReport make_case_report(const SuiteCase& test_case, const CaseResult& result,
                            const AnswerParts& parts);

// Adds the replays on a server binary. The case becomes inconclusive unless all are confirmed.
void add_server_report(CaseReport& report, ServerReport server);

// Cases are printed as they finish, so the caller supplies the width of the file column.
std::string format_case_report(const CaseReport& report, std::size_t file_columns);
CaseStatus combine_case_statuses(const std::vector<CaseReport>& reports);
// The text lists the files that were skipped as too large, and counts the cases of each status.
Report summarize_suite(const Suite& suite, const std::vector<CaseReport>& reports);
ExitStatus to_exit_status(CaseStatus status);

}  // namespace slotlab::cli
