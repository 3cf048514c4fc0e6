// Makes text from files, servers and the command line safe for a terminal.
#pragma once

#include <string>
#include <string_view>

namespace slotlab {

// False for C0, DEL, C1, line separators, bidirectional controls, U+FFFE and U+FFFF.
bool is_printable(char32_t code);
// Replaces each byte of such a character with \xNN. If `text` is not UTF-8, all non-ASCII bytes
// are replaced too. Idempotent.
std::string printable(std::string_view text);
// Like printable(), but keeps newlines.
std::string printable_lines(std::string_view text);

}  // namespace slotlab
