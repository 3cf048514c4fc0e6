// Values as transcripts write them: replies of virtual nodes, the text of a file, one line of it.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "models/protocol/command.h"
#include "models/scenario/tree.h"

namespace slotlab::conform {

using Json = nlohmann::ordered_json;

// {"type": "status", "value": "OK"}
Json reply_json(const protocol::Reply& reply);
// What the file says at this place, without places.
Json json_of(const scenario::Tree& tree);

// On one line, with blanks after commas and colons as transcripts have them. Bytes that are not
// UTF-8 are replaced.
std::string spaced_text(const Json& json);

}  // namespace slotlab::conform
