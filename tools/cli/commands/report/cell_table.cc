#include "tools/cli/commands/report/cell_table.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/cell_text.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/ending_table.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/layout.h"

namespace slotlab::cli {
namespace {

using crash_points::Cell, crash_points::CellOutcome, crash_points::CellOutcomeCount;

std::string colour_cell_line(const CellLine& line) {
  if (!line.end || line.end->runs == 0) return yellow(line.text);
  if (line.end->state >= CellOutcome::outage) return red(line.text);
  return line.end->state == CellOutcome::done ? green(line.text) : line.text;
}

bool has_rare_end(const Cell& cell) {
  return contains(cell.ends, true, &CellOutcomeCount::is_rare);
}

// Returns the lines of a table. A row takes as many as its longest cell. If bit i of `wide_columns`
// is set, the cells of column i are wide: if one is too long, its first two parts share a line.
std::vector<TableRow> list_table_lines(const CellTable& table, std::span<const Cell> cells,
                                       unsigned wide_columns) {
  std::vector<TableRow> lines = {table.headings};
  for (const CellTable::Row& row : table.rows) {
    const std::size_t first = lines.size();
    lines.emplace_back(row.labels).resize(table.headings.size());
    for (std::size_t column = 0; column < row.cells.size(); ++column) {
      const bool is_wide = (wide_columns >> column & 1) != 0;
      std::vector<std::string> parts;
      for (const CellLine& line : list_cell_lines(cells[row.cells[column]])) {
        parts.push_back(colour_cell_line(line));
        if (line.needs.empty()) continue;
        if (!is_wide) parts.emplace_back();
        parts.back() += yellow(" (" + line.needs + ")");
      }
      if (is_wide && parts.size() > table.lines_per_row) {
        parts[0] += "; " + parts[1];
        parts.erase(parts.begin() + 1);
      }
      lines.resize(std::max(lines.size(), first + parts.size()), TableRow(table.headings.size()));
      for (std::size_t i = 0; i < parts.size(); ++i)
        lines[first + i][row.labels.size() + column] = parts[i];
    }
  }
  return lines;
}

// Widens those columns that save the most lines, as far as the terminal has room.
std::string format_cell_table(const CellTable& table, std::span<const Cell> cells) {
  std::vector<TableRow> best = list_table_lines(table, cells, 0);
  const std::size_t columns = table.headings.size() - table.rows.front().labels.size();
  for (unsigned wide_columns = 1; wide_columns < 1u << columns; ++wide_columns) {
    const std::vector<TableRow> lines = list_table_lines(table, cells, wide_columns);
    if (lines.size() < best.size() && fits_terminal(format_table(lines))) best = lines;
  }
  return format_table(best);
}

std::size_t find_worst_cell(std::span<const Cell> cells) {
  return find_worst_result(map_to_vector(cells, [](const Cell& each) { return &each.result; }));
}

const CheckResult& select_table_verdict(const CellLayout& layout, std::span<const Cell> cells) {
  static const CheckResult kInconclusive;
  const CheckResult& worst = cells[find_worst_cell(cells)].result;
  const bool is_complete =
      worst.decision.status == AnalysisStatus::passed && layout.unchecked.empty();
  return worst.decision.status == AnalysisStatus::failed || is_complete ? worst : kInconclusive;
}

// Without a verdict, the reason for that comes first.
std::string describe_table_verdict(const CellLayout& layout, std::span<const Cell> cells) {
  constexpr std::size_t kMaxReasons = 3;
  std::vector<std::string> reasons;
  std::size_t incomplete = 0;
  for (const Cell& cell : cells) {
    if (cell.unchecked.empty()) continue;
    ++incomplete;
    if (reasons.size() < kMaxReasons) append_if_absent(reasons, cell.unchecked);
  }
  std::vector<std::string> lines = map_to_vector(layout.unchecked, make_sentence);
  if (incomplete > 0) {
    lines.push_back(fmt::format("{} of {} {} not fully checked: {}.", incomplete,
                                format_count(cells.size(), "cell"), incomplete == 1 ? "is" : "are",
                                join(reasons, "; ")));
  }
  const bool has_verdict =
      select_table_verdict(layout, cells).decision.status != AnalysisStatus::inconclusive;
  lines.insert(has_verdict ? lines.begin() : lines.end(), layout.headline);
  std::erase(lines, "");
  return join(lines, "\n");
}

Json cell_line_to_json(const CellLine& line) {
  return {{"text", line.text},
          {"end", line.end ? Json(end_state_name(line.end->state)) : Json()},
          {"runs", line.end ? Json(line.end->runs) : Json()},
          {"needs", text_or_null(line.needs)}};
}

Json cell_table_to_json(const CellTable& table) {
  const auto row_to_json = [](const CellTable::Row& row) {
    return Json{{"labels", row.labels}, {"cells", row.cells}};
  };
  return {{"headings", table.headings}, {"rows", map_to_vector(table.rows, row_to_json)}};
}

// Returns the outcomes of the timed runs, from the best to the worst. Each run counts once.
Json cell_outcomes_to_json(const Cell& cell) {
  Json outcomes = Json::array();
  for (const auto& [kind, runs] : cell.estimate().count_outcomes())
    outcomes.push_back({{"end", outcome_name(kind)}, {"runs", runs}});
  return outcomes;
}

}  // namespace

std::vector<std::size_t> list_most_likely(std::span<const Cell> cells, CellOutcome state) {
  std::map<double, std::vector<std::size_t>> by_share;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const double runs = std::max(1.0, static_cast<double>(cells[i].estimate().runs.size()));
    if (const CellOutcomeCount* const end = find_by(cells[i].ends, &CellOutcomeCount::state, state))
      by_share[static_cast<double>(end->runs) / runs].push_back(i);
  }
  return by_share.empty() ? std::vector<std::size_t>() : by_share.rbegin()->second;
}

std::size_t select_example_cell(std::span<const Cell> cells) {
  const std::size_t worst = find_worst_cell(cells);
  for (const CellOutcome state :
       {CellOutcome::data_loss, CellOutcome::no_owner, CellOutcome::outage}) {
    for (const std::size_t i : list_most_likely(cells, state)) {
      if (cells[i].result.decision.answer == cells[worst].result.decision.answer) return i;
    }
  }
  return worst;
}

CommandReport add_cell_tables(CommandReport report, const CellLayout& layout,
                              std::span<const Cell> cells) {
  SIM_ASSERT(layout.captions.size() == cells.size());
  const CheckResult& verdict = select_table_verdict(layout, cells);
  report.status = verdict.decision.status;
  report.unchecked = layout.unchecked;
  report.details["answer"] = answer_name(verdict.decision.answer);
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const Cell& cell = cells[i];
    Json json = add_brief_answer(cell.result, layout.captions[i].question, report);
    json["label"] = label_cell(cell);
    json["lines"] = map_to_vector(list_cell_lines(cell), cell_line_to_json);
    json["command"] = text_or_null(join_with_spaces(layout.captions[i].command));
    json["extent"] =
        cell.result.told ? extent_to_json(cell.result.told_finding()->outcome) : Json();
    json["timed_runs"] = cell.estimate().runs.empty() ? Json() : estimate_to_json(cell.estimate());
    report.details["cells"].push_back(std::move(json));
    if (!cell.unchecked.empty()) append_if_absent(report.unchecked, cell.unchecked);
    merge_assumptions(cell.result.coverage.assumptions, report.assumptions);
  }
  report.text = format_banner(colour_answer(verdict), describe_table_verdict(layout, cells));
  for (const CellTable& table : layout.tables)
    report.text += "\n" + format_cell_table(table, cells);
  if (!layout.nodes.empty()) report.text += "\n" + format_answer_line("Nodes", layout.nodes);
  const std::string legend =
      std::ranges::any_of(cells, has_rare_end)
          ? " \"rarely\" marks what only the search found, with what that needs: a race, packets "
            "that are lost with their host, a late message or node, or an operator that waits."
          : "";
  report.text += "\n" + wrap_text("", layout.note + legend + " To explain a cell:");
  return report;
}

std::string format_cell_answers(const CellLayout& layout, std::span<const Cell> cells) {
  std::string text;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const CheckResult& answer = cells[i].result;
    text += fmt::format("{}: {}\n", layout.captions[i].fault, colour_answer(answer));
    text += wrap_text("  ", make_sentence(describe_answer(answer)));
  }
  return text;
}

Json cell_map_to_json(const CellLayout& layout, std::span<const Cell> cells) {
  Json map = {{"word", answer_name(select_table_verdict(layout, cells).decision.answer)},
              {"text", describe_table_verdict(layout, cells)},
              {"tables", map_to_vector(layout.tables, cell_table_to_json)},
              {"note", layout.note + "\n" + layout.nodes},
              {"example", select_example_cell(cells)}};
  for (std::size_t i = 0; i < cells.size(); ++i) {
    map["cells"].push_back(
        {{"fault", layout.captions[i].fault},
         {"command", join_with_spaces(layout.captions[i].command)},
         {"outcomes", cell_outcomes_to_json(cells[i])},
         {"lines", map_to_vector(list_cell_lines(cells[i]), cell_line_to_json)}});
  }
  return map;
}

}  // namespace slotlab::cli
