// The section that `check --explain` adds to its report, as text and as JSON.
#pragma once

#include <string>

#include "tools/analysis/check/explanation.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Formats the explained run with its trigger and condition, or the reason why there is none.
std::string format_explanation(const CheckTarget& target, const ExplanationReport& report);
// Returns the value of the key "explanation" in the output of `check --explain --json`.
Json explanation_to_json(const CheckTarget& target, const ExplanationReport& report);

}  // namespace slotlab::cli
