// ANSI colours for verdicts. Formatters always emit them; write_out() strips them unless
// should_use_colour() is true.
#pragma once

#include <string>
#include <string_view>

namespace slotlab::cli {

std::string red(std::string_view text);
std::string green(std::string_view text);
std::string yellow(std::string_view text);

// Returns the length of the colour code, such as "\x1b[31m", at the start of `text`, or 0.
std::size_t measure_colour(std::string_view text);

// Removes the codes that red(), green() and yellow() add. Other escape sequences stay.
std::string strip_colours(std::string_view text);
// Returns true if standard output is a terminal, TERM is not "dumb" and NO_COLOR
// (https://no-color.org) is unset or empty.
bool should_use_colour();

}  // namespace slotlab::cli
