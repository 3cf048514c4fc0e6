#include "tools/cli/report/table.h"

#include <algorithm>

#include "tools/cli/report/colour.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kTableColumns = 100, kMinWrappedColumns = 24;

// Wraps a cell that starts at `column`. Returns it without its first indent and its final newline.
std::string wrap_last_cell(std::size_t column, const std::string& cell) {
  const std::size_t columns = std::max(kTableColumns, column + kMinWrappedColumns);
  if (column + strip_colours(cell).size() <= columns) return cell;
  const std::string text = wrap_text(std::string(column, ' '), cell, columns);
  return text.substr(column, text.size() - column - 1);
}

}  // namespace

std::string format_table(const std::vector<TableRow>& rows, std::size_t indent) {
  std::vector<std::size_t> widths;
  for (const TableRow& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i + 1 < row.size(); ++i) {
      widths[i] = std::max(widths[i], strip_colours(row[i]).size());
    }
  }
  std::string text;
  for (const TableRow& row : rows) {
    std::string line(indent, ' ');
    for (std::size_t i = 0; i + 1 < row.size(); ++i) {
      const std::size_t padding = widths[i] - strip_colours(row[i]).size();
      line += row[i] + std::string(padding, ' ') + "  ";
    }
    if (!row.empty()) line += wrap_last_cell(strip_colours(line).size(), row.back());
    text += line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
  }
  return text;
}

}  // namespace slotlab::cli
