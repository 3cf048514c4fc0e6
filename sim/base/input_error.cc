#include "sim/base/input_error.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/base/text.h"

namespace slotlab {
namespace {

std::string where(const std::string& file, Position at) {
  return at.line == 0 ? file : fmt::format("{}:{}:{}", file, at.line, at.column);
}

// Ignores case, spaces, hyphens and underscores, so that 'may_abort' matches 'may-abort'.
std::string plain(std::string_view text) {
  std::string out;
  for (char c : text) {
    if (c == ' ' || c == '-' || c == '_') continue;
    out.push_back(c);
  }
  return lower(out);
}

// Edit distance counting insertions, deletions, substitutions and adjacent transpositions.
std::size_t edit_distance(const std::string& a, const std::string& b) {
  std::vector<std::size_t> before, last(b.size() + 1), now(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) last[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    now[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t replace = last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      now[j] = std::min({last[j] + 1, now[j - 1] + 1, replace});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        now[j] = std::min(now[j], before[j - 2] + 1);
      }
    }
    before = last;
    last = now;
  }
  return last[b.size()];
}

}  // namespace

Position place_in(std::string_view text, std::size_t offset) {
  Position place{.line = 1, .column = 1};
  for (const char letter : text.substr(0, offset)) {
    if (letter == '\n') {
      place = {.line = place.line + 1, .column = 1};
    } else if (!continues_utf8(letter)) {
      ++place.column;
    }
  }
  return place;
}

InputError::InputError(const std::string& file, Position at, std::string message)
    : std::runtime_error(where(file, at) + ": " + message), at_(at), message_(std::move(message)) {}

void require_utf8(std::string_view text, const std::string& file) {
  const std::size_t readable = first_invalid_utf8(text);
  if (readable == text.size()) return;
  throw InputError(file, place_in(text, readable),
                   fmt::format("byte 0x{:02x} is not UTF-8; expected UTF-8 text",
                               static_cast<unsigned char>(text[readable])));
}

void require_text(std::string_view text, const std::string& file) {
  const std::size_t readable = first_invalid_utf8(text);
  for (std::size_t at = 0; at < readable; ++at) {
    const char letter = text[at];
    if (!is_control(letter) || letter == '\t' || letter == '\n' || letter == '\r') continue;
    throw InputError(file, place_in(text, at),
                     fmt::format("control character 0x{:02x}; expected plain text",
                                 static_cast<unsigned char>(letter)));
  }
  require_utf8(text, file);
}

std::string one_of(const std::vector<std::string>& words) {
  std::string out;
  for (std::size_t i = 0; i < words.size(); ++i) {
    if (i > 0) out += i + 1 == words.size() ? " or " : ", ";
    out += '\'' + words[i] + '\'';
  }
  return out;
}

std::string did_you_mean(std::string_view typed, const std::vector<std::string>& words) {
  const std::string wanted = plain(typed);
  if (wanted.size() > 40) return "";
  std::size_t best = 1 + wanted.size() / 3;  // maximum distance for a suggestion
  std::string found;
  for (const std::string& word : words) {
    // A prefix of a candidate counts as one edit away from it.
    const std::size_t distance =
        !wanted.empty() && plain(word).starts_with(wanted) ? 1 : edit_distance(wanted, plain(word));
    const bool different = distance < std::max(wanted.size(), word.size());
    if (different && (distance < best || (distance == best && found.empty()))) {
      best = distance;
      found = word;
    }
  }
  return found.empty() ? "" : fmt::format("; did you mean '{}'?", found);
}

std::string in_quotes(std::string_view text) {
  constexpr std::size_t kShown = 40;  // bytes
  std::string out = "'";
  std::size_t end = std::min(text.size(), kShown);
  while (end < text.size() && continues_utf8(text[end])) --end;
  for (char c : text.substr(0, end)) {
    out.push_back(is_control(c) ? '.' : c);
  }
  if (end < text.size()) out += "...";
  return out + "'";
}

}  // namespace slotlab
