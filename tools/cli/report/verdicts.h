// Formats the verdicts of a search or of a single run.
#pragma once

#include <string>
#include <vector>

#include "tools/check/counterexample/run_verdicts.h"
#include "tools/check/question/verdict_text.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// Formats one line per property of a check.
std::string format_verdict_table(const CheckResult& check);
// Says how far the search for worse violations went. Empty if all violations are permanent.
std::string format_severity_search(const CheckResult& check);
// The table, the line above and the assumptions.
std::string format_verdicts(const CheckResult& check);

// Formats one line per property of a run.
std::string format_run_verdicts(const std::vector<RunVerdict>& verdicts);
Json run_verdict_to_json(const RunVerdict& verdict);

Json verdict_to_json(const CheckResult& check, const sim::PropertyResult& property);
// Returns the keys that a report has about the search. REQUIRES: the check has a model.
Json search_to_json(const CheckResult& check);

// Returns the numbers of masters that were searched. That of the reported runs comes first.
Json sizes_to_json(const AnswerScope& scope);

}  // namespace slotlab::cli
