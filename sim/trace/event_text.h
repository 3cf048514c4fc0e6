// The one-line serialization of an EventId, as in docs/reference/formats.md:
//
//   KIND[/VARIANT][ ACTOR][ -> PEER][: ARG...]
//   step operator -> B: CLUSTER SETSLOT 7 NODE B
//
// Each identity has exactly one serialization. It is valid UTF-8 without control characters or '#'.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sim/system/event.h"

namespace slotlab::sim {

std::string format_event_id(const EventId& id);

// Returns nullopt unless `text` is a result of format_event_id().
std::optional<EventId> parse_event_id(std::string_view text);

}  // namespace slotlab::sim
