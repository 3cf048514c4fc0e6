#include "tools/check/crash_points/crash_analysis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/scenario/ranges.h"
#include "models/scenario/requests.h"
#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/ranges.h"
#include "tools/check/crash_points/tools.h"

namespace slotlab::crash_points {
namespace {

std::vector<StepWindow> list_step_windows(const oper::Plan& steps) {
  std::vector<StepWindow> windows;
  std::string previous = "start";
  for (std::size_t i = 0; i < steps.size(); ++i) {
    if (windows.empty() || steps[i].repeats != previous) {
      windows.push_back({previous, steps[i].label.value});
      previous = steps[i].label.value;
    }
    windows.back().steps.push_back(i);
  }
  windows.push_back({previous, "end"});
  return windows;
}

std::vector<CrashPointKind> list_crash_kinds(const scenario::Scenario& scenario,
                                             const std::string& process) {
  using enum CrashPointKind;
  if (!scenario.node(process)) return {abort};
  const std::optional master = Sourced<std::string>{process};
  if (!contains(scenario.nodes, master, &scenario::NodeSpec::replica_of))
    return {permanent, restart};
  return {permanent, restart, failover};
}

std::vector<CrashPoint> list_points_in_windows(const CrashGrid& grid, const std::string& process) {
  std::vector<CrashPoint> points;
  for (const CrashPointKind kind : list_crash_kinds(grid.scenario, process)) {
    for (const StepWindow& window : grid.windows) {
      // The operator cannot stop after its last step.
      if (kind != CrashPointKind::abort || !window.steps.empty())
        points.push_back({process, kind, window});
    }
  }
  return points;
}

std::vector<CrashPoint> list_all_points(const CrashGrid& grid) {
  std::vector<std::string> involved = {grid.scenario.operators.front().name.value};
  append_range(involved, grid.sources);
  for (const std::string& node : grid.destinations) append_if_absent(involved, node);
  if (grid.sources.empty()) {
    for (const oper::PlanStep& step : grid.steps()) append_if_absent(involved, step.to.value);
  }
  std::vector<CrashPoint> points;
  for (const std::string& each : involved) append_range(points, list_points_in_windows(grid, each));
  for (const std::string& node : grid.scenario.node_names()) {
    if (contains(involved, node)) continue;
    for (const CrashPointKind kind : list_crash_kinds(grid.scenario, node))
      points.push_back({node, kind});
  }
  return points;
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

}  // namespace

CrashGrid make_crash_grid(const CheckTarget& target, const std::optional<std::string>& process) {
  SIM_ASSERT(target.scenario);
  CrashGrid grid;
  grid.scenario = make_procedure_scenario(target);
  const scenario::OperatorSpec& op = grid.scenario.operators.front();
  std::vector<std::string> names = grid.scenario.node_names();
  for (const oper::SlotMove& move : list_planned_moves(grid.scenario, op)) {
    append_if_absent(grid.sources, names[move.from]);
    append_if_absent(grid.destinations, names[move.to]);
  }
  names.push_back(op.name.value);
  if (process && !contains(names, *process)) {
    throw InputError(fmt::format("unknown node or operator '{}'{}", *process,
                                 format_name_hint(*process, names)));
  }
  grid.windows = list_step_windows(op.steps);
  grid.points = process ? list_points_in_windows(grid, *process) : list_all_points(grid);
  grid.unchecked = list_ignored_faults(grid.scenario);
  return grid;
}

Variation make_point_variation(const CrashPoint& point) {
  Variation variation;
  variation.abort = point.kind == CrashPointKind::abort;
  if (point.kind == CrashPointKind::permanent) variation.crash = {point.process};
  if (point.kind == CrashPointKind::restart) variation.restart = {point.process};
  if (point.kind == CrashPointKind::failover) variation.failover = {point.process};
  if (point.window) variation.between = point.window->after + "," + point.window->before;
  return variation;
}

std::vector<Cell> check_crash_grid(const CrashGrid& grid, const CellOptions& options,
                                   const AnalysisContext& context) {
  SIM_ASSERT(options.search.max_delays.has_value());
  const auto make_question = [&](std::size_t i) {
    const CrashPoint& point = grid.points[i];
    SearchOptions search = options.search;
    search.max_delays = select_delays(point, *search.max_delays);
    return make_cell_question(make_varied_target(grid.scenario, make_point_variation(point)),
                              search, options.runs);
  };
  return check_cells(grid.points.size(), make_question, options, context);
}

}  // namespace slotlab::crash_points
