// The text report of `slotlab check`: verdicts, cause, shortest counterexample, search statistics
// and follow-up commands.
#pragma once

#include <string>

#include "models/analysis/check/check.h"

namespace slotlab::cli {

struct ReportParts {
  std::string because;  // Formatted explanation of the violation; may be empty.
  std::string why;  // Suggested if `cause` is empty.
  std::string again;  // Replays the reported trace.
  std::string farther;  // Repeats the search with a higher limit.
  bool verbose = false;  // Include bounds, settings and resource usage.
};

std::string report_text(const Subject& subject, const Judgement& judgement,
                        const ReportParts& parts);
// Formats one line per property, followed by the assumptions.
std::string verdicts_text(const Subject& subject, const Judgement& judgement);
// Formats the counterexample or witness of find_reported_property(); empty if there is none.
std::string violation_text(const Judgement& judgement);

}  // namespace slotlab::cli
