// The objects that --json prints. Their keys are an interface: docs/json.md describes them, and a
// change that a reader could notice changes the version in "format".
#pragma once

#include <nlohmann/json.hpp>

#include "models/analysis/check/check.h"

namespace slotlab::cli {

using Json = nlohmann::ordered_json;

// What every object begins with: its format and version, and what it is about.
Json json_about(const Subject& subject, const char* format);
// "slotlab-check/2"
Json check_json(const Subject& subject, const Judgement& judgement);
// The events of a timeline as objects: text, and what is not empty of at_us, gained, lost, notes,
// replies.
Json timeline_json(const Timeline& timeline);
// The text to print: indented, with a newline at the end. Bytes that are not UTF-8 are replaced.
std::string json_text(const Json& json);

}  // namespace slotlab::cli
