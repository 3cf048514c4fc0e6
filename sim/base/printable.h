// Makes text from files, servers and the command line safe for a terminal.
#pragma once

#include <string>
#include <string_view>

namespace slotlab {

// Replaces each byte of a control character (C0, DEL, C1, line separators, bidirectional controls)
// with \xNN. If `text` is not UTF-8, all non-ASCII bytes are replaced too. Idempotent.
std::string printable(std::string_view text);
// Like printable(), but keeps newlines.
std::string printable_lines(std::string_view text);

}  // namespace slotlab
