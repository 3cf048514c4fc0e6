// Trace files: the events of a run and its scenario in one human-readable, replayable text
// file. States are not stored; replay recomputes them. format_trace() and parse_trace() round-trip,
// and checksums detect corrupted or edited files. The format is specified in
// docs/reference/formats.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/base/input_error.h"
#include "sim/random/draws.h"
#include "sim/system/event.h"
#include "sim/time/instant.h"

namespace slotlab::sim {

struct TraceEvent {
  std::optional<Instant> at = {};  // virtual time, non-decreasing; set on all events or on none
  EventId id = {};
  std::string label = {};  // optional annotation for readers; arbitrary bytes
  Position position = {};  // of the identity in the file; set by parse_trace()
  bool operator==(const TraceEvent& other) const { return at == other.at && id == other.id; }
  // Returns the label, or the formatted identity if there is none.
  std::string text() const;
};

TraceEvent make_trace_event(const EventLabel& label, std::optional<Instant> at = {});

inline constexpr std::uint32_t kOldestTraceFormat = 2, kTraceFormat = 3;

struct Trace {
  std::uint32_t format = kTraceFormat;
  std::string writer;                 // the program and its version; may be empty
  std::string scenario_path;          // as given on the command line; may be empty
  std::string driver;                 // "timed", "random", "exhaustive", "replay"
  std::optional<std::uint64_t> seed;  // set by randomized drivers
  std::string property;               // name of the violated property, if any
  // Further options needed to reproduce the run, in file order: {"latency-max", "2ms"}. Names are
  // unique and match [a-z][a-z0-9-]*. Values are arbitrary text.
  std::vector<std::pair<std::string, std::string>> settings;
  std::string defaults;  // of the scenario's keys, as they were in force; empty: the present ones
  std::vector<TraceEvent> events;
  // For a lasso, the 0-based index of the first event of the cycle. Less than events.size().
  std::optional<std::size_t> cycle_start;
  Draws draws;                // of a timed run; a name has no colon
  std::string scenario_text;  // the whole scenario file; parse_trace() decodes it like all text
  bool is_edited = false;     // parse_trace() has found no hash of the scenario
  bool operator==(const Trace&) const = default;

  std::optional<std::string> find_setting(std::string_view name) const;
  std::uint64_t scenario_hash() const;  // xxhash64 of scenario_text
  // Covers exactly the number, the virtual time (if any) and the identity of each event.
  std::uint64_t fingerprint() const;
};

// The first place at which a replay leaves a trace.
struct TraceDifference {
  std::size_t event = 0;  // 0-based; the number of events if the replay goes on after the last
  std::vector<TraceEvent> instead = {};  // what the replay does or could do there; empty: it ends
};
std::optional<TraceDifference> find_difference(const std::vector<TraceEvent>& recorded,
                                               const std::vector<TraceEvent>& replayed);

inline constexpr std::uint64_t kMaxTraceBytes = std::uint64_t{64} << 20;

// Checks the constraints documented above. Returns the first error, or an empty string.
std::string find_trace_error(const Trace& trace);

// Returns the contents of the trace file.
// REQUIRES: find_trace_error(trace) is empty.
// ERRORS: throws std::invalid_argument otherwise.
std::string format_trace(const Trace& trace);

// Whether a file that starts with these bytes is meant to be a trace.
bool starts_like_trace(std::string_view bytes);
// Parses a trace of any format from kOldestTraceFormat on. `file` is used only in error messages.
// ERRORS: throws InputError with the source location and the expected input.
Trace parse_trace(std::string_view bytes, const std::string& file);

}  // namespace slotlab::sim
