// The grid has a row for each failure and a column for each step. A cell is the worst end state.
// Below it are a legend, the scope of the search, and the command that replays the worst cell.
#include "tools/cli/report/crash_grid.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "sim/base/quantities.h"
#include "tools/analysis/check/event_clause.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/table.h"
#include "tools/cli/report/wrap.h"

namespace slotlab::cli {
namespace {

using crash_points::CrashRole;
using crash_points::EndResult;

constexpr std::size_t kMaxProcessesPerRow = 4;
constexpr std::size_t kGridColumns = 100, kMinCellWidth = 7, kCellGap = 2;

// The text of the legend, indexed by EndResult.
constexpr const char* kCellMeanings[] = {"",
                                         "the procedure is stuck and the slot stays open",
                                         "a documented loss, such as a key that no replica had yet",
                                         "the procedure finishes, but the slot stays open",
                                         "the nodes never agree on the owner",
                                         "a failover is undone, which loses acknowledged writes",
                                         "keys are lost or unreadable",
                                         "a slot is left without an owner"};

// One cell per step, and one for after the last step. nullopt: the failure cannot occur there.
using GridCells = std::vector<std::optional<EndResult>>;

struct GridRow {
  const crash_points::CrashResult* first;  // The result of processes.front().
  std::vector<std::string> processes;
  GridCells cells;
};

bool can_share_row(const crash_points::CrashResult& result) {
  const CrashRole role = result.crash.role;
  return result.complete && (role == CrashRole::bystander || role == CrashRole::replica);
}

// Replicas and bystanders (masters that move no keys) share a row if their cells are equal.
std::vector<GridRow> make_grid_rows(const crash_points::CrashAnalysis& analysis) {
  std::vector<GridRow> rows;
  for (const crash_points::CrashResult& result : analysis.crashes) {
    GridCells cells(analysis.steps.size() + 1);
    for (const auto& [point, outcomes] : result.rows) {
      auto& cell = cells[point.column()];
      for (const auto& outcome : outcomes) cell = std::max(cell, std::optional(outcome.result));
    }
    const auto same = std::ranges::find_if(rows, [&](const GridRow& row) {
      if (!can_share_row(result) || !can_share_row(*row.first)) return false;
      if (row.processes.size() >= kMaxProcessesPerRow) return false;
      return row.cells == cells && row.first->crash.kind == result.crash.kind;
    });
    if (same == rows.end()) {
      rows.push_back({&result, {result.crash.process}, std::move(cells)});
    } else {
      same->processes.push_back(result.crash.process);
    }
  }
  return rows;
}

std::string format_grid_cell(const GridRow& row, std::size_t column) {
  if (!row.first->complete) return yellow("?");
  const std::optional<EndResult> cell = row.cells[column];
  if (!cell) return "-";
  const char* const word = end_result_name(*cell);
  if (cell == EndResult::ok) return word;
  const bool fails_check = cell >= EndResult::left_open;
  return fails_check ? red(word) : yellow(word);
}

// Splits the grid into several tables if it is wider than kGridColumns characters.
std::string format_grid_rows(const crash_points::CrashAnalysis& analysis,
                             const std::vector<GridRow>& rows) {
  std::vector<TableRow> start = {{"failure before or during step"}};  // The first column.
  std::size_t first_width = start[0][0].size();
  for (const GridRow& row : rows) {
    const crash_points::CrashSpec& crash = row.first->crash;
    const bool names_role = crash.role == CrashRole::source || crash.role == CrashRole::destination;
    start.push_back({fmt::format("{}{} {}", fmt::join(row.processes, " or "),
                                 names_role ? " (" + format_role(crash) + ")" : "",
                                 crash_kind_name(crash.kind))});
    first_width = std::max(first_width, start.back()[0].size());
  }
  std::string text;
  std::vector<TableRow> block = start;
  std::size_t width = kCellGap + first_width;
  for (std::size_t column = 0; column <= analysis.steps.size(); ++column) {
    const std::string heading = fmt::format(
        "{:<6}", column < analysis.steps.size() ? analysis.steps[column].label.value : "after");
    const std::size_t needed = kCellGap + std::max(heading.size(), kMinCellWidth);
    if (width + needed > kGridColumns && block[0].size() > 1) {
      text += "\n" + format_table(std::exchange(block, start), 2);
      width = kCellGap + first_width;
    }
    width += needed;
    block[0].push_back(heading);
    for (std::size_t i = 0; i < rows.size(); ++i) {
      block[i + 1].push_back(format_grid_cell(rows[i], column));
    }
  }
  return text + "\n" + format_table(block, 2);
}

// Returns the options of `check` that select a cell, such as "--crash B --between 4,5".
std::string format_cell_options(const crash_points::CrashAnalysis& analysis, const GridRow& row,
                                std::size_t column) {
  static constexpr const char* kFlags[] = {"--abort", "--crash ", "--restart "};  // by CrashKind
  const crash_points::CrashSpec& crash = row.first->crash;
  const oper::Plan& steps = analysis.steps;
  const std::string node =
      crash.kind == crash_points::CrashKind::abort ? "" : shell_quote(crash.process);
  const std::string from = column == 0 ? "start" : steps[column - 1].label.value;
  const std::string to = column == steps.size() ? "end" : steps[column].label.value;
  return fmt::format("{}{} --between {}", kFlags[static_cast<std::size_t>(crash.kind)], node,
                     shell_quote(from + "," + to));
}

std::string format_grid_bounds(const crash_points::CrashAnalysis& analysis) {
  if (!analysis.max_delays) return "all runs with one failure";
  const std::uint32_t delays = *analysis.max_delays;
  const bool differs = std::ranges::any_of(
      analysis.crashes, [&](const auto& result) { return result.max_delays != delays; });
  return fmt::format("all runs with one failure and {}{}{}\n{}", delays == 0 ? "" : "up to ",
                     format_count(delays, "delay"),
                     differs ? " (for restarts only with --delays)" : "",
                     explain_delay_bound(delays));
}

}  // namespace

std::string format_crash_grid(const CheckTarget& target,
                              const crash_points::CrashAnalysis& analysis,
                              const std::optional<std::string>& check_command) {
  const std::vector<GridRow> rows = make_grid_rows(analysis);
  // Maps each result other than `ok`, worst first, to the `check` options for its first cell.
  std::map<EndResult, std::string, std::greater<>> options;
  for (const GridRow& row : rows) {
    for (std::size_t column = 0; column < row.cells.size(); ++column) {
      if (!row.cells[column] || row.cells[column] == EndResult::ok) continue;
      options.emplace(*row.cells[column], format_cell_options(analysis, row, column));
    }
  }
  std::vector<std::string> gaps = analysis.unchecked;
  if (!std::ranges::all_of(analysis.crashes, &crash_points::CrashResult::complete)) {
    gaps.emplace_back("a limit stopped the rows with '?'; raise --max-states or pass --delays 0");
  }
  if (analysis.max_delays && !analysis.is_bound_requested) {
    gaps.emplace_back("no message was delayed. Pass --delays 0 to accept this, or --delays 1");
  }
  std::string text;
  for (const std::string& gap : gaps) text += wrap_text("INCONCLUSIVE  ", make_sentence(gap));
  text += wrap_text("", fmt::format("The worst outcome of one failure at each step ({}).",
                                    format_dialect(target.dialect)));
  text += format_grid_rows(analysis, rows) + "\n";
  for (const auto& [result, ignored] : options) {
    text += fmt::format("  {:<8}{}\n", end_result_name(result),
                        kCellMeanings[static_cast<std::size_t>(result)]);
  }
  if (!options.empty()) text += "\n";
  for (const std::string& warning : analysis.warnings) text += wrap_text("Warning:  ", warning);
  text +=
      wrap_text("Scenario: ", target.title) + wrap_text("Checked:  ", format_grid_bounds(analysis));
  // Print only the assumptions that most affect the grid; --verbose lists all.
  for (const scenario::Assumption& assumption : analysis.assumptions) {
    for (const char* name :
         {"approximate-version", "no-failure-detection", "suppressed-heartbeats"}) {
      if (assumption.name == name) text += wrap_text("Assumes:  ", assumption.text);
    }
  }
  if (options.empty() || !check_command) return text;
  return text + fmt::format("Replay:   {} {}\n", *check_command, options.begin()->second);
}

}  // namespace slotlab::cli
