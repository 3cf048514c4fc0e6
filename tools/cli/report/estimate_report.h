// The part of a report that says how often each outcome occurs.
#pragma once

#include <string>

#include "tools/check/question/check.h"
#include "tools/check/timed/estimate.h"
#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {

// Each of the next five returns a line of the default report, or "" if it does not apply.
// REQUIRES, for those about the runs: the check has an estimate.

// Returns the clause "the work gets done in all 200 runs". REQUIRES: no run has damage.
std::string describe_clear_runs(const timed::Estimate& estimate);
// Says how the runs end that have no damage, unless the first paragraph does.
LabelledLine describe_remaining_runs(const timed::Estimate& estimate, const CheckAnswer& answer);
// Describes the median run, and the worst if that differs much.
std::string describe_clients(const CheckResult& check);
std::string describe_timed_runs(const CheckResult& check);  // what their counts do not show
std::string describe_unchecked(const CheckResult& check);

// Returns the rows of "Outcomes": the outcome, and how many timed runs have it, with a remark.
// Without timed runs, there are no rows.
std::vector<TableRow> list_outcome_rows(const CheckResult& check);

std::string describe_outcomes(const timed::Estimate& estimate);  // "of 9 runs: 2 outage, 7 done"
// Returns what --verbose adds: the lines "Outcomes", "Extent", "Example", "Window" and "Timing".
std::string format_estimate_details(const CheckResult& check, const std::string& show_command);

std::string describe_conditions(const timed::Estimate& estimate);  // as one list
// Returns "100 slots, 300 keys and 1,000 commands per second".
std::string describe_size(const timed::OperationSize& size);
Json estimate_to_json(const timed::Estimate& estimate);

Json outcomes_to_json(const CheckResult& check);  // the keys that its report has about them

}  // namespace slotlab::cli
