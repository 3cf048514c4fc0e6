// Formatting and parsing of instants ("+1204.050ms") and durations ("200us", "2ms", "15s"). Values
// round-trip exactly, so they can be stored in traces and settings.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sim/time/instant.h"

namespace slotlab::sim {

// "+0.000ms", "+1204.050ms": milliseconds with three decimals.
std::string to_text(Instant at);
// Accepts only the exact format of to_text(Instant). Otherwise returns nullopt.
std::optional<Instant> parse_instant(std::string_view text);

// Uses the largest of the units us, ms and s that gives an integer: "200us", "2ms", "15s".
std::string to_text(Duration duration);
// Parses a number and us, ms, s, m, min or h: "1.5s". Returns nullopt unless Duration can hold it.
std::optional<Duration> parse_duration(std::string_view text);

}  // namespace slotlab::sim
