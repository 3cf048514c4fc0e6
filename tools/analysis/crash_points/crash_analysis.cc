#include "tools/analysis/crash_points/crash_analysis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <tuple>

#include "models/properties/names.h"
#include "models/scenario/requests.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "sim/parallel/budget.h"
#include "tools/analysis/crash_points/tools.h"
#include "tools/analysis/frequency/estimate.h"

namespace slotlab::crash_points {
namespace {

std::string find_migration_role(const oper::Plan& steps, const std::string& node) {
  for (const oper::Step& step : steps) {
    if (step.move && step.move->from.value == node) return "source";
    if (step.move && step.move->to.value == node) return "destination";
  }
  return {};
}

std::vector<CrashSpec> list_crashes(const scenario::Scenario& scenario,
                                    const std::optional<std::string>& process) {
  const scenario::OperatorSpec& op = scenario.operators.front();
  std::vector<CrashSpec> crashes = {{op.name.value, CrashKind::abort}};
  std::vector<std::string> names = scenario.node_names();
  for (const std::string& node : names) {
    for (const CrashKind kind : {CrashKind::permanent, CrashKind::restart, CrashKind::failover}) {
      const std::optional master = Sourced<std::string>{node};
      if (kind == CrashKind::failover &&
          !contains(scenario.nodes, master, &scenario::NodeSpec::replica_of))
        continue;
      crashes.push_back({node, kind, find_migration_role(op.steps, node)});
    }
  }
  if (!process) return crashes;
  std::erase_if(crashes, [&](const CrashSpec& crash) { return crash.process != *process; });
  if (!crashes.empty()) return crashes;
  names.push_back(op.name.value);
  throw InputError(
      fmt::format("unknown node or operator '{}'{}", *process, format_name_hint(*process, names)));
}

std::vector<std::string> list_ignored_faults(const scenario::Scenario& scenario) {
  using enum scenario::Feature;
  std::vector<std::string> unchecked;
  // Lists all that is not in these arrays. `kept` stays in the scenario, so the cells report on it.
  const scenario::Feature kept[] = {server_options, client_access, full_sync, clients};
  const sim::FaultKind row_faults[] = {sim::FaultKind::crash, sim::FaultKind::abort,
                                       sim::FaultKind::failover};
  const auto ignored = scenario::list_unhonoured(scenario, kept, row_faults);
  if (!ignored.empty()) {
    unchecked.push_back(
        fmt::format("crash-points ignores the scenario's {}; use check for those, or remove them",
                    fmt::join(ignored, ", ")));
  }
  if (std::ranges::any_of(scenario.faults, [](const auto& fault) { return fault.max_count > 1; })) {
    unchecked.emplace_back(
        "crash-points injects one failure per run, but the scenario has a fault with a greater "
        "'max'; use check for that, or remove it");
  }
  return unchecked;
}

struct Method {
  const char *name, *dialect;
  bool is_atomic = false;
  const char* scenario = nullptr;  // a built-in one; by default, the documented migration
};

// In each scenario, A is the source and B the destination.
constexpr Method kMethods[] = {
    {"six steps", "redis-8"},
    {"six steps", "valkey-9"},
    {"atomic migration", "redis-8", true},
    {"atomic migration", "valkey-9", true},
    {"guarded procedure", "redis-8", false, "failover/guarded"},
    {"six steps", "handover"},
};

CheckTarget make_method_target(const Method& method, std::size_t column, Variation variation) {
  if (column < 2) variation.crash = {column == 0 ? "A" : "B"};
  if (column == 2) variation.failover = {"A,B"};
  variation.atomic = method.is_atomic;
  if (!method.scenario) return load_varied_target({}, variation, method.dialect, {});
  scenario::Scenario scenario = load_target(method.scenario, method.dialect, {}).whole();
  scenario.dialects = {{method.dialect, {}}};
  scenario.checks.clear();  // All methods are judged by the default properties.
  drop_expectations(scenario);
  if (variation.masters) scenario = add_shards(std::move(scenario), *variation.masters);
  return make_varied_target(scenario, variation);
}

// The three faults have the same window, so their runs form one sample.
MethodRow add_risk(MethodRow row) {
  std::uint64_t damaged = 0, runs = 0;
  for (const auto& [answer, estimate] : row.cells) {
    if (estimate.runs.empty() || !estimate.unchecked.empty()) return row;
    damaged += estimate.count_damaged();
    runs += estimate.runs.size();
  }
  const auto [low, high] = frequency::compute_interval(damaged, runs);
  row.min_risk = row.cells[0].estimate.scale_window(low);
  row.max_risk = row.cells[0].estimate.scale_window(high);
  row.rank = row.dialect == protocol::kHandoverDialect ? 0 : 1;
  return row;
}

}  // namespace

CrashGrid make_crash_grid(const CheckTarget& target, const std::optional<std::string>& process) {
  SIM_ASSERT(target.scenario);
  CrashGrid grid;
  grid.scenario = make_procedure_scenario(target);
  grid.rows = list_crashes(grid.scenario, process);
  for (std::size_t row = 0; row < grid.rows.size(); ++row) {
    const bool is_abort = grid.rows[row].kind == CrashKind::abort;
    const std::size_t columns = grid.steps().size() + (is_abort ? 0 : 1);
    for (std::size_t column = 0; column < columns; ++column) grid.points.push_back({row, column});
  }
  grid.cells.resize(grid.points.size());
  grid.unchecked = list_ignored_faults(grid.scenario);
  return grid;
}

Variation make_cell_variation(const CrashGrid& grid, std::size_t cell) {
  SIM_ASSERT(cell < grid.cells.size());
  const CrashSpec& crash = grid.row_of(cell);
  Variation variation;
  variation.abort = crash.kind == CrashKind::abort;
  if (crash.kind == CrashKind::permanent) variation.crash = {crash.process};
  if (crash.kind == CrashKind::restart) variation.restart = {crash.process};
  if (crash.kind == CrashKind::failover) variation.failover = {crash.process};
  const oper::Plan& steps = grid.steps();
  const std::size_t column = grid.points[cell].column;
  const std::string after = column == 0 ? "start" : steps[column - 1].label.value;
  const std::string before = column == steps.size() ? "end" : steps[column].label.value;
  variation.between = after + "," + before;
  return variation;
}

Question make_cell_question(CheckTarget target, const SearchOptions& options,
                            std::optional<std::uint64_t> runs, bool has_open_size) {
  return {.target = std::move(target),
          .search = options,
          .has_open_size = has_open_size,
          .timed_runs = runs == 0u ? TimedRuns::none : TimedRuns::always,
          .runs = runs};
}

void check_crash_grid(CrashGrid& grid, const SearchOptions& options,
                      std::optional<std::uint64_t> runs,
                      const std::function<void(std::size_t)>& on_cell) {
  grid.assumptions.clear();
  for (std::size_t i = 0; i < grid.cells.size(); ++i) {
    Cell& cell = grid.cells[i];
    if (const auto cause = options.budget.exhausted()) {
      if (cell.answer.answer != Answer::fail) cell = {{.unchecked = format_stop_cause(*cause)}};
      continue;
    }
    on_cell(i);
    CheckTarget target = make_varied_target(grid.scenario, make_cell_variation(grid, i));
    const CheckResult result =
        answer_question(make_cell_question(std::move(target), options, runs, grid.has_open_size));
    cell = make_cell(result);
    std::vector<scenario::Assumption> assumed = result.search->assumptions;
    std::erase_if(assumed, [](const auto& each) {  // These differ from row to row.
      return each.name == "pruned-nodes" || each.name == "larger-cluster";
    });
    if (cell.answer.answer != Answer::fail) merge_assumptions(assumed, grid.assumptions);
    if (assumed.size() < result.search->assumptions.size()) {
      merge_assumptions({{"pruned-nodes",
                          "the search of a cell keeps the involved shards, and up to a majority of "
                          "other masters"}},
                        grid.assumptions);
    }
  }
}

std::string label_answer(const BriefAnswer& brief) {
  const bool has_failed = brief.answer == Answer::fail;
  if (!has_failed && brief.status != Status::passed) return "?";
  if (!brief.violation && brief.runs.empty()) return has_failed ? "FAIL" : "no failure";
  if (has_failed && brief.kind() == OutcomeKind::done) return "FAIL";
  const std::string word = outcome_name(brief.kind());
  return (has_failed ? to_upper(word) : word) +
         (brief.runs.empty() || !brief.is_measurable ? "" : " " + brief.format_share(brief.kind()));
}

std::vector<MethodRow> compare_methods(const Variation& load, const SearchOptions& search,
                                       std::optional<std::uint64_t> runs,
                                       const AnalysisContext& context) {
  SearchOptions each = search;
  each.work /= 2;  // The table has eighteen questions.
  std::vector<MethodRow> rows;
  for (const Method& method : kMethods) {
    MethodRow& row = rows.emplace_back(MethodRow{method.name, method.dialect});
    for (std::size_t i = 0; i < row.cells.size(); ++i) {
      CheckTarget target = make_method_target(method, i, load);
      Question question = make_cell_question(std::move(target), each, runs, !load.masters);
      question.max_default_runs = frequency::kUsualRuns;
      row.cells[i] = make_cell(answer_question(std::move(question), context));
    }
    row = add_risk(std::move(row));
  }
  std::ranges::stable_sort(rows, {},
                           [](auto& row) { return std::pair(row.rank == 0, row.min_risk); });
  sim::Duration highest = rows[0].max_risk;
  for (std::size_t i = 1; i < rows.size() && rows[i].rank > 0; ++i) {
    rows[i].rank = rows[i - 1].rank + (rows[i].min_risk > highest ? 1 : 0);
    highest = std::max(highest, rows[i].max_risk);
  }
  return rows;
}

}  // namespace slotlab::crash_points
