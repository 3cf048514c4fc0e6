// Escapes arbitrary bytes as one line of UTF-8 for a trace file. A backslash is doubled, and
// control characters and invalid UTF-8 bytes become \xNN. All other text is unchanged.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <variant>

namespace slotlab::sim {

std::string escape_line(std::string_view text);

// Returns the unescaped text, or the byte offset of the first invalid escape sequence.
std::variant<std::string, std::size_t> unescape_line(std::string_view line);

}  // namespace slotlab::sim
