// Formats a diagnosis as text or JSON.
#pragma once

#include <string>

#include "tools/analysis/repair/plan/planner.h"
#include "tools/cli/report/report.h"

namespace slotlab::cli {

// `explain`: include the checks of each step, and counterexamples.
std::string format_diagnosis(const repair::Evidence& evidence, const repair::Diagnosis& diagnosis,
                             const repair::RepairPlans& plans, bool explain);
// docs/reference/formats.md describes the report. It has no text.
Report summarize_diagnosis(const repair::Evidence& evidence, const repair::Diagnosis& diagnosis,
                           const repair::RepairPlans& plans, bool explain);

}  // namespace slotlab::cli
