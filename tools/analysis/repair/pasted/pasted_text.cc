#include "tools/analysis/repair/pasted/pasted_text.h"

#include <fmt/format.h>

#include <boost/crc.hpp>
#include <cctype>
#include <utility>

#include "sim/base/text.h"

namespace slotlab::repair {
namespace {

constexpr std::size_t kMaxErrorsPerFile = 5;

// Like replace_all(), in linear time.
void decode_sequence(std::string& text, std::string_view from, std::string_view to) {
  std::string out;
  std::size_t done = 0;
  for (auto at = text.find(from); at != text.npos; at = text.find(from, done)) {
    out.append(text, done, at - done).append(to);
    done = at + from.size();
  }
  if (done > 0) text = out.append(text, done);
}

std::string remove_colours(std::string_view line) {
  std::string out;
  for (auto at = line.find("\x1b["); at != line.npos; at = line.find("\x1b[")) {
    const auto end = line.find_first_not_of("0123456789;", at + 2);
    if (end == line.npos || (line[end] != 'm' && line[end] != 'K')) break;
    out += line.substr(0, at);
    line.remove_prefix(end + 1);
  }
  return out.append(line);
}

// Whether escape sequences in the line belong to a log format rather than to a key name.
bool has_embedded_reply(std::string_view line) {
  for (const char* word :
       {"connected", "cluster_", "slots", "_version:", "(integer)", "\":\"", "\": \""}) {
    if (has_substring(line, word)) return true;
  }
  return false;
}

std::string decode_line(std::string_view line) {
  constexpr std::pair<std::string_view, std::string_view> kEscapes[] = {
      {"\\\\", "\\"},   {"\\r", ""},      {"\\n", "\n"},       {"\\t", " "}, {"\\\"", "\""},
      {"\\u003c", "<"}, {"\\u003e", ">"}, {"\\u001b", "\x1b"}, {"#015", ""}, {"#012", "\n"},
      {"<br>", "\n"},   {"**", ""},       {"\\[", "["},        {"\\]", "]"}};
  constexpr std::pair<std::string_view, std::string_view> kCharacters[] = {
      {"&gt;", ">"},  {"&lt;", "<"},     {"&quot;", "\""}, {"\u00a0", " "},
      {"\ufeff", ""}, {"\u2026", "..."}, {"\r", "\n"}};
  while (line.ends_with('\r')) line.remove_suffix(1);
  std::string text(line);
  // A container runtime wraps JSON records in JSON again.
  for (int level = 0; level < 2 && has_embedded_reply(line); ++level) {
    for (const auto& [from, to] : kEscapes) decode_sequence(text, from, to);
  }
  for (const auto& [from, to] : kCharacters) decode_sequence(text, from, to);
  if (text.starts_with('|') && has_substring(text, "connected"))
    decode_sequence(text, "|", " ");  // a row of a table
  return remove_colours(text);
}

}  // namespace

std::vector<PastedLine> split_pasted_lines(std::string_view text) {
  std::vector<PastedLine> lines;
  std::size_t number = 0;
  for (std::string_view line : split(text, '\n')) {
    ++number;
    while (line.starts_with("> ")) line.remove_prefix(2);
    const std::string decoded = decode_line(line);
    for (const std::string_view part : split(decoded, '\n')) {
      lines.push_back({number, std::string(part)});
    }
    // The end of a JSON record.
    if (consists_of(lines.back().text, "\"'}], ")) lines.back().recognized = true;
  }
  return lines;
}

std::string quote_pasted(std::string_view text) {
  constexpr std::size_t kMaxBytes = 120;
  const std::string lower = to_lower(text);
  for (const char* word : {" -a ", "auth ", "auth2 ", "auth=", "auth:", "pass", "://"}) {
    if (has_substring(lower, word)) return "text that may contain a password";
  }
  std::string out;
  for (const char byte : text.substr(0, kMaxBytes)) {
    const auto code = static_cast<unsigned char>(byte);
    const bool plain =
        (code < 0x80 && std::isalnum(code) != 0) || has_substring(" .,:_@/=+?[]#", {&byte, 1}) ||
        (byte == '-' && !out.empty()) || ((byte == '<' || byte == '>') && out.ends_with('-'));
    out += plain ? std::string(1, byte) : fmt::format("\\x{:02x}", code);
  }
  return "'" + out + (text.size() > kMaxBytes ? "...'" : "'");
}

bool is_ellipsis(std::string_view line) {
  return consists_of(line, ".[]()<> ") && has_substring(line, "..");
}

std::vector<std::string_view> split_at_any(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  for (auto at = text.find_first_not_of(separators); at != text.npos;) {
    const auto end = text.find_first_of(separators, at);
    parts.push_back(text.substr(at, end - at));
    at = text.find_first_not_of(separators, end);
  }
  return parts;
}

PastedView& PastedText::start_view(View::Format format, PastedLine& line) {
  line.starts_view = views.size();
  return views.emplace_back(PastedView{{.format = format, .source = file}});
}

void PastedText::add_error(const PastedLine& line, const std::string& message) {
  if (errors.size() == kMaxErrorsPerFile) return;
  errors.emplace_back(file, Position{static_cast<std::uint32_t>(line.number), 1}, message);
}

std::string PastedText::read_id(std::string_view text) {
  if (is_full_id(text)) return std::string(text);
  if (!std::exchange(has_invalid_id, true))
    evidence.unknown.push_back(fmt::format("{}: {} is not a node id", file, quote_pasted(text)));
  evidence.redacted = true;
  boost::crc_32_type hash;
  hash.process_bytes(text.data(), text.size());
  const std::string_view start = text.substr(0, text.find_first_not_of(kHexDigits)).substr(0, 8);
  return fmt::format("{:0<40}", fmt::format("{}{:08x}", start, hash.checksum()));
}

void PastedText::read_address(std::string_view text, const PastedLine& line,
                              protocol::NodeLine& out) {
  if (const auto address = parse_address(text)) {
    out.ip = address->host;
    out.port = address->port;
  } else if (!text.starts_with(':')) {
    reject_address(text, line);
  }
}

void PastedText::reject_address(std::string_view text, const PastedLine& line) {
  evidence.redacted = true;
  add_error(line, "expected an IP address or a host name, and a port, found " + quote_pasted(text) +
                      "; the address is ignored");
}

}  // namespace slotlab::repair
