// Formats the verdicts of a search or of a single run.
#pragma once

#include <string>
#include <vector>

#include "tools/analysis/check/run_verdicts.h"
#include "tools/analysis/check/verdict_text.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Formats one line per property of a check.
std::string format_verdict_table(const CheckTarget& target, const CheckResult& result);
// Says how far the search for worse violations went. Empty if all violations are permanent.
std::string format_severity_search(const CheckResult& result);
// The report of `check --quiet`: the table, the line above and the assumptions.
std::string format_verdicts(const CheckTarget& target, const CheckResult& result);

// Formats one line per property of a run.
std::string format_run_verdicts(const std::vector<RunVerdict>& verdicts);
Json run_verdict_to_json(const RunVerdict& verdict);

}  // namespace slotlab::cli
