#include "tools/cli/report/layout.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <algorithm>

#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/report/colour.h"

namespace slotlab::cli {
namespace {

std::string finish_line(const std::string& line) {
  return line.substr(0, line.find_last_not_of(' ') + 1) + "\n";
}

// Whether the words are a number with its unit or noun, such as "5 %" or "slot 7".
bool belong_together(std::string_view word, std::string_view next) {
  constexpr std::string_view kNouns[] = {"slot", "step", "epoch", "Redis", "Valkey"};
  if (word.starts_with('(')) word.remove_prefix(1);
  return next.starts_with('%') || (contains(kNouns, word) && next.find_first_of("0123456789") == 0);
}

// Fills lines with unbreakable parts. Trailing spaces do not count towards the width.
std::string fill_lines(const std::string& prefix, const auto& parts, const char* separator,
                       std::size_t columns) {
  std::string text, line = prefix;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const std::string piece = std::string(parts[i]) + (i + 1 < parts.size() ? separator : "");
    std::size_t size = piece.find_last_not_of(' ') + 1;  // 0 if it has only spaces
    if (i + 1 < parts.size() && belong_together(parts[i], parts[i + 1]))
      size += parts[i + 1].size() + 1;
    const bool has_text = line.size() > prefix.size();
    if (has_text && line.size() + size > columns) {
      text += finish_line(line);
      line.assign(prefix.size(), ' ');
    }
    line += piece;
  }
  return text + finish_line(line);
}

constexpr std::size_t kMinWrappedColumns = 28;

// Wraps a cell that starts at `column`. Returns it without its first indent and its final newline.
std::string wrap_last_cell(std::size_t column, const std::string& cell) {
  const std::size_t columns = std::max(count_columns(), column + kMinWrappedColumns);
  if (column + strip_colours(cell).size() <= columns && cell.find('\n') == cell.npos) return cell;
  const std::string text = wrap_text(std::string(column, ' '), cell, columns);
  return text.substr(column, text.size() - column - 1);
}

}  // namespace

std::size_t count_columns() {
#ifdef TIOCGWINSZ  // WebAssembly lacks it.
  winsize window{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0 && window.ws_col > 0)
    return std::max<std::size_t>(window.ws_col, 40);
#endif
  return 80;
}

bool fits_terminal(const std::string& text) {
  const std::string plain = strip_colours(text);
  const std::size_t columns = count_columns();
  return std::ranges::all_of(split(plain, '\n'), [&](auto line) { return line.size() <= columns; });
}

std::string wrap_text(const std::string& prefix, const std::string& text, std::size_t columns) {
  const std::string indent(prefix.size(), ' ');
  std::string_view words = text;
  if (words.ends_with(' ')) words.remove_suffix(1);  // No empty word follows it.
  std::string wrapped;
  for (const std::string_view paragraph : split(words, '\n')) {
    wrapped += fill_lines(wrapped.empty() ? prefix : indent, split(paragraph, ' '), " ", columns);
  }
  return wrapped;
}

std::string format_labelled_paragraph(const std::string& label, const std::string& text) {
  return text.empty() ? text : wrap_text(fmt::format("{:<12}", label), text);
}

std::string wrap_list(const std::string& prefix, std::vector<std::string> parts,
                      std::size_t limit) {
  if (const std::size_t count = parts.size(); count > limit) {
    parts.resize(limit);
    parts.push_back(fmt::format("and {} more", count - limit));
  }
  return fill_lines(prefix, parts, ", ", count_columns());
}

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
