#include "tools/cli/report/crash_grid.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "models/scenario/default_checks.h"
#include "sim/base/quantities.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/table.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using crash_points::CrashGrid;

constexpr std::size_t kGridWidth = 100, kCellWidth = 8, kCellGap = 2;

// A terminal shows the grid during the search. An inconclusive cell without a reason is yet to run.
bool is_pending_cell(const BriefAnswer& cell) {
  return cell.answer == Answer::inconclusive && cell.unchecked.empty();
}

std::string format_grid_cell(const BriefAnswer& cell) {
  if (is_pending_cell(cell)) return {};
  std::string text = crash_points::label_cell(cell).word;
  if (cell.delays && cell.status != Status::inconclusive)
    text += fmt::format(" {}{}", *cell.delays, cell.may_need_more ? "+" : "");
  return colour_answer(cell, text);
}

std::string format_crash(const crash_points::CrashSpec& crash) {
  const std::string role = crash.role.empty() ? "" : " (" + crash.role + ")";
  return fmt::format("{}{} {}", crash.process, role, crash_kind_name(crash.kind));
}

// Formats the columns from `column` on. Those that exceed kGridWidth go into further tables.
std::string format_grid_tables(const CrashGrid& grid, std::size_t column = 0) {
  TableRow headings = {"before or during step"};
  std::vector<TableRow> rows;
  for (const crash_points::CrashSpec& crash : grid.rows) rows.push_back({format_crash(crash)});
  std::size_t width = kCellGap + headings[0].size();
  for (const TableRow& row : rows) width = std::max(width, kCellGap + row[0].size());
  const std::size_t first_column = column, last_column = grid.points.back().column;
  for (; column <= last_column; ++column) {
    const bool is_step = column < grid.steps().size();
    const std::string label = is_step ? grid.steps()[column].label.value : "after";
    const std::string heading = fmt::format("{:<{}}", label, kCellWidth);
    width += kCellGap + heading.size();
    if (width > kGridWidth && column > first_column) break;
    headings.push_back(heading);
    for (TableRow& row : rows) row.emplace_back("-");  // Stays if the grid has no such cell.
    for (std::size_t i = 0; i < grid.cells.size(); ++i) {
      const crash_points::CrashPoint point = grid.points[i];
      if (point.column == column) rows[point.row].back() = format_grid_cell(grid.cells[i]);
    }
  }
  rows.insert(rows.begin(), headings);
  const std::string table = format_table(rows, kCellGap);
  return column > last_column ? table : table + "\n" + format_grid_tables(grid, column);
}

std::string format_grid_legend(const CrashGrid& grid) {
  std::map<std::string, std::string> meanings;
  bool has_numbers = false;
  for (const BriefAnswer& cell : grid.cells) {
    if (is_pending_cell(cell)) continue;
    const crash_points::CellLabel label = crash_points::label_cell(cell);
    meanings[label.word] = label.meaning;
    if (cell.delays) has_numbers = true;
  }
  std::vector<TableRow> lines;
  for (const auto& [word, meaning] : meanings) lines.push_back({word, meaning});
  if (has_numbers) {
    lines.push_back(
        {"0, 1, 2+",
         "the delays that a failure needs, or else up to which all runs were searched"});
    lines.push_back({"", explain_delay_bound(1)});
  }
  if (scenario::has_default_checks(grid.scenario)) {
    lines.push_back(
        {"A fault that stops the procedure can leave the slot open. That alone is no failure."});
  }
  return format_table(lines, kCellGap);
}

// Returns the options of `check` that select a cell, such as "--crash B --between 4,5".
std::string format_cell_options(const CrashGrid& grid, std::size_t cell) {
  const Variation variation = make_cell_variation(grid, cell);
  std::string fault = "--abort";
  if (!variation.crash.empty()) fault = "--crash " + shell_quote(variation.crash.front());
  if (!variation.restart.empty()) fault = "--restart " + shell_quote(variation.restart.front());
  return fault + " --between " + shell_quote(*variation.between);
}

std::string format_procedure_step(const oper::Step& step) {
  if (step.send) return fmt::format("to {}: {}", step.to.value, step.send->command_text.value);
  return fmt::format("migrate keys of slot {} from {} to {}", step.move->slot.value,
                     step.move->from.value, step.move->to.value);
}

std::string format_grid_details(const CrashGrid& grid) {
  std::vector<TableRow> steps, cells;
  for (const oper::Step& step : grid.steps()) {
    steps.push_back({step.label.value, format_procedure_step(step)});
  }
  for (std::size_t i = 0; i < grid.cells.size(); ++i) {
    const BriefAnswer& cell = grid.cells[i];
    cells.push_back(
        {format_cell_options(grid, i), answer_name(cell.answer), describe_answer(cell)});
  }
  return format_table(steps, kCellGap) + "\n" + format_table(cells, kCellGap) + "\n";
}

}  // namespace

std::string format_crash_grid(const CrashGrid& grid) {
  return format_grid_tables(grid) + "\n" + format_grid_legend(grid);
}

Report make_grid_report(const CheckTarget& target, const CrashGrid& grid,
                        const GridReportOptions& options) {
  Report report = make_target_report(target, "slotlab-crash-points/2", Status::inconclusive);
  report.unchecked = grid.unchecked;
  report.assumptions = grid.assumptions;
  report.details["max_delays"] = value_or_null(options.max_delays);
  for (std::size_t i = 0; i < grid.cells.size(); ++i) {
    const Json question = {{"process", grid.row_of(i).process},
                           {"failure", crash_kind_name(grid.row_of(i).kind)},
                           {"between", *make_cell_variation(grid, i).between},
                           {"label", crash_points::label_cell(grid.cells[i]).word}};
    report.details["cells"].push_back(add_brief_answer(grid.cells[i], question, report));
  }
  std::string scope = format_dialect(target.dialect);
  if (options.max_delays) scope += ", at most " + format_count(*options.max_delays, "delay");
  conclude_answers(grid.cells, "case", "of one fault at one step (" + scope + ")", report);
  report.text += "\n" + format_crash_grid(grid) + "\n";
  if (options.verbose) report.text += format_grid_details(grid);
  report.text += wrap_text("Scenario:   ", target.title) + format_assumptions(grid.assumptions);
  const std::size_t worst = find_worst_answer(grid.cells);
  if (grid.cells[worst].answer == Answer::pass) return report;
  report.text += fmt::format(
      "Details:    {} {}\n",
      options.check_command.value_or("add --out mine.yaml, then: slotlab check mine.yaml"),
      format_cell_options(grid, worst));
  return report;
}

}  // namespace slotlab::cli
