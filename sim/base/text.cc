#include "sim/base/text.h"
#include "sim/base/assert.h"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <cstdint>

namespace slotlab {
namespace {

std::string join_with_conjunction(std::vector<std::string> parts, const std::string& conjunction) {
  SIM_ASSERT(!parts.empty());
  const std::string last = std::move(parts.back());
  parts.pop_back();
  return parts.empty() ? last : join(parts, ", ") + " " + conjunction + " " + last;
}

}  // namespace

std::string to_lower(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

std::string to_upper(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return out;
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (true) {
    const std::size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

std::string join(const std::vector<std::string>& parts, std::string_view separator) {
  std::string out;
  for (const std::string& part : parts) (out += &part == parts.data() ? "" : separator) += part;
  return out;
}

std::string join_with_spaces(const std::vector<std::string>& tokens) { return join(tokens, " "); }

std::vector<std::string_view> split_whitespace(std::string_view text) {
  constexpr std::string_view kWhitespace = " \t\r\n";
  std::vector<std::string_view> tokens;
  for (std::size_t at = text.find_first_not_of(kWhitespace); at != std::string_view::npos;) {
    const std::size_t end = std::min(text.find_first_of(kWhitespace, at), text.size());
    tokens.push_back(text.substr(at, end - at));
    at = text.find_first_not_of(kWhitespace, end);
  }
  return tokens;
}

void replace_all(std::string& text, std::string_view from, std::string_view to) {
  SIM_ASSERT(!from.empty());
  for (std::size_t pos = text.find(from); pos != std::string::npos; pos = text.find(from, pos)) {
    text.replace(pos, from.size(), to);
    pos += to.size();
  }
}

bool is_name_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '-';
}

bool is_control(char c) {
  const auto byte = static_cast<std::uint8_t>(c);
  return byte < 0x20 || byte == 0x7f;
}

std::optional<char32_t> take_character(std::string_view& text) {
  namespace utf = boost::locale::utf;
  auto next = text.begin();
  const utf::code_point character = utf::utf_traits<char>::decode(next, text.end());
  if (character == utf::illegal || character == utf::incomplete) return std::nullopt;
  text = {next, text.end()};
  return character;
}

std::size_t first_invalid_utf8(std::string_view text) {
  std::string_view rest = text;
  while (take_character(rest)) continue;
  return text.size() - rest.size();
}

std::string join_with_and(std::vector<std::string> parts) {
  return join_with_conjunction(std::move(parts), "and");
}

std::string join_with_or(std::vector<std::string> parts) {
  return join_with_conjunction(std::move(parts), "or");
}

}  // namespace slotlab
