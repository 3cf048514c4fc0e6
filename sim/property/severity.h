// The severity of a violation. It describes a run, not a property: the same property can be
// violated briefly in one run and permanently in another. See docs/reference/results.md.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace slotlab::sim {

// In ascending order, so that std::max() gives the worse one.
enum class Severity : std::uint8_t {
  transient,   // the system recovers by itself, and nothing is lost
  documented,  // a loss that the system's documentation permits
  permanent,   // any other damage that remains once the system is quiescent
};

// User-visible names, indexed by Severity.
inline constexpr std::array<const char*, 3> kSeverityNames = {"transient", "documented",
                                                              "permanent"};

constexpr const char* severity_name(Severity severity) {
  return kSeverityNames[static_cast<std::size_t>(severity)];
}

// Returns nullopt unless `name` is in kSeverityNames.
constexpr std::optional<Severity> parse_severity(std::string_view name) {
  for (std::size_t i = 0; i < kSeverityNames.size(); ++i) {
    if (name == kSeverityNames[i]) return static_cast<Severity>(i);
  }
  return std::nullopt;
}

}  // namespace slotlab::sim
