#include "sim/base/printable.h"

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab {

bool is_printable(char32_t code) {
  const auto is_within = [&](char32_t first, char32_t last) {
    return first <= code && code <= last;
  };
  return !is_within(0x00, 0x1f) && !is_within(0x7f, 0x9f) && !is_within(0x2028, 0x202e) &&
         !is_within(0x2066, 0x2069) && !is_within(0xfffe, 0xffff);
}

std::string printable(std::string_view text) {
  const bool is_utf8 = first_invalid_utf8(text) == text.size();
  std::string out;
  while (!text.empty()) {
    std::string_view rest = is_utf8 ? text : text.substr(0, 1);
    const std::size_t size = rest.size();
    const std::optional<char32_t> code = take_character(rest);
    const std::string_view bytes = text.substr(0, code ? size - rest.size() : 1);
    for (const char byte : bytes) {
      if (code && is_printable(*code)) {
        out += byte;
      } else {
        out += fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
      }
    }
    text.remove_prefix(bytes.size());
  }
  return out;
}

std::string printable_lines(std::string_view text) {
  std::string out;
  for (std::size_t end; (end = text.find('\n')) != text.npos; text.remove_prefix(end + 1)) {
    out += printable(text.substr(0, end)) + '\n';
  }
  return out + printable(text);
}

}  // namespace slotlab
