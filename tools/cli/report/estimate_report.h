// The part of a report that says how often each outcome occurs.
#pragma once

#include <string>

#include "tools/check/experiment/estimate.h"
#include "tools/check/question/check.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// These three return a line of the default report, or "" if it does not apply.
// REQUIRES, for the first two: the check has an estimate.
std::string describe_clients(const CheckResult& check);  // the median run, and any much worse one
std::string describe_timed_runs(const CheckResult& check);  // what their counts do not show
std::string describe_unchecked(const CheckResult& check);

std::string describe_outcomes(const timed::Estimate& estimate);  // "outage in 2 and done in 7 of 9"
// Returns what --verbose adds: the lines "Extent", "Example", "Window" and "Timing".
std::string format_estimate_details(const CheckResult& check, const std::string& show_command);

std::string describe_conditions(const timed::Estimate& estimate);  // as one list
// Returns "100 slots, 300 keys and 1,000 commands per second".
std::string describe_size(const timed::OperationSize& size);
Json estimate_to_json(const timed::Estimate& estimate);

}  // namespace slotlab::cli
