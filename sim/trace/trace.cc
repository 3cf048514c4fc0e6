#include "sim/trace/trace.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <span>
#include <stdexcept>

#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "sim/trace/escape.h"
#include "sim/trace/event_text.h"
#include "sim/trace/fingerprint.h"
#include "sim/trace/trace_keywords.h"

namespace slotlab::sim {
namespace {

constexpr std::size_t kIdentityColumns = 40;  // Shorter identities are padded to align the labels.

// A reader drops white space at the end of a line.
std::string escape_line_end(std::string_view text) {
  std::string line = escape_line(text);
  if (line.ends_with(' ')) line.replace(line.size() - 1, 1, "\\x20");
  return line;
}

std::string format_trace_header(const Trace& trace) {
  std::string text = fmt::format("{}{}\n", kTraceMagic, trace.format);
  const auto line = [&](std::string_view key, std::string_view value) {
    if (!value.empty()) text += fmt::format("{}: {}\n", key, escape_line_end(value));
  };
  line(kWriterKey, trace.writer);
  line(kScenarioKey, trace.scenario_path);
  line(kScenarioHashKey, to_hex(trace.scenario_hash()));
  line(kDriverKey, trace.driver);
  if (trace.seed) line(kSeedKey, std::to_string(*trace.seed));
  line(kPropertyKey, trace.property);
  if (!trace.events.empty() && trace.events[0].at) line(kClockKey, kVirtualClock);
  for (const auto& [name, value] : trace.settings) {
    text += fmt::format("{}{}: {}\n", kSettingPrefix, name, escape_line_end(value));
  }
  line(kDefaultsKey, trace.defaults);
  line(kFingerprintKey, to_hex(trace.fingerprint()));
  return text;
}

// A long list continues in further lines with the same name.
std::string format_draws(const Draws& draws) {
  constexpr std::size_t kValuesPerLine = 16;
  std::string text;
  for (const auto& [name, list] : draws) {
    for (std::span rest = list.values(); !rest.empty();) {
      const std::span line = rest.first(std::min(rest.size(), kValuesPerLine));
      text += fmt::format("{}: {}\n", name, fmt::join(line, " "));
      rest = rest.subspan(line.size());
    }
  }
  return text.empty() ? "" : fmt::format("{}\n{}", kDrawsLine, text);
}

}  // namespace

std::string TraceEvent::text() const { return label.empty() ? format_event_id(id) : label; }

TraceEvent make_trace_event(const EventLabel& label, std::optional<Instant> at) {
  return {.at = at, .id = label.id, .label = label.text()};
}

std::optional<std::string> Trace::find_setting(std::string_view name) const {
  const auto* found = find_first_if(settings, [&](const auto& each) { return each.first == name; });
  return found ? std::optional(found->second) : std::nullopt;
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

std::optional<TraceDifference> find_difference(const std::vector<TraceEvent>& recorded,
                                               const std::vector<TraceEvent>& replayed) {
  const auto [saved, other] = std::ranges::mismatch(recorded, replayed);
  const auto event = static_cast<std::size_t>(saved - recorded.begin());
  if (other != replayed.end()) return TraceDifference{event, {*other}};
  return saved == recorded.end() ? std::nullopt : std::optional(TraceDifference{event});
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
                                              escape_line_end(event.label));
    text += '\n';
  }
  return text + format_draws(trace.draws) + fmt::format("{}\n", kScenarioLine) +
         trace.scenario_text;
}

}  // namespace slotlab::sim
