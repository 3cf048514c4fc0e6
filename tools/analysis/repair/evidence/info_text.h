// Parsers for the replies to INFO and CLUSTER INFO, live or pasted.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "tools/analysis/repair/evidence/evidence.h"

namespace slotlab::repair {

// Larger key counts are rejected, so that sums cannot overflow.
inline constexpr std::int64_t kMaxKeyCount = std::int64_t{1} << 36;

// Adds one line of an INFO reply to `facts`. Lines must be given in the server's order. Returns
// false for a field that the diagnosis uses and whose value is malformed.
bool read_info_line(std::string_view line, NodeFacts& facts);

// Returns the server versions in INFO output, such as "redis-7.0.15" or "valkey-9.1.0".
std::set<std::string> parse_versions(std::string_view info);

// Returns the CLUSTER INFO fields anywhere in `text`, without the prefix "cluster_". Also accepts
// the notations of JSON and of log fields: "cluster_size": 3, cluster_size=3.
std::map<std::string, std::string> parse_cluster_fields(std::string_view text);

}  // namespace slotlab::repair
