// The sections that `check --verbose` appends to its report (answer_report.h).
#pragma once

#include <string>

#include "tools/analysis/check/check.h"

namespace slotlab::cli {

// Formats every event of the reported run, and the outcome and delays of a violation. Returns an
// empty string if there is no such run. REQUIRES: explain_violations() has completed `result`.
std::string format_run_section(const CheckResult& result);

// Formats the size of the search, its bounds, the model's settings and the resources used.
std::string format_search_section(const CheckTarget& target, const CheckResult& result);

}  // namespace slotlab::cli
