#include "sim/trace/escape.h"

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab::sim {
namespace {

// Returns the value of a lower-case hexadecimal digit, or -1 for any other character.
int parse_hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  return -1;
}

}  // namespace

std::string escape_line(std::string_view text) {
  std::string line;
  line.reserve(text.size());
  std::size_t valid_until = first_invalid_utf8(text);
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool invalid = i == valid_until;
    if (invalid) valid_until = i + 1 + first_invalid_utf8(text.substr(i + 1));
    if (invalid || is_control(text[i])) {
      line += fmt::format("\\x{:02x}", static_cast<unsigned char>(text[i]));
    } else if (text[i] == '\\') {
      line += "\\\\";
    } else {
      line += text[i];
    }
  }
  return line;
}

std::variant<std::string, std::size_t> unescape_line(std::string_view line) {
  std::string text;
  text.reserve(line.size());
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i] != '\\') {
      text += line[i];
    } else if (line.substr(i).starts_with("\\\\")) {
      text += '\\';
      ++i;
    } else if (line.substr(i).starts_with("\\x") && i + 3 < line.size() &&
               parse_hex_digit(line[i + 2]) >= 0 && parse_hex_digit(line[i + 3]) >= 0) {
      text += static_cast<char>(parse_hex_digit(line[i + 2]) * 16 + parse_hex_digit(line[i + 3]));
      i += 3;
    } else {
      return i;
    }
  }
  return text;
}

}  // namespace slotlab::sim
