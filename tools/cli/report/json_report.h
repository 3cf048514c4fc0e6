// JSON output. The keys are a public interface (docs/reference/formats.md): any change that
// is visible to consumers must raise the version in "format".
#pragma once

#include <nlohmann/json.hpp>

#include "tools/check/context.h"
#include "tools/check/counterexample/timeline.h"
#include "tools/check/target/target.h"

namespace slotlab::cli {

using Json = nlohmann::ordered_json;

// These return null for an empty text or an unset value.
Json text_or_null(const std::string& text);
Json severity_or_null(std::optional<sim::Severity> severity);
template <class Value>
Json value_or_null(const std::optional<Value>& value) {
  return value ? Json(*value) : Json();
}

// Returns "passed", "failed" or "inconclusive": the `status` of every result.
const char* result_status_name(AnalysisStatus status);
// Returns an object with the common keys: format, target, title and dialect.
Json make_json_header(const CheckTarget& target, const char* format);
// Returns one object per event, with the key `text` and, where present, `at_us`, `gained`, `lost`,
// `notes` and `replies`. A node's view gains or loses facts such as "B: importing 7 from A".
Json timeline_to_json(const Timeline& timeline);
// Serializes `json` with indentation and a final newline. Invalid UTF-8 is replaced.
std::string format_json(const Json& json);

}  // namespace slotlab::cli
