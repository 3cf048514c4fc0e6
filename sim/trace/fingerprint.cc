#include "sim/trace/fingerprint.h"

// Use xxHash in header-only mode to avoid a link dependency.
#define XXH_INLINE_ALL
#include <fmt/format.h>
#include <xxhash.h>

#include <charconv>

namespace slotlab::sim {

std::uint64_t xxhash64(std::string_view text, std::uint64_t seed) {
  return XXH64(text.data(), text.size(), seed);
}

std::string to_hex(std::uint64_t value) { return fmt::format("{:016x}", value); }

std::optional<std::uint64_t> parse_hex(std::string_view text) {
  std::uint64_t value = 0;
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), value, 16);
  if (error != std::errc() || to_hex(value) != text) return std::nullopt;
  return value;
}

}  // namespace slotlab::sim
