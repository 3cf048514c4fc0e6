// The small text formats in a server's replies: INFO fields, redirections and slot ranges.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "models/protocol/slots.h"

namespace slotlab::protocol {

// A "name:value" line of INFO or CLUSTER INFO. Its members point into that line.
struct InfoField {
  std::string_view name, value;
};
// Ignores a final CR. Returns nullopt for a line without a colon, such as a heading.
std::optional<InfoField> split_info_line(std::string_view line);
// Returns the value of the first field of the reply with this name, or "".
std::string find_info_field(std::string_view reply, std::string_view name);

// An error reply such as "MOVED 7 127.0.0.1:7001" or "ASK 7 127.0.0.1:7001".
// SOURCE: Redis 7.0.15, clusterRedirectClient in src/cluster.c.
struct Redirection {
  bool is_ask = false;
  Slot slot = 0;
  std::string address = {};  // "host:port"; the host may be empty
};
// Returns nullopt for any other error.
std::optional<Redirection> parse_redirection(std::string_view error);

// Returns "7" or "100-103". The inverse of parse_slot_range().
std::string format_slot_range(SlotRange range);

}  // namespace slotlab::protocol
