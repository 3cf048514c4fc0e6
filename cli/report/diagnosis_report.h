// Formats a diagnosis as text or JSON.
#pragma once

#include <string>

#include "cli/report/json_report.h"
#include "models/repair/plan/planner.h"

namespace slotlab::cli {

// `explain`: include the checks of each step, and counterexamples.
std::string format_diagnosis(const repair::Evidence& evidence, const repair::Diagnosis& diagnosis,
                             const repair::RepairPlans& plans, bool explain);
// docs/reference/json.md describes the object.
Json diagnosis_to_json(const repair::Evidence& evidence, const repair::Diagnosis& diagnosis,
                       const repair::RepairPlans& plans, bool explain);

}  // namespace slotlab::cli
