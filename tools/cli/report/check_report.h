// The text report of `slotlab check`: verdicts, cause, shortest counterexample, search statistics
// and follow-up commands.
#pragma once

#include <string>

#include "tools/analysis/check/check.h"

namespace slotlab::cli {

struct ReportParts {
  std::string evidence;         // From format_evidence(); may be empty.
  std::string server;           // The replays on a server binary; may be empty.
  std::string explain_command;  // Computes a missing explanation.
  std::string replay_command;   // Replays the reported trace.
  std::string retry_command;    // Repeats the search with a higher limit.
  std::string accept_command;   // Asks for the delay bound that the search reached.
  bool verbose = false;         // Include bounds, settings and resource usage.
};

std::string format_check_report(const CheckTarget& target, const CheckResult& result,
                                const ReportParts& parts);
// Formats one line per property, followed by the assumptions.
std::string format_verdicts(const CheckTarget& target, const CheckResult& result);

}  // namespace slotlab::cli
