// A run on paper: the list of its sentences, with the scenario they belong to, in one text file
// that people read and replay reads back. States are recomputed, never stored. docs/trace-format.md
// explains the file character by character. What print_trace() writes, parse_trace() reads to an
// equal Trace; a file that was damaged or edited is refused with the place and what was expected.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/time/instant.h"

namespace slotlab::sim {

struct TraceEvent {
  std::optional<Instant> at;  // virtual time: of all events of a trace, or of none
  std::string sentence;  // not empty; any bytes, those that are not text are escaped in the file
  bool operator==(const TraceEvent&) const = default;
};

struct Trace {
  std::string scenario_path;          // as it was given to the program; may be empty
  std::string driver;                 // "timed", "random", "pct", "exhaustive", "replay"
  std::optional<std::uint64_t> seed;  // of the drivers that have one
  std::string property;               // the name of the property violated; empty: none
  // Whatever else it takes to have this run again, in this order: {"latency-max", "2ms"}. A name is
  // lower-case letters, digits and hyphens, starts with a letter and occurs once; a value may be
  // any text.
  std::vector<std::pair<std::string, std::string>> settings;
  std::vector<TraceEvent> events;
  // A lasso: the events from this one on (0-based) repeat for ever. Less than events.size().
  std::optional<std::size_t> cycle_start;
  std::string scenario_text;  // the whole scenario file; UTF-8
  bool operator==(const Trace&) const = default;

  std::uint64_t scenario_hash() const;  // xxhash64 of scenario_text
  std::uint64_t fingerprint() const;    // of the events, see RunFingerprint
};

inline constexpr std::uint64_t kTraceBytesMax = std::uint64_t{64} << 20;

// How the trace breaks the comments above: "time goes back". Empty if it does not.
std::string fault_in(const Trace& trace);

// The text of the file. REQUIRES: there is no fault in it.
// ERRORS: throws std::invalid_argument if there is: a mistake of the caller.
std::string print_trace(const Trace& trace);

// `file` is only named in errors. ERRORS: throws InputError with the place and what was expected.
Trace parse_trace(std::string_view text, const std::string& file);
// ERRORS: as well if the file cannot be read.
Trace read_trace(const std::string& path);
// Writes the whole file or leaves what was there.
// ERRORS: throws InputError if it cannot: the disk, a scenario that is not UTF-8, or more than
// kTraceBytesMax.
void write_trace(const Trace& trace, const std::string& path);

}  // namespace slotlab::sim
