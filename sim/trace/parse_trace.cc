// Strict parser for trace files. Any deviation from docs/reference/formats.md is an error with
// a source location, because a misread trace would replay a different run.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "sim/base/input_text.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"
#include "sim/trace/escape.h"
#include "sim/trace/event_text.h"
#include "sim/trace/fingerprint.h"
#include "sim/trace/trace.h"
#include "sim/trace/trace_keywords.h"

namespace slotlab::sim {
namespace {

class Parser {
 public:
  // `text` is what decode_text() has made of `bytes`.
  Parser(std::string_view bytes, std::string_view text, const std::string& file)
      : bytes_(bytes), rest_(text), file_(file) {}

  Trace parse() {
    read_first_line();
    read_headers();
    read_events();
    if (current_ == kDrawsLine) read_draws();
    trace_.scenario_text = std::string(rest_);
    trace_.is_edited = !scenario_checksum_;
    verify();
    return std::move(trace_);
  }

 private:
  struct Checksum {  // a hash from the header, with its source location
    std::uint64_t value = 0;
    Position at;
  };

  [[noreturn]] void fail(std::uint32_t column, const std::string& message) const {
    throw InputError(file_, {.line = line_, .column = column}, message);
  }
  // Returns the 1-based column of `part`, which must be a view into the current line.
  std::uint32_t find_column(std::string_view part) const {
    return position_at_offset(current_, static_cast<std::size_t>(part.data() - current_.data()))
        .column;
  }

  // Advances to the next line. Returns false at the end of the file.
  bool next_line() {
    ++line_;
    if (rest_.empty()) return false;
    const std::size_t end = rest_.find('\n');
    current_ = rest_.substr(0, end);
    rest_ = end == std::string_view::npos ? std::string_view() : rest_.substr(end + 1);
    return true;
  }

  void read_first_line() {
    while (next_line() && current_.empty()) continue;
    const std::string_view first = skip_spaces(current_);
    if (!first.starts_with(kTraceMagic))
      fail(1, fmt::format("expected `{}{}`; this is not a trace", kTraceMagic, kTraceFormat));
    const std::string_view version = first.substr(kTraceMagic.size());
    trace_.format = read_number<std::uint32_t>(version).value_or(0);
    if (trace_.format >= kOldestTraceFormat && trace_.format <= kTraceFormat) return;
    fail(find_column(version),
         fmt::format("unsupported version {}; expected {} to {}{}", quote_input(version),
                     kOldestTraceFormat, kTraceFormat,
                     trace_.format > kTraceFormat ? ". Open it with a newer Slotlab" : ""));
  }

  void read_headers() {
    while (true) {
      if (!next_line()) fail(1, "unexpected end of file; expected a header or an empty line");
      if (current_.empty()) return;
      const std::size_t colon = current_.find(':');
      if (colon == std::string_view::npos) fail(1, "expected a header, `key: value`");
      const std::string_view key = current_.substr(0, colon);
      std::string_view value = current_.substr(colon + 1);
      if (!value.empty()) {
        if (value[0] != ' ') fail(find_column(value), "expected a space after the colon");
        value.remove_prefix(1);
      }
      if (!seen_.insert(std::string(key)).second) {
        fail(1, fmt::format("duplicate header `{}`", key));
      }
      read_header(key, value);
    }
  }

  void read_header(std::string_view key, std::string_view value) {
    if (key == kWriterKey) {
      trace_.writer = unescape(value);
    } else if (key == kDefaultsKey) {
      trace_.defaults = unescape(value);
    } else if (key == kScenarioKey) {
      trace_.scenario_path = unescape(value);
    } else if (key == kScenarioHashKey) {
      scenario_checksum_ = read_checksum(value);
    } else if (key == kDriverKey) {
      trace_.driver = unescape(value);
    } else if (key == kSeedKey) {
      trace_.seed = read_number<std::uint64_t>(value);
      if (!trace_.seed) fail(find_column(value), "expected an integer from 0 to 2^64-1");
    } else if (key == kPropertyKey) {
      trace_.property = unescape(value);
    } else if (key == kClockKey) {
      if (value != kVirtualClock) fail(find_column(value), "expected `virtual`");
      timed_ = true;
    } else if (key == kFingerprintKey) {
      run_checksum_ = read_checksum(value);
    } else if (key.starts_with(kSettingPrefix)) {
      const std::string_view name = key.substr(kSettingPrefix.size());
      if (!is_setting_name(name)) {
        fail(find_column(name), fmt::format("invalid setting name `{}`; expected lower-case "
                                            "letters, digits and hyphens",
                                            name));
      }
      trace_.settings.emplace_back(std::string(name), unescape(value));
    } else {
      fail(1, fmt::format(
                  "unknown key `{}`; expected written-by, scenario, scenario-hash, driver, seed, "
                  "property, clock, setting NAME, defaults or fingerprint",
                  key));
    }
  }

  Checksum read_checksum(std::string_view value) const {
    const auto parsed = parse_hex(value);
    if (!parsed) fail(find_column(value), "expected sixteen lower-case hexadecimal digits");
    return {*parsed, {.line = line_, .column = find_column(value)}};
  }

  std::string unescape(std::string_view part) const {
    auto text = unescape_line(part);
    if (const std::size_t* offset = std::get_if<std::size_t>(&text)) {
      fail(find_column(part.substr(*offset)),
           "expected `\\\\` or `\\x` and two hexadecimal digits");
    }
    return std::get<std::string>(std::move(text));
  }

  void read_events() {
    while (true) {
      if (!next_line()) {
        fail(1, fmt::format("unexpected end of file; expected event {} or `{}`",
                            trace_.events.size() + 1, kScenarioLine));
      }
      if (current_ == kScenarioLine || current_ == kDrawsLine) break;
      if (current_.empty()) continue;
      if (current_ == kCycleLine) {
        if (trace_.cycle_start) fail(1, "duplicate cycle marker; expected at most one");
        trace_.cycle_start = trace_.events.size();
      } else {
        read_event();
      }
    }
    if (trace_.cycle_start == trace_.events.size()) {
      fail(1, "expected at least one event after the cycle marker");
    }
  }

  void read_draws() {
    while (next_line()) {
      if (current_ == kScenarioLine) return;
      const std::size_t colon = current_.find(':');
      if (colon == std::string_view::npos) fail(1, "expected `NAME: NUMBER...`");
      DrawList& list = trace_.draws[std::string(current_.substr(0, colon))];
      for (const std::string_view word : split_whitespace(current_.substr(colon + 1))) {
        const auto value = read_number<std::uint64_t>(word);
        if (!value) fail(find_column(word), "expected an integer from 0 to 2^64-1");
        list.append(*value);
      }
    }
    fail(1, fmt::format("unexpected end of file; expected `{}`", kScenarioLine));
  }

  void read_event() {
    std::string_view part = skip_spaces(current_);
    const std::string_view digits = part.substr(0, part.find_first_not_of("0123456789"));
    const std::size_t expected = trace_.events.size() + 1;
    if (read_number<std::uint64_t>(digits) != expected) {
      fail(find_column(part), fmt::format("expected event number {}, a cycle marker or `{}`",
                                          expected, kScenarioLine));
    }
    part = skip_separator(part.substr(digits.size()), "the number");
    TraceEvent event;
    if (timed_) {
      part = skip_spaces(part);
      const std::string_view time = part.substr(0, part.find(' '));
      event.at = parse_instant(time);
      if (!event.at) {
        fail(find_column(part), "expected a time such as `+1.204ms`, since the clock is virtual");
      }
      if (!trace_.events.empty() && event.at < trace_.events.back().at) {
        fail(find_column(part), fmt::format("expected {} or later; timestamps must not decrease",
                                            to_text(*trace_.events.back().at)));
      }
      part = skip_separator(part.substr(time.size()), "the time");
    }
    const std::size_t separator = part.find(kLabelSeparator);
    const std::string_view padded = part.substr(0, separator);
    auto id = parse_event_id(padded.substr(0, padded.find_last_not_of(' ') + 1));
    if (!id) fail(find_column(part), "expected an event such as `crash A` or `step A -> B: ARGS`");
    event.id = std::move(*id);
    event.position = {.line = line_, .column = find_column(part)};
    if (separator != std::string_view::npos) {
      event.label = unescape(part.substr(separator + kLabelSeparator.size()));
    }
    trace_.events.push_back(std::move(event));
  }

  std::string_view skip_spaces(std::string_view part) const {
    return part.substr(std::min(part.find_first_not_of(' '), part.size()));
  }

  std::string_view skip_separator(std::string_view part, const char* field) const {
    if (!part.starts_with("  ")) {
      fail(find_column(part), fmt::format("expected two spaces after {}", field));
    }
    return part.substr(2);
  }

  // The writer may have hashed a scenario with other white space at the ends of its lines.
  bool is_scenario_hash(std::uint64_t hash) const {
    if (hash == xxhash64(trace_.scenario_text)) return true;
    const std::size_t line_end =
        bytes_.find('\n', bytes_.find(fmt::format("\n{}", kScenarioLine)) + 1);
    const std::string_view tail = bytes_.substr(line_end + 1);
    if (hash == xxhash64(tail)) return true;
    std::string lines(tail.substr(0, tail.find_last_not_of("\r\n") + 1));
    std::erase(lines, '\r');
    constexpr int kMaxFinalLineEnds = 4;
    for (const std::string_view end : {"\n", "\r\n"}) {
      std::string text = fmt::to_string(fmt::join(split(lines, '\n'), end));
      for (int count = 0; count <= kMaxFinalLineEnds; ++count, text += end) {
        if (hash == xxhash64(text)) return true;
      }
    }
    return hash == xxhash64(trace_.scenario_text.substr(0, trace_.scenario_text.size() - 1));
  }

  void verify() const {
    if (scenario_checksum_ && !is_scenario_hash(scenario_checksum_->value)) {
      throw InputError(file_, scenario_checksum_->at,
                       fmt::format("the scenario below was changed: expected {} here; remove "
                                   "this line to accept the edited scenario",
                                   to_hex(trace_.scenario_hash())));
    }
    if (run_checksum_ && run_checksum_->value != trace_.fingerprint()) {
      throw InputError(file_, run_checksum_->at,
                       fmt::format("the events below were changed: expected {} here; remove "
                                   "this line to accept the edited events",
                                   to_hex(trace_.fingerprint())));
    }
  }

  std::string_view bytes_;
  std::string_view rest_;
  std::string_view current_;
  std::string file_;
  std::uint32_t line_ = 0;
  std::set<std::string> seen_;
  bool timed_ = false;
  std::optional<Checksum> scenario_checksum_;
  std::optional<Checksum> run_checksum_;
  Trace trace_;
};

}  // namespace

bool starts_like_trace(std::string_view bytes) {
  const std::size_t start = bytes.find_first_not_of(" \t\r\n\xef\xbb\xbf");  // or a byte order mark
  return start != std::string_view::npos && bytes.substr(start).starts_with(kTraceMagic);
}

Trace parse_trace(std::string_view bytes, const std::string& file) {
  if (bytes.size() > kMaxTraceBytes) {
    throw InputError(
        file, {},
        fmt::format("the file is larger than {} MiB; expected a trace", kMaxTraceBytes >> 20));
  }
  return parse_text(bytes, file,
                    [&](const std::string& text) { return Parser(bytes, text, file).parse(); });
}

}  // namespace slotlab::sim
