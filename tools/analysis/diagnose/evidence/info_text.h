// Parses the replies to INFO. They are untrusted: a malformed value is an error, not a default.
#pragma once

#include <cstdint>
#include <string_view>

#include "tools/analysis/diagnose/evidence/evidence.h"

namespace slotlab::repair {

// Larger key counts are rejected, so that sums cannot overflow.
inline constexpr std::int64_t kMaxKeyCount = std::int64_t{1} << 36;

// Adds the fields of an INFO reply to `facts`. Stops and returns false at a field that the
// diagnosis uses and whose value is malformed.
bool read_info_text(std::string_view reply, NodeFacts& facts);

}  // namespace slotlab::repair
