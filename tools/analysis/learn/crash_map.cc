#include "tools/analysis/learn/crash_map.h"

#include "tools/analysis/check/make_trace.h"
#include "tools/analysis/learn/procedure.h"

namespace slotlab::learn {

CrashMapCell check_crash_cell(const Level& level, const std::string& procedure,
                              const std::string& dialect, const std::string& process,
                              std::size_t cell) {
  scenario::Scenario scenario = compile_procedure(level, procedure);
  scenario.checks.clear();  // The grid then has the default properties.
  scenario.expects.clear();
  const crash_points::CrashGrid grid = crash_points::make_crash_grid(
      make_target(scenario, dialect.empty() ? std::nullopt : std::optional(dialect)), process);
  if (cell >= grid.cells.size()) throw InputError("the crash map has no such cell");
  const crash_points::CrashKind kind = grid.row_of(cell).kind;
  SearchOptions options;
  options.max_delays = kind == crash_points::CrashKind::restart ? 0 : 1;
  // Add the cell's crash to the scenario, and check that as `slotlab check` does.
  CheckTarget target = make_varied_target(grid.scenario, make_cell_variation(grid, cell));
  const CheckResult result = check_pruned_target(target, options);
  return {.kind = kind,
          .answer = make_brief_answer(result),
          .trace = make_trace(target, result).value_or(sim::Trace{}),
          .is_last = cell + 1 == grid.cells.size()};
}

}  // namespace slotlab::learn
