// Formats a diagnosis as text or JSON.
#pragma once

#include <string>

#include "cli/report/json_report.h"
#include "models/repair/diagnosis.h"

namespace slotlab::cli {

// `explain`: include a shortest counterexample for each unsafe action.
std::string format_diagnosis(const repair::Evidence& evidence, const repair::Diagnosis& diagnosis,
                             bool explain);
// docs/reference/json.md describes the object.
Json diagnosis_to_json(const repair::Evidence& evidence, const repair::Diagnosis& diagnosis,
                       bool explain);

}  // namespace slotlab::cli
