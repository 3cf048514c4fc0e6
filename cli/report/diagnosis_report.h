// Formats a diagnosis as text or JSON.
#pragma once

#include <string>

#include "models/repair/diagnosis.h"
#include "cli/report/json_report.h"

namespace slotlab::cli {

// `explain`: include a shortest counterexample for each unsafe action.
std::string diagnosis_text(const Evidence& evidence, const Diagnosis& diagnosis, bool why);
// docs/reference/json.md describes the object.
Json diagnosis_json(const Evidence& evidence, const Diagnosis& diagnosis, bool why);

}  // namespace slotlab::cli
