#include "sim/time/time_text.h"

#include <fmt/format.h>

#include "sim/base/ranges.h"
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
  using Unit = std::pair<std::string_view, std::uint64_t>;  // the suffix, and its microseconds
  constexpr Unit kUnits[] = {{"us", 1},         {"ms", 1000},        {"s", 1'000'000},
                             {"m", 60'000'000}, {"min", 60'000'000}, {"h", 3'600'000'000}};
  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789."));
  const Unit* const unit = find_by(kUnits, &Unit::first, text.substr(number.size()));
  const std::vector<std::string_view> parts = split(number, '.');
  const std::string_view decimals = parts.size() > 1 ? parts[1] : "0";
  const auto whole = read_digits<std::uint64_t>(parts[0]);
  const auto fraction = read_digits<std::uint64_t>(decimals);
  if (!unit || !whole || !fraction || parts.size() > 2 || decimals.size() > 9) return std::nullopt;
  std::uint64_t rest = *fraction * unit->second;  // Nine decimals cannot overflow.
  for (std::size_t i = 0; i < decimals.size(); ++i, rest /= 10) {
    if (rest % 10 != 0) return std::nullopt;
  }
  if (*whole > (UINT64_MAX - rest) / unit->second) return std::nullopt;
  return Duration{*whole * unit->second + rest};
}

}  // namespace slotlab::sim
