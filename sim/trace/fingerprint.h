// The hash function of traces, and the text form of its values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace slotlab::sim {

std::uint64_t xxhash64(std::string_view text, std::uint64_t seed = 0);

// Formats `value` as 16 lower-case hexadecimal digits.
std::string to_hex(std::uint64_t value);
// Returns nullopt unless `text` is exactly 16 lower-case hexadecimal digits.
std::optional<std::uint64_t> parse_hex(std::string_view text);

}  // namespace slotlab::sim
