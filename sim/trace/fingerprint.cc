#include "sim/trace/fingerprint.h"

// Use xxHash in header-only mode to avoid a link dependency.
#define XXH_INLINE_ALL
#include <fmt/format.h>
#include <xxhash.h>

#include "sim/base/text.h"

namespace slotlab::sim {

std::uint64_t xxhash64(std::string_view text, std::uint64_t seed) {
  return XXH64(text.data(), text.size(), seed);
}

std::string to_hex(std::uint64_t value) { return fmt::format("{:016x}", value); }

std::optional<std::uint64_t> parse_hex(std::string_view text) {
  const auto value = read_digits<std::uint64_t>(text, 16);
  return value && to_hex(*value) == text ? value : std::nullopt;
}

}  // namespace slotlab::sim
