// Formats a diagnosis as text or JSON.
#pragma once

#include <string>

#include "cli/report/json_report.h"
#include "models/repair/findings/diagnosis.h"

namespace slotlab::cli {

std::string format_diagnosis(const repair::Evidence& evidence, const repair::Diagnosis& diagnosis);
// docs/reference/json.md describes the object.
Json diagnosis_to_json(const repair::Evidence& evidence, const repair::Diagnosis& diagnosis);

}  // namespace slotlab::cli
