// Red and green for verdicts. Texts carry their colours wherever they are made; write_out() takes
// them out again unless standard output is a terminal that wants them.
#pragma once

#include <string>
#include <string_view>

namespace slotlab::cli {

std::string red(std::string_view text);
std::string green(std::string_view text);
std::string yellow(std::string_view text);

// For files and pipes.
std::string without_colours(std::string_view text);
// A terminal, and nobody has set NO_COLOR (https://no-color.org).
bool shows_colours();

}  // namespace slotlab::cli
