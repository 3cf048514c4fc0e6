// The one way in for text that a user has saved: scenarios, runs, traces and lists of nodes.
#pragma once

#include <string>
#include <string_view>

#include "sim/base/input_error.h"

namespace slotlab {

// Returns the text without a byte order mark, and without white space at the end of a line or of
// the whole. Each line ends with LF, and keeps its number. Idempotent.
// ERRORS: throws InputError if `bytes` are not UTF-8, or have a control character other than tab.
std::string decode_text(std::string_view bytes, const std::string& file);

// Returns `error`, and names a character of `text` that may have caused it and that nobody can see.
InputError name_invisible_character(const InputError& error, std::string_view text,
                                    const std::string& file);

// Returns what `parse` makes of the decoded text. `file` is the name in errors.
template <class Parse>
auto parse_text(std::string_view bytes, const std::string& file, const Parse& parse) {
  const std::string text = decode_text(bytes, file);
  try {
    return parse(text);
  } catch (const InputError& error) {
    throw name_invisible_character(error, text, file);
  }
}

}  // namespace slotlab
