#include "tools/cli/commands/report/crash_grid.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "models/scenario/involvement.h"
#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "tools/check/answer/claim.h"
#include "tools/check/answer/ending_text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/explanation/need_text.h"
#include "tools/check/question/decision_text.h"
#include "tools/cli/report/answer_report.h"
#include "tools/cli/report/cell_text.h"
#include "tools/cli/report/estimate_report.h"
#include "tools/cli/report/layout.h"
#include "tools/cli/report/question_text.h"
#include "tools/cli/report/shell_quote.h"

namespace slotlab::cli {
namespace {

using crash_points::Cell, crash_points::CellOutcome, crash_points::CellOutcomeCount;
using crash_points::CrashGrid, crash_points::CrashPointKind, crash_points::CrashPoint;
using crash_points::kFaultsPerMethod, crash_points::kMethods;

// What both tables have.

std::vector<std::string> make_check_command(const CheckArguments& check, const Variation& fault) {
  if (check.needs_file) return {};
  std::vector<std::string> parts = {"slotlab check"};
  if (check.file) parts.push_back(quote_path(*check.file));
  const auto add = [&](const char* flag, const auto& value) {
    if (value) parts.push_back(fmt::format("{} {}", flag, shell_quote(fmt::format("{}", *value))));
  };
  for (const std::string& node : fault.crash) add("--crash", &node);
  for (const std::string& node : fault.restart) add("--restart", &node);
  for (const std::string& node : fault.failover) add("--failover", &node);
  if (fault.abort) parts.emplace_back("--abort");
  add("--between", fault.between);
  add("--dialect", check.dialect);
  if (check.variation.atomic) parts.emplace_back("--atomic");
  add("--order", check.variation.order);
  if (check.variation.nodes) parts.push_back("--nodes " + quote_path(check.variation.nodes->file));
  if (check.variation.shard) add("--shard", &*check.variation.shard);
  add("--masters", check.variation.masters);
  add("--replicas", check.variation.replicas);
  add("--slots", check.variation.slots);
  if (check.variation.to) add("--to", &*check.variation.to);
  add("--keys", check.variation.keys);
  if (check.runs > 0) add("--traffic", check.variation.traffic);
  add("--persistence", check.variation.persistence);
  add("--delays", &check.delays);
  parts.push_back(check.runs == 0 ? "--no-frequency" : fmt::format("--runs {}", check.runs));
  return parts;
}

std::string format_example_command(const CellLayout& layout, std::span<const Cell> cells) {
  const std::vector<std::string>& parts = layout.captions[select_example_cell(cells)].command;
  std::string text, line = " ";
  for (const std::string& part : parts) {
    const std::size_t continuation = &part == &parts.back() ? 0 : 2;
    if (line.size() + 1 + part.size() + continuation > count_columns())
      text += std::exchange(line, "   ") + " \\\n";
    line += " " + part;
  }
  return parts.empty() ? "  add --open, or --out FILE to get its command\n" : text + line + "\n";
}

// Says what each cell has had, as the start of a sentence. `last_delays` is the bound of the last
// table.
std::string describe_cell_work(std::span<const Cell> cells, const CheckArguments& check,
                               std::uint32_t last_delays) {
  const auto is_short = [&](const Cell& cell) { return cell.estimate().runs.size() < check.runs; };
  std::string text = "Each cell has ";
  if (check.runs > 0) {
    text += (std::ranges::any_of(cells, is_short) ? "up to " : "") +
            format_count(check.runs, "timed run") + " and ";
  }
  text += "a search with " + describe_delays(check.delays);
  std::vector<std::string> fewer;
  if (check.delays > kUsualDelays) fewer = {fmt::format("{} once it has failed", kUsualDelays)};
  if (last_delays < check.delays) fewer.push_back(fmt::format("{} in the last table", last_delays));
  return fewer.empty() ? text : text + " (" + join_with_and(fewer) + ")";
}

// Says what the searches leave out, in sentences.
std::string describe_search_limits(std::span<const Cell> cells, const CheckArguments& check) {
  std::vector<std::string> parts;
  if (const std::string& kept = cells.front().result.coverage.scope.kept_slots; !kept.empty())
    parts.push_back("keeps " + kept);
  if (std::ranges::any_of(
          cells, [](auto& cell) { return !cell.result.coverage.scope.kept_nodes.empty(); }))
    parts.emplace_back("may omit uninvolved nodes");
  return (parts.empty() ? "" : "A search " + join(parts, ", and ") + ". ") +
         (check.is_bound_of_file || check.delays > kUsualDelays ? "With more delays"
                                                                : "Without --delays") +
         ", check searches further.";
}

// Returns a clause if asynchronous replication loses writes, which changes no outcome.
std::vector<std::string> list_dropped_writes(std::span<const Cell> cells) {
  const Cell& most = *std::ranges::max_element(cells, {}, [](const Cell& cell) {
    return cell.estimate().max(timed::Measure::unreplicated_writes);
  });
  std::vector<std::string> clauses = {describe_dropped_writes(most.estimate())};
  std::erase(clauses, "");
  return clauses;
}

// The table of steps.

// Returns "SETSLOT NODE on B", or "SETSLOT NODE on 4 nodes" for a step with repetitions.
std::string summarize_steps(const CrashGrid& grid, const crash_points::StepWindow& window) {
  const oper::PlanStep& step = grid.steps()[window.steps.front()];
  if (step.move) return fmt::format("MIGRATE from {} to {}", step.to.value, step.move->to.value);
  std::set<std::string> nodes;
  for (const std::size_t i : window.steps) nodes.insert(grid.steps()[i].to.value);
  const std::string where = nodes.size() == 1 ? step.to.value : format_count(nodes.size(), "node");
  if (step.until && step.until->test == oper::Condition::Test::owner)
    return fmt::format("wait for the new owner on {}", where);
  std::string name = scenario::find_command_action(*step.send);
  const std::vector<oper::CommandArg>& args = step.send->args;
  if (args.size() > 1 && equals_ignore_case(args[0].text, "CLUSTER"))
    name.insert(0, equals_ignore_case(args[1].text, "SETSLOT") ? "SETSLOT " : "CLUSTER ");
  return fmt::format("{}{} on {}", step.until ? "poll " : "", name, where);
}

std::string name_window(const std::optional<crash_points::StepWindow>& window) {
  return window ? fmt::format("between {} and {}", window->after, window->before) : "at any time";
}

std::string name_fault(const CrashPoint& point) {
  return fmt::format(
      "{} {}{} {}", point.kind == CrashPointKind::abort ? "the operator" : point.process,
      crash_kind_name(point.kind), point.kind == CrashPointKind::failover ? " manually" : "",
      name_window(point.window));
}

std::string name_with_role(const CrashGrid& grid, const std::string& node) {
  const bool is_source = contains(grid.sources, node);
  if (is_source == contains(grid.destinations, node)) return node;
  const bool is_single = (is_source ? grid.sources : grid.destinations).size() == 1;
  return fmt::format("{}, {} {}", node, is_single ? "the" : "a",
                     is_source ? "source" : "destination");
}

// Returns `table` with one more cell. Its row and its column are added if they are new.
CellTable add_cell(CellTable table, const std::string& label, const std::string& heading,
                   std::size_t cell) {
  const auto get_label = [](const CellTable::Row& row) { return row.labels.front(); };
  if (!contains(table.rows, label, get_label)) table.rows.push_back({{label}});
  find_by(table.rows, get_label, label)->cells.push_back(cell);
  append_if_absent(table.headings, heading);
  return table;
}

// The first table says what the steps are, and has the operator. Each node with windows has one,
// and the other nodes share the last.
std::vector<CellTable> make_grid_tables(const CrashGrid& grid) {
  std::vector<CellTable> tables = {{{"When", "before or during the step"}}};
  for (const crash_points::StepWindow& window : grid.windows) {
    if (window.steps.empty()) continue;
    tables[0].rows.push_back(
        {{name_window(window), window.before + ". " + summarize_steps(grid, window)}});
  }
  for (std::size_t i = 0; i < grid.points.size(); ++i) {
    const CrashPoint& point = grid.points[i];
    if (point.kind == CrashPointKind::abort) {
      tables[0] = add_cell(tables[0], name_window(point.window), "the operator stops", i);
      continue;
    }
    const std::string title =
        point.window ? name_with_role(grid, point.process) : "Others, at any time";
    if (tables.size() == 1 || tables.back().headings[0] != title)
      tables.push_back({.headings = {title}, .lines_per_row = point.window ? 2u : 1u});
    tables.back() =
        add_cell(std::move(tables.back()), point.window ? name_window(point.window) : point.process,
                 crash_kind_name(point.kind), i);
  }
  return tables;
}

// Returns "data loss is most likely if A fails over between 3 and 4", or "" if no cell has the end.
std::string describe_most_likely(const CrashGrid& grid, std::span<const Cell> cells,
                                 CellOutcome state, const char* subject) {
  std::vector<std::size_t> found = list_most_likely(cells, state);
  if (found.empty()) return {};
  // Of equally likely cells, one whose loss is a failure says most.
  std::ranges::stable_partition(found, [&](std::size_t i) {
    return state != CellOutcome::data_loss ||
           contains(cells[i].result.endings, OutcomeKind::data_loss, &Ending::failure);
  });
  const Cell& cell = cells[found[0]];
  const std::uint64_t runs = find_by(cell.ends, &CellOutcomeCount::state, state)->runs;
  const char* chance = 2 * runs > cell.estimate().runs.size() ? "likely" : "possible";
  if (runs > 0 && found.size() == 1) chance = "most likely";
  return fmt::format("{} is {} if {}", subject, chance, name_fault(grid.points[found[0]]));
}

bool fails_with_damage(const Cell& cell) {
  return cell.result.names_outcome() &&
         std::ranges::any_of(cell.result.endings, [](const Ending& each) {
           return each.failure >= OutcomeKind::outage;
         });
}

bool fails_without_fault(const Cell& cell) {
  const Example* const failure = cell.result.find_searched_failure();
  return failure && count_faults(*failure->searched->result.run) == 0;
}

std::string describe_grid_result(const CrashGrid& grid, std::span<const Cell> cells) {
  std::vector<std::string> clauses = {
      describe_most_likely(grid, cells, CellOutcome::data_loss, "data loss"),
      describe_most_likely(grid, cells, CellOutcome::no_owner, "a slot without an owner")};
  std::erase(clauses, "");
  if (clauses.size() < 2)
    clauses.push_back(describe_most_likely(grid, cells, CellOutcome::outage, "an outage"));
  // The verdict needs a reason, even if that is none of these.
  const std::size_t example = select_example_cell(cells);
  const CheckResult& answer = cells[example].result;
  if (answer.decision.answer == Answer::fail && answer.told &&
      std::ranges::none_of(cells, fails_with_damage)) {
    clauses.insert(clauses.begin(), fmt::format("if {}: {}", name_fault(grid.points[example]),
                                                describe_finding(*answer.told_finding())));
  }
  if (std::ranges::any_of(cells, fails_without_fault))
    clauses.insert(clauses.begin(), "the procedure can fail even without a fault");
  std::erase(clauses, "");
  if (clauses.empty() && answer.decision.status != AnalysisStatus::passed) return {};
  if (clauses.empty()) {
    clauses = {fmt::format(
        "on {}, no run that was tried {}",
        describe_sizes(answer.coverage.scope, count_delays(answer)),
        answer.names_outcome() ? "ends in an outage or data loss" : "violates a checked property")};
  }
  clauses.back() += " (" + format_dialect(grid.scenario.dialects.front().value) + ")";
  if (answer.decision.answer != Answer::fail) append_range(clauses, list_dropped_writes(cells));
  return join_with_spaces(map_to_vector(clauses, make_sentence));
}

// Lists each step with its share in the time of the procedure.
std::string format_step_times(const CrashGrid& grid, const timed::Estimate& estimate) {
  std::vector<std::uint64_t> lengths(grid.steps().size());
  std::uint64_t total = 0;
  for (const timed::OrdinaryRun& run : estimate.runs) {
    for (std::size_t i = 0; i < std::min(lengths.size(), run.step_lengths.size()); ++i) {
      lengths[i] += run.step_lengths[i].us;
      total += run.step_lengths[i].us;
    }
  }
  std::vector<TableRow> rows = {{"step", total == 0 ? "" : "time", "command"}};
  for (std::size_t i = 0; i < lengths.size(); ++i) {
    const oper::PlanStep& step = grid.steps()[i];
    rows.push_back({step.label.value, total == 0 ? "" : format_percentage(lengths[i], total),
                    step.to.value + "> " +
                        (step.send ? step.send->command_text.value
                                   : fmt::format("MIGRATE the keys of slot {} to {}",
                                                 step.move->slot.value, step.move->to.value))});
  }
  return format_table(rows);
}

// Returns the timing of the cell that depends on the most durations.
std::string format_cell_timing(std::span<const Cell> cells) {
  std::string longest;
  for (const Cell& cell : cells) {
    if (cell.estimate().runs.empty()) continue;
    const std::string text =
        describe_size(cell.estimate().size) + "; " + describe_conditions(cell.estimate());
    if (text.size() > longest.size()) longest = text;
  }
  return format_labelled_paragraph("Timing:", longest);
}

// The table of methods.

std::string name_method(const crash_points::Method& method) {
  if (method.is_proposal()) return "handover proposal";
  return fmt::format("{}, {}", method.name, format_dialect(method.dialect));
}

std::string describe_methods_result(std::span<const Cell> cells) {
  std::vector<std::string> failing;
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const crash_points::Method& method = kMethods[i / kFaultsPerMethod];
    if (cells[i].result.decision.answer == Answer::fail && !method.is_proposal())
      append_if_absent(failing, name_method(method));
  }
  const auto released = std::ranges::count(kMethods, false, &crash_points::Method::is_proposal);
  if (std::ssize(failing) == released) return "No released method survives every fault.";
  return fmt::format("A failure was found in {} of the {} released methods.", failing.size(),
                     released);
}

std::string format_method_ranks(const std::vector<crash_points::MethodRisk>& risks) {
  std::vector<TableRow> rows = {{"rank", "method", "time at risk per slot"}};
  for (const auto& [method, low, high, rank] : risks) {
    rows.push_back({std::to_string(rank), name_method(kMethods[method]),
                    (low.us == 0 ? "0" : format_time(low)) + " to " + format_time(high)});
  }
  return format_table(rows) + "\n" +
         wrap_text("",
                   "The time at risk is how long a fault would cause an outage or data loss. Each "
                   "range is a 95 % confidence interval. If two ranges overlap, the runs cannot "
                   "show which method is safer, so both have the same rank.");
}

}  // namespace

CellLayout lay_out_grid(const CrashGrid& grid, std::span<const Cell> cells,
                        const CheckArguments& check) {
  SIM_ASSERT(cells.size() == grid.points.size());
  CellLayout layout{
      .headline = describe_grid_result(grid, cells),
      .tables = make_grid_tables(grid),
      .note = describe_cell_work(cells, check, select_delays(grid.points.back(), check.delays)),
      .unchecked = grid.unchecked,
      .nodes = describe_real_nodes(grid.scenario)};
  for (const CrashPoint& point : grid.points) {
    const Variation fault = make_point_variation(point);
    CheckArguments own = check;
    own.delays = select_delays(point, check.delays);
    layout.captions.push_back({name_fault(point),
                               make_check_command(own, fault),
                               {{"process", point.process},
                                {"failure", crash_kind_name(point.kind)},
                                {"between", value_or_null(fault.between)}}});
  }
  const std::size_t masters = grid.scenario.master_names().size();
  layout.note += fmt::format(", on {} and {}. {}", format_count(masters, "master"),
                             format_count(grid.scenario.nodes.size() - masters, "replica"),
                             describe_search_limits(cells, check));
  return layout;
}

CommandReport make_grid_report(const CheckTarget& target, const CrashGrid& grid,
                               std::span<const Cell> cells, const CellLayout& layout,
                               bool verbose) {
  CommandReport report = add_cell_tables(
      make_target_report(target, "slotlab-crash-points/4", AnalysisStatus::inconclusive), layout,
      cells);
  report.text += format_example_command(layout, cells);
  if (!verbose &&
      report.status != AnalysisStatus::failed)  // As in check, a failure stands without them.
    report.text += format_answer_line("Assumes", join_unusual_assumptions(report.assumptions));
  if (!verbose) return report;
  report.text += "\n" + format_step_times(grid, cells.front().estimate()) + "\n" +
                 format_cell_answers(layout, cells) + "\n" +
                 format_labelled_paragraph("Setting:", describe_setting(target)) +
                 format_assumptions(report.assumptions) + format_cell_timing(cells);
  return report;
}

CellLayout lay_out_methods(std::span<const Cell> cells, const CheckArguments& check) {
  constexpr std::array kRoles = {"source", "destination", "failover"};
  constexpr std::array kFaults = {"source crashes", "destination crashes", "either fails over"};
  CellLayout layout{.headline = describe_methods_result(cells), .tables = {{{"Method"}}}};
  for (std::size_t i = 0; i < cells.size(); ++i) {
    const crash_points::Method& method = kMethods.at(i / kFaultsPerMethod);
    const std::size_t fault = i % kFaultsPerMethod;
    layout.tables[0] = add_cell(layout.tables[0], name_method(method), kFaults[fault], i);
    CheckArguments own = check;
    own.dialect = method.dialect;
    own.variation = crash_points::make_method_variation(check.variation, i);
    own.needs_file = method.scenario != nullptr;  // That file has properties of its own.
    layout.captions.push_back(
        {fmt::format("{} ({})", kFaults[fault], name_method(method)),
         make_check_command(own, own.variation),
         {{"method", method.name}, {"dialect", method.dialect}, {"role", kRoles[fault]}}});
  }
  const std::optional<std::uint32_t> masters = check.variation.masters;
  layout.note = fmt::format(
      "A percentage counts only the faults that occur while that method is running.\n"
      "The guarded method is the six steps with automatic failover disabled. The handover proposal "
      "is a change to the protocol that no server has (docs/handover.md).\n{}, with {} on {}. {}",
      describe_cell_work(cells, check, check.delays),
      format_count(check.variation.keys.value(), "key"),
      masters ? format_count(*masters, "master") : "3 masters, and on 5 if those have no failure",
      describe_search_limits(cells, check));
  return layout;
}

CommandReport make_methods_report(std::span<const Cell> cells, const CellLayout& layout,
                                  bool verbose) {
  CommandReport report = add_cell_tables({.format = "slotlab-methods/3"}, layout, cells);
  report.text += format_example_command(layout, cells.first(kFaultsPerMethod));
  const std::vector<crash_points::MethodRisk> risks = crash_points::rank_methods(cells);
  report.details["methods"] = map_to_vector(risks, [](const crash_points::MethodRisk& risk) {
    return Json{{"method", kMethods[risk.method].name},
                {"dialect", kMethods[risk.method].dialect},
                {"rank", risk.rank},
                {"risk_us", {risk.low.us, risk.high.us}}};
  });
  if (!verbose) return report;
  report.text += "\n" + format_method_ranks(risks) + "\n" + format_cell_answers(layout, cells) +
                 "\n" + format_assumptions(report.assumptions) + format_cell_timing(cells);
  return report;
}

}  // namespace slotlab::cli
