#include "sim/base/input_error.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

std::string format_error_location(const std::string& file, Position at) {
  return at.line == 0 ? file : fmt::format("{}:{}:{}", file, at.line, at.column);
}

// Ignores case, spaces, hyphens and underscores, so that 'may_abort' matches 'may-abort'.
std::string normalize_spelling(std::string_view text) {
  std::string out = to_lower(text);
  std::erase_if(out, [](char c) { return c == ' ' || c == '-' || c == '_'; });
  return out;
}

// Edit distance counting insertions, deletions, substitutions and adjacent transpositions.
std::size_t edit_distance(const std::string& a, const std::string& b) {
  std::vector<std::size_t> second_last_row, last_row(b.size() + 1), row(b.size() + 1);
  for (std::size_t j = 0; j <= b.size(); ++j) last_row[j] = j;
  for (std::size_t i = 1; i <= a.size(); ++i) {
    row[0] = i;
    for (std::size_t j = 1; j <= b.size(); ++j) {
      const std::size_t replace = last_row[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      row[j] = std::min({last_row[j] + 1, row[j - 1] + 1, replace});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        row[j] = std::min(row[j], second_last_row[j - 2] + 1);
      }
    }
    second_last_row = last_row;
    last_row = row;
  }
  return last_row[b.size()];
}

}  // namespace

Position position_at_offset(std::string_view text, std::size_t offset) {
  Position position{.line = 1, .column = 1};
  for (const char c : text.substr(0, offset)) {
    if (c == '\n') {
      position = {.line = position.line + 1, .column = 1};
    } else if (!is_utf8_continuation(c)) {
      ++position.column;
    }
  }
  return position;
}

InputError::InputError(const std::string& file, Position at, std::string message)
    : std::runtime_error(format_error_location(file, at) + ": " + message),
      at_(at),
      message_(std::move(message)) {}

std::string format_alternatives(const std::vector<std::string>& candidates) {
  const auto quote = [](const std::string& name) { return '\'' + name + '\''; };
  return candidates.empty() ? "" : join_with_or(map_to_vector(candidates, quote));
}

std::string did_you_mean(std::string_view input, const std::vector<std::string>& candidates) {
  const auto format_hint = [](auto& name) { return fmt::format("; did you mean '{}'?", name); };
  for (const std::string& candidate : candidates) {
    if (equals_ignore_case(input, candidate)) return format_hint(candidate);
  }
  const std::string normalized = normalize_spelling(input);
  if (normalized.size() > 40) return "";
  std::size_t best = 1 + normalized.size() / 3;  // maximum distance for a suggestion
  std::string found;
  for (const std::string& candidate : candidates) {
    const std::string spelling = normalize_spelling(candidate);
    std::size_t distance = edit_distance(normalized, spelling);
    // A prefix of a candidate is at most one edit away from it.
    if (!normalized.empty() && spelling.starts_with(normalized) && distance > 1) distance = 1;
    const bool similar = distance < std::max(normalized.size(), candidate.size());
    if (similar && (distance < best || (distance == best && found.empty()))) {
      best = distance;
      found = candidate;
    }
  }
  return found.empty() ? "" : format_hint(found);
}

std::string format_name_hint(std::string_view input, const std::vector<std::string>& candidates) {
  const std::string hint = did_you_mean(input, candidates);
  return hint.empty() ? fmt::format("; available: {}", fmt::join(candidates, ", ")) : hint;
}

std::string quote_input(std::string_view text) {
  constexpr std::size_t kMaxQuotedBytes = 40;
  std::string out = "'";
  std::size_t end = std::min(text.size(), kMaxQuotedBytes);
  while (end > 0 && end < text.size() && is_utf8_continuation(text[end])) --end;
  for (char c : text.substr(0, end)) {
    out.push_back(is_control(c) ? '.' : c);
  }
  if (end < text.size()) out += "...";
  return out + "'";
}

}  // namespace slotlab
