#include "sim/time/time_text.h"

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab::sim {

std::string to_text(Instant at) { return fmt::format("+{}.{:03}ms", at.us / 1000, at.us % 1000); }

std::optional<Instant> parse_instant(std::string_view text) {
  const std::size_t point = text.find('.');
  if (point == std::string_view::npos || !text.starts_with('+') || !text.ends_with("ms")) {
    return std::nullopt;
  }
  const auto ms = read_digits<std::uint64_t>(text.substr(1, point - 1));
  const auto us = read_digits<std::uint64_t>(text.substr(point + 1, text.size() - 2 - (point + 1)));
  if (!ms || !us || *ms > UINT64_MAX / 1000 || *us > 999) return std::nullopt;
  const Instant at{*ms * 1000 + *us};
  if (to_text(at) != text) return std::nullopt;  // rejects leading zeros and overflow
  return at;
}

std::string to_text(Duration duration) {
  if (duration.us != 0 && duration.us % 1'000'000 == 0) {
    return fmt::format("{}s", duration.us / 1'000'000);
  }
  if (duration.us != 0 && duration.us % 1000 == 0) return fmt::format("{}ms", duration.us / 1000);
  return fmt::format("{}us", duration.us);
}

std::optional<Duration> parse_duration(std::string_view text) {
  std::uint64_t unit = 1'000'000;
  std::size_t suffix_length = 1;
  if (text.ends_with("us") || text.ends_with("ms")) {
    unit = text.ends_with("us") ? 1 : 1000;
    suffix_length = 2;
  } else if (!text.ends_with('s')) {
    return std::nullopt;
  }
  const auto count = read_digits<std::uint64_t>(text.substr(0, text.size() - suffix_length));
  if (!count || *count > UINT64_MAX / unit) return std::nullopt;
  return Duration{*count * unit};
}

}  // namespace slotlab::sim
