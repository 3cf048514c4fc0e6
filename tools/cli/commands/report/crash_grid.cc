#include "tools/cli/commands/report/crash_grid.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>

#include "models/scenario/default_checks.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/frequency/estimate.h"
#include "tools/analysis/search/event_clause.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

using crash_points::Cell;
using crash_points::CellLabel;
using crash_points::CrashGrid;

constexpr std::size_t kCellWidth = 5, kCellGap = 2;

// A terminal shows the grid during the search. An inconclusive cell without a reason is yet to run.
bool is_pending_cell(const Cell& cell) {
  return cell.answer.answer == Answer::inconclusive && cell.answer.unchecked.empty();
}

std::string format_grid_cell(const Cell& cell) {
  if (is_pending_cell(cell)) return {};
  return colour_answer(cell.answer, join(map_to_vector(label_cell(cell), &CellLabel::text), ", ") +
                                        (cell.answer.scope.needs_more_masters() ? "*" : "") +
                                        (cell.answer.scope.needs_refusal ? "+" : ""));
}

// Returns the share of each step in the time of the procedure, or nothing without timed runs.
std::vector<std::string> format_step_shares(const CrashGrid& grid) {
  const Cell* const timed =
      find_first_if(grid.cells, [](const Cell& cell) { return cell.estimate.runs > 0; });
  if (timed == nullptr) return {};
  const std::vector<sim::Duration>& lengths = timed->estimate.step_lengths;
  const auto total = std::accumulate(lengths.begin(), lengths.end(), sim::Duration{});
  return map_to_vector(lengths, [&](sim::Duration length) {
    return frequency::format_percentage(static_cast<double>(length.us) /
                                        static_cast<double>(std::max<std::uint64_t>(total.us, 1)));
  });
}

std::string format_crash(const crash_points::CrashSpec& crash) {
  const std::string role = crash.role.empty() ? "" : " (" + crash.role + ")";
  return fmt::format("{}{} {}", crash.process, role, crash_kind_name(crash.kind));
}

// Formats the columns from `column` on. Those that exceed the width go into further tables.
std::string format_grid_tables(const CrashGrid& grid, std::size_t column = 0) {
  TableRow headings = {"before or during step"};
  std::vector<TableRow> rows;
  for (const crash_points::CrashSpec& crash : grid.rows) rows.push_back({format_crash(crash)});
  const std::vector<std::string> shares = format_step_shares(grid);
  if (!shares.empty()) rows.push_back({"share of the time"});
  std::size_t width = kCellGap + headings[0].size();
  for (const TableRow& row : rows) width = std::max(width, kCellGap + row[0].size());
  const std::size_t first_column = column, last_column = grid.points.back().column;
  for (; column <= last_column; ++column) {
    const bool is_step = column < grid.steps().size();
    const std::string label = is_step ? grid.steps()[column].label.value : "after";
    std::vector<std::string> texts(rows.size(), "-");  // Stays if the grid has no such cell.
    if (column < shares.size()) texts.back() = shares[column];
    for (std::size_t i = 0; i < grid.cells.size(); ++i) {
      const crash_points::CrashPoint point = grid.points[i];
      if (point.column == column) texts[point.row] = format_grid_cell(grid.cells[i]);
    }
    std::size_t cell_width = std::max(kCellWidth, label.size());
    for (const auto& text : texts) cell_width = std::max(cell_width, strip_colours(text).size());
    width += kCellGap + cell_width;
    if (width > count_columns() && column > first_column) break;
    headings.push_back(fmt::format("{:<{}}", label, cell_width));
    for (std::size_t row = 0; row < rows.size(); ++row) rows[row].push_back(texts[row]);
  }
  rows.insert(rows.begin(), headings);
  const std::string table = format_table(rows, kCellGap);
  return column > last_column ? table : table + "\n" + format_grid_tables(grid, column);
}

// Explains the words in `cells`, and their frequencies.
std::vector<TableRow> list_meanings(const std::vector<Cell>& cells) {
  std::map<std::string, std::string> meanings;
  std::uint64_t runs = 0;
  bool has_zero = false;
  for (const Cell& cell : cells) {
    if (is_pending_cell(cell)) continue;
    for (const CellLabel& label : label_cell(cell)) {
      meanings[label.word] = label.meaning;
      if (cell.answer.answer <= Answer::no_failure_found && !label.share)
        meanings[label.word] += ", on " + describe_sizes(cell.answer.scope, cell.answer.delays);
      if (!label.share) continue;
      has_zero = has_zero || *label.share == 0;
      runs = runs == 0 ? cell.estimate.runs : std::min(runs, cell.estimate.runs);
    }
  }
  std::vector<TableRow> lines;
  for (const auto& [word, meaning] : meanings) lines.push_back({word, meaning});
  if (runs > 0) {
    lines.push_back({"%", fmt::format("of {} with the fault at a random instant",
                                      format_count(runs, "timed run"))});
  }
  if (has_zero) {
    const double bound = frequency::compute_interval(0, runs).high;
    lines.push_back({"0 %", "the search finds it, but no timed run has it, so less than " +
                                frequency::format_percentage(bound, frequency::Rounding::up)});
  }
  const auto is_larger = [](const Cell& cell) { return cell.answer.scope.needs_more_masters(); };
  if (const Cell* const cell = find_first_if(cells, is_larger)) {
    const AnswerScope& scope = cell->answer.scope;
    lines.push_back(
        {"*", fmt::format("on {} masters; not found on {}", scope.masters, scope.other_masters)});
  }
  if (std::ranges::any_of(cells, [](const Cell& cell) { return cell.answer.scope.needs_refusal; }))
    lines.push_back(
        {"+", "if the destination refuses MIGRATE, which may be enough without the fault"});
  return lines;
}

std::string format_grid_legend(const CrashGrid& grid) {
  std::vector<TableRow> lines = list_meanings(grid.cells);
  if (scenario::has_default_checks(grid.scenario)) {
    lines.push_back(
        {"A fault that stops the procedure can leave the slot open. That alone is no failure."});
  }
  return format_table(lines, kCellGap);
}

Json cell_to_json(const Cell& cell, Json question, Report& report) {
  question["label"] = crash_points::label_answer(cell.answer).word;
  Json json = add_brief_answer(cell.answer, question, report);
  json["timed_runs"] = cell.estimate.runs > 0 ? estimate_to_json(cell.estimate) : Json();
  return json;
}

// Returns the longest time per slot during which one of the faults does what its cell says.
std::string format_method_window(std::span<const Cell> cells) {
  sim::Duration longest;
  for (const Cell& cell : cells) {
    double share = 0;
    for (const CellLabel& label : label_cell(cell)) share += label.share.value_or(0);
    if (share > 0) longest = std::max(longest, cell.estimate.scale_window(share));
  }
  return longest.us == 0 ? "" : format_time(longest);
}

// Returns the options of `check` that select a cell, such as "--crash B --between 4,5".
std::string format_cell_options(const CrashGrid& grid, std::size_t cell) {
  const Variation variation = make_cell_variation(grid, cell);
  std::string fault = "--abort";
  if (!variation.crash.empty()) fault = "--crash " + shell_quote(variation.crash.front());
  if (!variation.restart.empty()) fault = "--restart " + shell_quote(variation.restart.front());
  if (!variation.failover.empty()) fault = "--failover " + shell_quote(variation.failover.front());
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
    const BriefAnswer& cell = grid.cells[i].answer;
    cells.push_back(
        {format_cell_options(grid, i), answer_name(cell.answer), describe_answer(cell)});
  }
  return format_table(steps, kCellGap) + "\n" + format_table(cells, kCellGap) + "\n";
}

constexpr std::size_t kMaxOrdersShown = 6;  // Per group in the text report.

// An order fails if it breaks a `necessary` constraint, and passes if it meets all `sufficient`.
std::string format_order_constraints(const crash_points::OrderAnalysis& analysis) {
  if (analysis.necessary.empty()) return {};
  const bool is_sufficient = !analysis.sufficient.empty();
  std::vector<std::string> constraints;
  for (const auto& [before, after] : is_sufficient ? analysis.sufficient : analysis.necessary) {
    constraints.push_back(fmt::format("step {} before step {}", before, after));
  }
  if (!is_sufficient) return wrap_list("Necessary: ", constraints) + "\n";
  return wrap_list("Necessary, and sufficient if all steps complete: ", constraints) + "\n";
}

std::string format_order_groups(const crash_points::OrderAnalysis& analysis) {
  std::map<std::string, std::vector<std::string>> groups;  // The orders, by their answer.
  for (const crash_points::OrderResult& order : analysis.orders) {
    std::string answer = wrap_text(fmt::format("{}: ", answer_name(order.check.answer)),
                                   describe_answer(order.check));
    if (order.omits_fault)
      answer += "  A fault cannot occur, because its two steps are reversed.\n";
    groups[answer].push_back(join(order.steps, " "));
  }
  std::string text;
  for (const auto& [answer, orders] : groups) {
    text += answer + wrap_list("  Orders: ", orders, kMaxOrdersShown) + "\n";
  }
  return text;
}

Json constraint_to_json(const crash_points::OrderConstraint& constraint) {
  return {{"before", constraint.before}, {"after", constraint.after}};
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
                           {"between", *make_cell_variation(grid, i).between}};
    report.details["cells"].push_back(cell_to_json(grid.cells[i], question, report));
  }
  std::string scope = format_dialect(target.dialect);
  if (options.max_delays) scope += ", at most " + format_count(*options.max_delays, "delay");
  const std::vector<BriefAnswer> answers = map_to_vector(grid.cells, &Cell::answer);
  conclude_answers(answers, "case", "of one fault at one step (" + scope + ")", report);
  report.text += "\n" + format_crash_grid(grid) + "\n";
  if (options.verbose) report.text += format_grid_details(grid);
  report.text += wrap_text("Setting:    ", options.setting) + format_assumptions(grid.assumptions);
  if (const frequency::Estimate& timed = grid.cells.back().estimate; timed.runs > 0)
    report.text +=
        wrap_text("Timing:     ", describe_size(timed.size) + "; " + describe_conditions(timed));
  const std::size_t worst = find_worst_answer(answers);
  if (answers[worst].answer == Answer::pass) return report;
  report.text += fmt::format(
      "Details:    {} {}\n",
      options.check_command.value_or("add --out mine.yaml, then: slotlab check mine.yaml"),
      format_cell_options(grid, worst));
  return report;
}

Report make_methods_report(const std::vector<crash_points::MethodRow>& rows) {
  Report report{.format = "slotlab-methods/1"};
  std::vector<TableRow> table = {{"", "source", "destination", "manual failover"},
                                 {"safest first", "crashes", "crashes", "of either", "window"}};
  constexpr std::array kRoles = {"source", "destination", "failover"};
  std::vector<Cell> cells;
  for (const auto& [method, dialect, own] : rows) {
    table.push_back({method + ", " + format_dialect(dialect), format_grid_cell(own[0]),
                     format_grid_cell(own[1]), format_grid_cell(own[2]),
                     format_method_window(own)});
    for (const Cell& cell : own) {
      const char* const role = kRoles.at(static_cast<std::size_t>(&cell - own.data()));
      report.details["cells"].push_back(
          cell_to_json(cell, {{"method", method}, {"dialect", dialect}, {"role", role}}, report));
      cells.push_back(cell);
    }
  }
  const std::uint64_t keys = cells.front().estimate.size.keys;
  conclude_answers(
      map_to_vector(cells, &Cell::answer), "case",
      fmt::format("of a crash or a failover in a migration of {}", format_count(keys, "key")),
      report);
  std::vector<TableRow> legend = list_meanings(cells);
  legend.push_back(
      {"window", "the time per slot during which the worst of these faults does that"});
  if (const AnswerScope& scope = cells.front().answer.scope;
      scope.other_masters == 0 && !scope.kept_nodes.empty())
    legend.push_back({make_sentence(scope.kept_nodes)});
  report.text += "\n" + format_table(table, kCellGap) + "\n" + format_table(legend, kCellGap);
  return report;
}

Report make_order_report(const CheckTarget& target, const crash_points::OrderAnalysis& analysis,
                         const std::string& setting) {
  Report report = make_target_report(target, "slotlab-orders/3", Status::inconclusive);
  report.unchecked = analysis.unchecked;
  report.assumptions = analysis.assumptions;
  report.details["necessary"] = map_to_vector(analysis.necessary, constraint_to_json);
  report.details["sufficient"] = map_to_vector(analysis.sufficient, constraint_to_json);
  for (const crash_points::OrderResult& order : analysis.orders) {
    const Json question = {{"steps", order.steps}, {"omits_fault", order.omits_fault}};
    report.details["orders"].push_back(add_brief_answer(order.check, question, report));
  }
  const auto answers = map_to_vector(analysis.orders, &crash_points::OrderResult::check);
  conclude_answers(answers, "order", "of the steps (" + format_dialect(target.dialect) + ")",
                   report);
  report.text += "\n" + format_order_constraints(analysis) + format_order_groups(analysis);
  report.text += wrap_text("Setting:    ", setting) + format_assumptions(report.assumptions);
  return report;
}

}  // namespace slotlab::cli
