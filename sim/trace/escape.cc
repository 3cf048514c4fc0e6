#include "sim/trace/escape.h"

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab::sim {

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
    } else {
      const std::string_view escape = line.substr(i, 4);
      const auto byte =
          escape.size() == 4 ? read_digits<unsigned>(escape.substr(2), 16) : std::nullopt;
      if (!byte || escape != fmt::format("\\x{:02x}", *byte)) return i;
      text += static_cast<char>(*byte);
      i += 3;
    }
  }
  return text;
}

}  // namespace slotlab::sim
