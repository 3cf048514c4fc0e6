#include "sim/trace/trace.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <set>
#include <stdexcept>

#include "sim/base/atomic_file.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "sim/trace/escape.h"
#include "sim/trace/event_text.h"
#include "sim/trace/fingerprint.h"
#include "sim/trace/trace_keywords.h"

namespace slotlab::sim {
namespace {

constexpr std::size_t kIdentityColumns = 40;  // Shorter identities are padded to align the labels.

std::string format_trace_header(const Trace& trace) {
  std::string text = fmt::format("{}\n", kTraceFirstLine);
  const auto line = [&](std::string_view key, std::string_view value) {
    if (!value.empty()) text += fmt::format("{}: {}\n", key, escape_line(value));
  };
  line(kScenarioKey, trace.scenario_path);
  line(kScenarioHashKey, to_hex(trace.scenario_hash()));
  line(kDriverKey, trace.driver);
  if (trace.seed) line(kSeedKey, std::to_string(*trace.seed));
  line(kPropertyKey, trace.property);
  if (!trace.events.empty() && trace.events[0].at) line(kClockKey, kVirtualClock);
  for (const auto& [name, value] : trace.settings) {
    text += fmt::format("{}{}: {}\n", kSettingPrefix, name, escape_line(value));
  }
  line(kFingerprintKey, to_hex(trace.fingerprint()));
  return text;
}

using File = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

[[noreturn]] void fail(const std::string& path, const std::string& message) {
  throw InputError(path, {}, message);
}

}  // namespace

std::string TraceEvent::text() const { return label.empty() ? format_event_id(id) : label; }

TraceEvent make_trace_event(const EventLabel& label, std::optional<Instant> at) {
  return {.at = at, .id = label.id, .label = label.text()};
}

std::uint64_t Trace::scenario_hash() const { return xxhash64(scenario_text); }

std::uint64_t Trace::fingerprint() const {
  std::uint64_t hash = 0;
  for (std::size_t i = 0; i < events.size(); ++i) {
    const std::string time = events[i].at ? std::to_string(events[i].at->us) : "-";
    hash = xxhash64(fmt::format("{} {} {}", i + 1, time, format_event_id(events[i].id)), hash);
  }
  return hash;
}

std::string find_trace_error(const Trace& trace) {
  std::set<std::string> names;
  for (const auto& [name, value] : trace.settings) {
    if (!is_setting_name(name)) {
      return "a setting name must consist of lower-case letters, digits and hyphens";
    }
    if (!names.insert(name).second) return "duplicate setting";
  }
  for (std::size_t i = 0; i < trace.events.size(); ++i) {
    const TraceEvent& event = trace.events[i];
    if (event.at.has_value() != trace.events[0].at.has_value()) {
      return "timestamps must be set on all events or on none";
    }
    if (i > 0 && event.at < trace.events[i - 1].at) return "timestamps must not decrease";
  }
  if (trace.cycle_start && *trace.cycle_start >= trace.events.size()) {
    return "a cycle must have at least one event";
  }
  return "";
}

std::string format_trace(const Trace& trace) {
  const std::string error = find_trace_error(trace);
  if (!error.empty()) throw std::invalid_argument("trace: " + error);
  std::string text = format_trace_header(trace) + "\n";
  const std::size_t number_width =
      std::max<std::size_t>(3, std::to_string(trace.events.size()).size());
  // Timestamps never decrease, so the last one is the widest.
  const bool timed = !trace.events.empty() && trace.events[0].at;
  const std::size_t time_width = timed ? to_text(*trace.events.back().at).size() : 0;
  for (std::size_t i = 0; i < trace.events.size(); ++i) {
    const TraceEvent& event = trace.events[i];
    if (trace.cycle_start == i) text += fmt::format("{}\n", kCycleLine);
    text += fmt::format("{:>{}}  ", i + 1, number_width);
    if (timed) text += fmt::format("{:>{}}  ", to_text(*event.at), time_width);
    const std::string id = format_event_id(event.id);
    text += event.label.empty() ? id
                                : fmt::format("{:<{}}{}{}", id, kIdentityColumns, kLabelSeparator,
                                              escape_line(event.label));
    text += '\n';
  }
  return text + fmt::format("{}\n", kScenarioLine) + trace.scenario_text;
}

Trace read_trace(const std::string& path) {
  const File file(std::fopen(path.c_str(), "rb"), &std::fclose);
  if (!file) fail(path, fmt::format("cannot open: {}", std::strerror(errno)));
  std::string text;
  std::string block(std::size_t{1} << 16, '\0');
  // Read past the limit so that parse_trace() detects an oversized file.
  while (text.size() <= kMaxTraceBytes) {
    const std::size_t read = std::fread(block.data(), 1, block.size(), file.get());
    text.append(block, 0, read);
    if (read < block.size()) break;
  }
  if (std::ferror(file.get()) != 0) {
    fail(path, fmt::format("cannot read: {}", std::strerror(errno)));
  }
  return parse_trace(text, path);
}

void write_trace(const Trace& trace, const std::string& path) {
  if (first_invalid_utf8(trace.scenario_text) != trace.scenario_text.size()) {
    fail(path, "cannot write the trace: the scenario is not valid UTF-8");
  }
  const std::string text = format_trace(trace);
  if (text.size() > kMaxTraceBytes) {
    fail(path, fmt::format("the trace has {} bytes; the limit is {}", text.size(), kMaxTraceBytes));
  }
  // A session has the data of real clients.
  const auto access = trace.driver == kSessionDriver ? FileAccess::owner : FileAccess::everyone;
  if (const auto reason = write_file_atomically(path, kTraceFile, text, access))
    fail(path, "cannot be written: " + *reason);
}

}  // namespace slotlab::sim
