// Long sentences in lines that a terminal holds.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace slotlab::cli {

// `head`, then `text` broken at blanks into lines of at most `columns`, the later ones below the
// first. A newline in `text` begins a new line. Ends with a newline.
std::string wrapped(const std::string& head, const std::string& text, std::size_t columns = 100);
// The same of parts with commas between them, broken between parts only.
std::string wrapped_list(const std::string& head, const std::vector<std::string>& parts,
                         std::size_t columns = 100);

}  // namespace slotlab::cli
