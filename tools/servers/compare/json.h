// Conversions to the JSON representation used in transcripts.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "models/protocol/command.h"
#include "models/scenario/tree.h"

namespace slotlab::compare {

using Json = nlohmann::ordered_json;

// Converts a reply, for example to {"type": "status", "value": "OK"}.
Json reply_to_json(const protocol::Reply& reply);
// Converts parsed YAML to JSON, dropping source locations.
Json tree_to_json(const scenario::Tree& tree);

// Formats JSON on one line with a space after each comma and colon, as in transcript files. Invalid
// UTF-8 is replaced.
std::string format_json_line(const Json& json);

}  // namespace slotlab::compare
