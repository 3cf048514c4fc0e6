// Formats the results of `slotlab compare TRANSCRIPT`.
#pragma once

#include <string>

#include "tools/analysis/compare/conform.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Formats the verdict of one transcript, followed by its differences.
std::string format_transcript_outcome(const compare::Outcome& outcome);
std::string format_conformance_totals(const compare::ConformReport& report);
// Returns the report in the "slotlab-conform/2" format.
Json conformance_to_json(const compare::ConformReport& report);

}  // namespace slotlab::cli
