// Human-readable formatting of counts, sizes and durations.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace slotlab {

std::string format_number(std::uint64_t n);  // "75,489,733"
std::string format_bytes(std::uint64_t n);   // "512 B", "3.2 MB"; 1 MB is 1024 * 1024 bytes
std::string format_seconds(double seconds);  // "0.004 s", "12.3 s", "3 min 20 s"
// Returns "1 state" or "2,500 states". The plural is formed by appending "s".
std::string format_count(std::uint64_t n, std::string_view noun);

}  // namespace slotlab
