// Formats the causes and the table of a run, which has one column per node:
//      (. is unchanged)           A  B
//   1. B> SETSLOT 7 IMPORTING A   .  A importing
#include <fmt/format.h>

#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxRunRows = 36, kMaxRunKindWidth = 12, kMinEventWidth = 20;
constexpr std::string_view kDotLegend = "(. is unchanged)";

// Replaces the middle of a long run by one row, which shows the state after it.
std::vector<RunTable::Row> select_run_rows(std::vector<RunTable::Row> rows) {
  if (rows.size() <= kMaxRunRows) return rows;
  const auto first = rows.begin() + kMaxRunRows / 2, last = rows.end() - kMaxRunRows / 2;
  *first = {"...", format_count(static_cast<std::uint64_t>(last - first), "more event"),
            (last - 1)->cells};
  rows.erase(first + 1, last);
  return rows;
}

}  // namespace

std::string format_causes(const std::vector<std::string>& causes) {
  std::string text = causes.empty() ? "" : "\n";
  for (std::size_t i = 0; i < causes.size(); ++i)
    text += wrap_text(fmt::format("  {}. ", i + 1), causes[i]);
  return text;
}

// A cell that equals the one above is printed as a dot. The events get the width that the cells
// leave, and wrap within that.
std::string format_run_table(const RunTable& table) {
  if (table.rows.empty()) return {};
  const std::vector<RunTable::Row> rows = select_run_rows(table.rows);
  const auto measure = [&](const auto& get) {
    return std::ranges::max(map_to_vector(rows, [&](const auto& row) { return get(row).size(); }));
  };
  const auto kind_width = std::min(measure(std::mem_fn(&RunTable::Row::kind)), kMaxRunKindWidth);
  std::size_t used = 0;
  for (std::size_t i = 0; i < table.columns.size(); ++i)
    used += 2 + std::max(table.columns[i].size(),
                         measure([&](const auto& row) { return row.cells[i]; }));
  const std::size_t width = std::max(count_columns(), used + kind_width + kMinEventWidth) - used;

  std::vector<TableRow> lines = {{""}};
  append_range(lines[0], table.columns);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const std::string event =
        wrap_text(fmt::format("  {0:<{1}.{1}} ", rows[i].kind, kind_width), rows[i].event, width);
    const auto event_lines = split(event, '\n');
    TableRow& line = lines.emplace_back(TableRow{std::string(event_lines.front())});
    for (std::size_t node = 0; node < table.columns.size(); ++node) {
      const bool is_same = i > 0 && rows[i].cells[node] == rows[i - 1].cells[node];
      line.push_back(is_same ? "." : rows[i].cells[node]);
      if (is_same) lines[0][0] = std::string(kind_width + 3, ' ').append(kDotLegend);
    }
    for (std::size_t next = 1; next + 1 < event_lines.size(); ++next)
      lines.push_back({std::string(event_lines[next]), ""});
  }
  const std::string text = format_table(lines);
  if (table.heading.empty()) return "\n" + text;
  // The heading starts above the name of the first node, or further left if it would not fit.
  const std::size_t max_indent = count_columns() - std::min(table.heading.size(), count_columns());
  const std::size_t heading_indent =
      std::min(text.find_first_not_of(' ', lines[0][0].size()), max_indent);
  return "\n" + std::string(heading_indent, ' ') + table.heading + "\n" + text;
}

}  // namespace slotlab::cli
