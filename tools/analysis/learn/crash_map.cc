#include "tools/analysis/learn/crash_map.h"

#include "sim/trace/event_text.h"
#include "tools/analysis/learn/procedure.h"

namespace slotlab::learn {

std::vector<CrashMapRow> map_crashes(const Level& level, const std::string& procedure,
                                     const std::string& dialect, const std::string& process) {
  const CheckTarget target = make_target(compile_procedure(level, procedure),
                                         dialect.empty() ? std::nullopt : std::optional(dialect));
  crash_points::CrashOptions options;
  options.repair = crash_points::RepairKind::none;
  options.process = process;
  options.restarts_without_delays = true;
  options.records_runs = true;
  options.search.max_delays = 1;
  const crash_points::CrashAnalysis analysis = crash_points::analyze_crashes(target, options);
  std::vector<CrashMapRow> rows;
  for (const crash_points::CrashResult& result : analysis.crashes) {
    CrashMapRow& row = rows.emplace_back();
    row.kind = result.crash.kind;
    row.is_complete = result.complete && !result.has_blocked_states && result.unchecked.empty();
    row.scenario = result.scenario_text;
    row.cells.resize(analysis.steps.size() + 1);
    for (const auto& [point, run] : result.worst_runs) {
      std::optional<CrashMapCell>& cell = row.cells[point.column()];
      if (cell && cell->result >= run.result) continue;
      cell = CrashMapCell{run.result};
      for (const sim::EventId& event : run.events) {
        cell->lines.push_back("take " + sim::format_event_id(event));
      }
    }
  }
  return rows;
}

}  // namespace slotlab::learn
