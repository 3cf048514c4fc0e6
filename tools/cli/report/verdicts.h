// Formats the verdicts of a search or of a single run.
#pragma once

#include <string>
#include <vector>

#include "tools/check/answer/verdict_text.h"
#include "tools/check/counterexample/run_verdicts.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// Formats one line per property of a check.
std::string format_verdict_table(const CheckTarget& target, const SearchResult& result);
// Says how far the search for worse violations went. Empty if all violations are permanent.
std::string format_severity_search(const SearchResult& result);
// The table, the line above and the assumptions.
std::string format_verdicts(const CheckTarget& target, const SearchResult& result);

// Formats one line per property of a run.
std::string format_run_verdicts(const std::vector<RunVerdict>& verdicts);
Json run_verdict_to_json(const RunVerdict& verdict);

// The result of `slotlab check` on one target, in the form that all commands share.

inline constexpr const char* kCheckFormat = "slotlab-check/6";

// Returns a report without text. It has a finding for each property that is
// violated or contradicts its expectation.
CommandReport summarize_check(const CheckTarget& target, const SearchResult& result);

// Returns the numbers of masters that were searched. That of the reported runs comes first.
Json sizes_to_json(const AnswerScope& scope);

Json extent_to_json(const Outcome& outcome);
Json finding_to_json(const Finding& finding);

}  // namespace slotlab::cli
