#include "sim/base/quantities.h"

#include <fmt/format.h>

#include <cmath>

namespace slotlab {
std::string format_number(std::uint64_t n) { return fmt::format("{}", fmt::group_digits(n)); }

std::string format_bytes(std::uint64_t n) {
  if (n < 1024) return fmt::format("{} B", n);
  double value = static_cast<double>(n) / 1024;
  const char* unit = "KB";
  for (const char* larger : {"MB", "GB", "TB"}) {
    if (value < 1024) break;
    value /= 1024;
    unit = larger;
  }
  return fmt::format("{:.1f} {}", value, unit);
}

std::string format_seconds(double seconds) {
  if (seconds < 1) return fmt::format("{:.3f} s", seconds);
  if (seconds < 120) return fmt::format("{:.1f} s", seconds);
  const auto whole_seconds = static_cast<std::uint64_t>(std::llround(seconds));
  return fmt::format("{} min {} s", whole_seconds / 60, whole_seconds % 60);
}

std::string format_count(std::uint64_t n, std::string_view noun) {
  return fmt::format("{} {}{}", format_number(n), noun, n == 1 ? "" : "s");
}

}  // namespace slotlab
