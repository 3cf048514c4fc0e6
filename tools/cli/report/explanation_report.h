// Text and JSON formats of the explanation of a violation.
#pragma once

#include <string>

#include "tools/analysis/check/explanation.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Formats the part of a check report that follows the verdicts. By default this is the
// counterexample and its outcome. With `in_full` it is the whole explanation, or the reason
// why there is none.
std::string format_evidence(const CheckTarget& target, const CheckResult& result,
                            const ExplanationReport& report, bool in_full);
// Returns the value of the key "explanation" in the output of `check --explain --json`.
Json explanation_to_json(const CheckTarget& target, const ExplanationReport& report);

// Formats the "Outcome" and "Delays" lines that follow a counterexample.
std::string format_outcome(sim::Severity severity, const ViolationSummary& violation);

}  // namespace slotlab::cli
