// Keywords of the trace format, shared by the writer and the parser.
#pragma once

#include <string_view>

#include "sim/base/atomic_file.h"

namespace slotlab::sim {

inline constexpr std::string_view kTraceMagic = "slotlab-trace ";
inline constexpr FileKind kTraceFile{"a trace", "slotlab-trace [0-9]*"};
inline constexpr std::string_view kLabelSeparator = "  # ";
inline constexpr std::string_view kDrawsLine = "--- draws";
inline constexpr std::string_view kScenarioLine = "--- scenario";
inline constexpr std::string_view kCycleLine = "-- cycle starts here --";

inline constexpr std::string_view kWriterKey = "written-by";
inline constexpr std::string_view kScenarioKey = "scenario";
inline constexpr std::string_view kScenarioHashKey = "scenario-hash";
inline constexpr std::string_view kDriverKey = "driver";
inline constexpr std::string_view kSeedKey = "seed";
inline constexpr std::string_view kPropertyKey = "property";
inline constexpr std::string_view kClockKey = "clock";  // "virtual": every event has a timestamp
inline constexpr std::string_view kVirtualClock = "virtual";
inline constexpr std::string_view kSettingPrefix = "setting ";
inline constexpr std::string_view kDefaultsKey = "defaults";
inline constexpr std::string_view kFingerprintKey = "fingerprint";

// The driver of a trace that records a session with external clients.
inline constexpr const char* kSessionDriver = "served";
// The driver of a trace that records a run on server binaries.
inline constexpr const char* kServerDriver = "binaries";
// The driver of a trace that records a timed run of `check`, on the model or on binaries.
inline constexpr const char* kTimedRunDriver = "timed-run";

// Returns true if `name` matches [a-z][a-z0-9-]*.
inline constexpr bool is_setting_name(std::string_view name) {
  if (name.empty() || name[0] < 'a' || name[0] > 'z') return false;
  return name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == name.npos;
}

}  // namespace slotlab::sim
