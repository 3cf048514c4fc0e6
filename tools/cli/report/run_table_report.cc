// Formats the table of a run within 100 columns. It has one row per event and one column per node:
//                                      A  B
//   step 1  B> SETSLOT 7 IMPORTING A   .  A importing  <- decisive
#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kAnswerColumns = 100;
constexpr std::size_t kMaxRunRows = 36;
constexpr std::size_t kRunIndent = 2, kMaxRunKindWidth = 12;
constexpr const char* kDecisiveMark = "<- decisive";

// Replaces the middle of a long run by one row.
std::vector<RunTable::Row> select_run_rows(std::vector<RunTable::Row> rows) {
  if (rows.size() <= kMaxRunRows) return rows;
  const auto first = rows.begin() + kMaxRunRows / 2, last = rows.end() - kMaxRunRows / 2;
  // The new row shows the state after the last omitted event, and is decisive if any of them is.
  *first = {"...", format_count(static_cast<std::uint64_t>(last - first), "more event"),
            (last - 1)->cells, std::any_of(first, last, std::mem_fn(&RunTable::Row::is_decisive))};
  rows.erase(first + 1, last);
  return rows;
}

struct RunTableLayout {
  std::size_t event_width = 0;
  bool has_mark_column = false;  // If false, the decisive event is marked within its own text.
};

// The columns are the kind, the event, one per node, and kDecisiveMark if it fits. The events get
// the width that the other columns leave.
RunTableLayout lay_out_run_table(const std::vector<std::string>& nodes,
                                 const std::vector<RunTable::Row>& rows) {
  constexpr std::size_t kGap = 2, kMinEventWidth = 16, kMinEventWidthWithMark = 24;
  std::size_t kind_width = 0, longest_event = 0;
  for (const RunTable::Row& row : rows) {
    kind_width = std::max(kind_width, row.kind.size());
    longest_event = std::max(longest_event, row.event.size());
  }
  std::size_t used = kRunIndent + kind_width + 2 * kGap;  // A gap on each side of the event.
  for (std::size_t node = 0; node < nodes.size(); ++node) {
    std::size_t width = nodes[node].size();
    for (const RunTable::Row& row : rows) width = std::max(width, row.cells[node].size());
    used += width + kGap;
  }
  const std::size_t mark_width = std::string_view(kDecisiveMark).size();
  const bool mark_fits = used + kMinEventWidthWithMark + mark_width <= kAnswerColumns;
  if (mark_fits) used += mark_width;
  const std::size_t available =
      used + kMinEventWidth <= kAnswerColumns ? kAnswerColumns - used : kMinEventWidth;
  return {.event_width = std::min(longest_event, available), .has_mark_column = mark_fits};
}

}  // namespace

// A cell that equals the one above is printed as a dot. An event's text wraps within its column.
std::string format_run_table(const RunTable& table) {
  if (table.rows.empty()) return {};
  std::vector<RunTable::Row> rows = select_run_rows(table.rows);
  for (RunTable::Row& row : rows) row.kind = row.kind.substr(0, kMaxRunKindWidth);
  const RunTableLayout layout = lay_out_run_table(table.nodes, rows);

  std::vector<TableRow> lines = {{"", ""}};  // The kind and the event have no column title.
  append_range(lines[0], table.nodes);
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const char* inline_mark = rows[i].is_decisive && !layout.has_mark_column ? " (decisive)" : "";
    std::string event = wrap_text("", rows[i].event + inline_mark, layout.event_width);
    event.pop_back();  // The final newline.
    const auto event_lines = split(event, '\n');
    TableRow& line = lines.emplace_back(TableRow{rows[i].kind, std::string(event_lines.front())});
    for (std::size_t node = 0; node < table.nodes.size(); ++node) {
      const bool is_same = i > 0 && rows[i].cells[node] == rows[i - 1].cells[node];
      line.push_back(is_same ? "." : rows[i].cells[node]);
    }
    line.push_back(rows[i].is_decisive && layout.has_mark_column ? red(kDecisiveMark) : "");
    for (std::size_t next = 1; next < event_lines.size(); ++next) {
      lines.push_back({"", std::string(event_lines[next]), ""});
    }
  }
  const std::string text = format_table(lines, kRunIndent);
  // The heading starts above the name of the first node, or further left if it would not fit.
  const std::size_t max_indent = kAnswerColumns - std::min(table.heading.size(), kAnswerColumns);
  const std::size_t heading_indent = std::min(text.find_first_not_of(' '), max_indent);
  return "\n" + std::string(heading_indent, ' ') + table.heading + "\n" + text;
}

}  // namespace slotlab::cli
