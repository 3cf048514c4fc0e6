#include "sim/base/printable.h"

#include <fmt/format.h>

#include "sim/base/text.h"

namespace slotlab {
namespace {

// Length in bytes of the control character at the start of `text`; 0 if there is none.
std::size_t control_length(std::string_view text) {
  const auto within = [&](std::string_view first, std::string_view last) {
    const std::string_view start = text.substr(0, first.size());
    return first <= start && start <= last;
  };
  if (is_control(text.front())) return 1;
  if (within("\xc2\x80", "\xc2\x9f")) return 2;
  return within("\xe2\x80\xa8", "\xe2\x80\xae") || within("\xe2\x81\xa6", "\xe2\x81\xa9") ? 3 : 0;
}

}  // namespace

std::string printable(std::string_view text) {
  const bool utf8 = first_invalid_utf8(text) == text.size();
  std::string out;
  for (std::size_t i = 0, control_end = 0; i < text.size(); ++i) {
    if (i >= control_end) control_end = i + control_length(text.substr(i));
    const auto byte = static_cast<unsigned char>(text[i]);
    if (i < control_end || (byte >= 0x80 && !utf8)) {
      out += fmt::format("\\x{:02x}", byte);
    } else {
      out += text[i];
    }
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
