// The part of a report that says how often damage occurs.
#pragma once

#include <string>

#include "tools/analysis/check/check.h"
#include "tools/analysis/frequency/estimate.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Returns the lines "Often:", "Extent:", "Example:", "Window:" and "Timing:".
// REQUIRES: there is an estimate.
std::string format_estimate(const CheckResult& check, const std::string& show_command);
// Returns one clause, such as "permanent damage in 116 of 200 timed runs, 58 % (51 % to 65 %)".
std::string summarize_estimate(const frequency::Estimate& estimate);
std::string describe_conditions(const frequency::Estimate& estimate);  // as one list
// Returns "100 slots, 300 keys and 1,000 commands per second".
std::string describe_size(const frequency::OperationSize& size);
std::string format_time(sim::Duration time);  // "0.4 ms", "13 ms", "3.1 s"
Json estimate_to_json(const frequency::Estimate& estimate);

}  // namespace slotlab::cli
