// Parses the replies to INFO. They are untrusted: a malformed value is an error, not a default.
#pragma once

#include <cstdint>
#include <string_view>

#include "tools/analysis/diagnose/evidence/evidence.h"

namespace slotlab::repair {

// Larger key counts are rejected, so that sums cannot overflow.
inline constexpr std::int64_t kMaxKeyCount = std::int64_t{1} << 36;

// Adds one line of an INFO reply to `facts`. Lines must be given in the server's order. Returns
// false for a field that the diagnosis uses and whose value is malformed.
bool read_info_line(std::string_view line, NodeFacts& facts);

}  // namespace slotlab::repair
