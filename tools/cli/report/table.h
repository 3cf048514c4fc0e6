// Lays out text in aligned columns.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace slotlab::cli {

using TableRow = std::vector<std::string>;

// Returns the rows, indented by `indent` spaces, with left-aligned cells two spaces apart.
// The last cell of a row does not widen its column, so a short row can span the remaining ones.
// It wraps at 100 columns. Colour codes take no width.
std::string format_table(const std::vector<TableRow>& rows, std::size_t indent = 0);

}  // namespace slotlab::cli
