// Word wrapping and aligned columns for terminal output.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace slotlab::cli {

// Returns the width of the terminal, but at least 40, or 80 if standard output is no terminal.
std::size_t count_columns();
bool fits_terminal(const std::string& text);  // Whether no line is wider than that.

// Returns `prefix` followed by `text`, wrapped at spaces to `columns`. Continuation lines are
// indented by the width of `prefix`. Newlines in `text` are kept, and the result ends with one.
std::string wrap_text(const std::string& prefix, const std::string& text,
                      std::size_t columns = count_columns());
// Returns `text` as a paragraph after a `label` of up to 11 characters, or "" if `text` is empty.
std::string format_labelled_paragraph(const std::string& label, const std::string& text);
// Like wrap_text(), but joins `parts` with commas and breaks lines only between them. The parts
// beyond `limit` become "and 3 more".
std::string wrap_list(const std::string& prefix, std::vector<std::string> parts,
                      std::size_t limit = SIZE_MAX);

using TableRow = std::vector<std::string>;

// Returns the rows, indented by `indent` spaces, with left-aligned cells two spaces apart.
// The last cell of a row does not widen its column, so a short row can span the remaining ones.
// It wraps at count_columns(). Colour codes take no width.
std::string format_table(const std::vector<TableRow>& rows, std::size_t indent = 0);

}  // namespace slotlab::cli
