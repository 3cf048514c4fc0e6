// The part of a report that says how often each outcome occurs, and what helps.
#pragma once

#include <string>

#include "tools/analysis/check/check.h"
#include "tools/analysis/frequency/estimate.h"
#include "tools/cli/report/json_report.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {

// Describes the moves, nodes and keys of the scenario, its traffic if it has had timed runs, and
// the part that the search keeps.
std::string describe_setting(const CheckTarget& target,
                             const frequency::Estimate* estimate = nullptr);

// Says which name each address of --nodes has, with a line for each shard. Otherwise returns "".
std::string describe_real_nodes(const scenario::Scenario& scenario);

// Returns the rows of "Outcomes": the outcome, and how many timed runs have it, with a remark.
// Without timed runs, there are no rows.
std::vector<TableRow> list_outcome_rows(const CheckResult& check);
// Returns the labels and texts of the lines that follow them. A line that does not apply has no
// text. REQUIRES: the question has a target.
std::vector<std::pair<const char*, std::string>> list_closing_lines(const CheckResult& check);

std::string describe_outcomes(
    const frequency::Estimate& estimate);  // "of 9 runs: 2 outage, 7 done"
std::string describe_alternative(const Alternative& alternative);
// Returns what --verbose adds: the lines "Extent", "Example", "Window" and "Timing".
std::string format_estimate_details(const CheckResult& check, const std::string& show_command);

std::string describe_conditions(const frequency::Estimate& estimate);  // as one list
// Returns "100 slots, 300 keys and 1,000 commands per second".
std::string describe_size(const frequency::OperationSize& size);
std::string format_time(sim::Duration time);  // "0.4 ms", "13 ms", "3.1 s"
Json estimate_to_json(const frequency::Estimate& estimate);

Json outcomes_to_json(const CheckResult& check);  // the keys that its report has about them

}  // namespace slotlab::cli
