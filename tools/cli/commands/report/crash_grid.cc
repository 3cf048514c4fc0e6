#include "tools/cli/commands/report/crash_grid.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>

#include <set>
#include "models/scenario/default_checks.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/analysis/frequency/estimate.h"
#include "tools/analysis/judge/event_clause.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/brief_report.h"
#include "tools/cli/report/colour.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/shell_quote.h"
#include "tools/cli/report/verdicts.h"

namespace slotlab::cli {
namespace {

using crash_points::Cell;
using crash_points::CrashGrid;

constexpr std::size_t kCellWidth = 18, kCellGap = 2;

// A terminal shows the grid during the search. An inconclusive cell without a reason is yet to run.
bool is_pending_cell(const Cell& cell) {
  return cell.answer.answer == Answer::inconclusive && cell.answer.unchecked.empty();
}

bool has_unowned_slot(const Cell& cell, OutcomeKind kind) {
  return (cell.answer.kind() == kind && !cell.answer.outcome.unowned_slots.empty()) ||
         cell.estimate.max(frequency::Measure::unowned_slots, kind) > 0;
}

std::string format_marks(const Cell& cell, OutcomeKind kind) {
  const AnswerScope& scope = cell.answer.scope;
  return std::string(has_unowned_slot(cell, kind) ? "!" : "") +
         (scope.needs_more_masters() || scope.needs_refusal ? "*" : "");
}

std::string format_grid_cell(const Cell& cell) {
  if (is_pending_cell(cell)) return {};
  const BriefAnswer& answer = cell.answer;
  const bool has_worse = answer.worst_failure > answer.kind() ||
                         answer.runs.upper_bound(answer.kind()) != answer.runs.end();
  return colour_answer(answer, crash_points::label_answer(answer) +
                                   format_marks(cell, answer.kind()) + (has_worse ? "+" : ""));
}

// Returns "200 timed runs", or "100 to 200 timed runs" if the cells differ in their cost.
std::string format_run_counts(const std::vector<Cell>& cells) {
  std::set<std::size_t> counts;
  for (const Cell& cell : cells) counts.insert(cell.estimate.runs.size());
  if (counts.size() > 1) counts.erase(0);
  return (counts.size() > 1 ? format_number(*counts.begin()) + " to " : "") +
         format_count(*counts.rbegin(), "timed run");
}

// Returns the share of a step in the time of the procedure, or "" without timed runs.
std::string format_step_share(const CrashGrid& grid, std::size_t step) {
  std::uint64_t own = 0, total = 0;
  for (const frequency::OrdinaryRun& run : grid.cells.front().estimate.runs) {
    for (const sim::Duration length : run.step_lengths) total += length.us;
    if (step < run.step_lengths.size()) own += run.step_lengths[step].us;
  }
  return own == 0 ? "" : format_percentage(own, total);
}

// Returns a table with a line for each step, and a column for each fault of one process.
std::string format_process_table(const CrashGrid& grid, const crash_points::CrashSpec& crash) {
  std::vector<TableRow> lines = {{"at step", format_step_share(grid, 0).empty() ? "" : "time"}};
  for (std::size_t i = 0; i < grid.cells.size(); ++i) {
    const std::size_t step = grid.points[i].column;
    if (grid.row_of(i).process != crash.process) continue;
    if (step == 0)
      lines[0].push_back(fmt::format("{:<{}}", crash_kind_name(grid.row_of(i).kind), kCellWidth));
    if (step + 1 == lines.size())
      lines.push_back({step < grid.steps().size() ? grid.steps()[step].label.value : "after",
                       format_step_share(grid, step)});
    lines[step + 1].push_back(format_grid_cell(grid.cells[i]));
  }
  return crash.process + (crash.role.empty() ? "" : " (" + crash.role + ")") + "\n" +
         format_table(lines, kCellGap);
}

// Explains the marks of format_marks() that occur, and "?".
std::vector<std::string> explain_marks(const std::vector<Cell>& cells) {
  std::set<std::string> marks;
  for (const Cell& cell : cells) {
    const AnswerScope& scope = cell.answer.scope;
    if (!cell.answer.outcome.unowned_slots.empty() ||
        cell.estimate.max(frequency::Measure::unowned_slots) > 0)
      marks.insert("! a slot has no owner");
    if (scope.needs_more_masters())
      marks.insert(fmt::format("* only on {} masters", scope.masters));
    if (scope.needs_refusal) marks.insert("* if the destination refuses MIGRATE");
    if (!cell.answer.unchecked.empty()) marks.insert("? inconclusive");
  }
  return {marks.begin(), marks.end()};
}

Json cell_to_json(const Cell& cell, Json question, Report& report) {
  question["label"] = crash_points::label_answer(cell.answer);
  Json json = add_brief_answer(cell.answer, question, report);
  json["extent"] = cell.answer.violation ? extent_to_json(cell.answer.outcome) : Json();
  json["timed_runs"] = cell.estimate.runs.empty() ? Json() : estimate_to_json(cell.estimate);
  return json;
}

std::string format_method_cell(const Cell& cell, OutcomeKind kind) {
  const BriefAnswer& answer = cell.answer;
  if (answer.status == Status::inconclusive || answer.runs.empty()) return "?";
  if (answer.runs.contains(kind))
    return format_percentage(answer.runs.at(kind), answer.count_runs()) + format_marks(cell, kind);
  return answer.kind() == kind || answer.worst_failure == kind ? "rare" + format_marks(cell, kind)
                                                               : "0 %";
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
  std::string text;
  for (std::size_t i = 0; i < grid.rows.size(); ++i) {
    if (i == 0 || grid.rows[i].process != grid.rows[i - 1].process)
      text += format_process_table(grid, grid.rows[i]) + "\n";
  }
  std::vector<std::string> marks = explain_marks(grid.cells);
  text += "The fault occurs before or during the step. A failure is in capitals.\n";
  if (!grid.cells.front().estimate.runs.empty()) {
    text += fmt::format("A share is of {}; with 0 %, only the search has that outcome.\n",
                        format_run_counts(grid.cells));
    marks.emplace_back("+ some runs end worse");
  }
  return marks.empty() ? text : text + wrap_list("", marks);
}

Report make_grid_report(const CheckTarget& target, const CrashGrid& grid,
                        const GridReportOptions& options) {
  Report report = make_target_report(target, "slotlab-crash-points/3", Status::inconclusive);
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
  if (const frequency::Estimate& timed = grid.cells.back().estimate; !timed.runs.empty())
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
  Report report{.format = "slotlab-methods/2"};
  std::vector<TableRow> table = {
      {"", "", "", "source", "target", "manual", "at risk"},
      {"rank", "method", "outcome", "crashes", "crashes", "failover", "per slot"}};
  constexpr std::array kRoles = {"source", "destination", "failover"};
  std::vector<Cell> cells;
  for (const auto& [method, dialect, own, min_risk, max_risk, rank] : rows) {
    const bool is_proposal = dialect == protocol::kHandoverDialect;
    if (is_proposal) table.push_back({"A proposal that no server has:"});
    for (const OutcomeKind kind : {OutcomeKind::data_loss, OutcomeKind::outage}) {
      const bool is_first = kind == OutcomeKind::data_loss;
      TableRow& line = table.emplace_back(
          TableRow{is_first && rank > 0 ? std::to_string(rank) : "",
                   is_first ? method : "on " + (is_proposal ? dialect : format_dialect(dialect)),
                   outcome_name(kind)});
      for (const Cell& cell : own) line.push_back(format_method_cell(cell, kind));
      if (max_risk.us > 0)
        line.push_back(is_first ? (min_risk.us == 0 ? "0" : format_time(min_risk)) + " to"
                                : format_time(max_risk));
    }
    report.details["methods"].push_back({{"method", method},
                                         {"dialect", dialect},
                                         {"rank", rank > 0 ? Json(rank) : Json()},
                                         {"risk_us", {min_risk.us, max_risk.us}}});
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
  report.text += fmt::format(
      "\n{}\nA share is of {}. rare: 0 %, but the worst that the search finds.\n"
      "At risk: the time in which such a fault has either outcome (95 % interval).\n"
      "Methods whose intervals overlap have the same rank.\n",
      format_table(table), format_run_counts(cells));
  if (const auto marks = explain_marks(cells); !marks.empty()) report.text += wrap_list("", marks);
  if (const AnswerScope& scope = cells.front().answer.scope;
      scope.other_masters == 0 && !scope.kept_nodes.empty())
    report.text += "\n" + wrap_text("Setting:    ", make_sentence(scope.kept_nodes));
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
