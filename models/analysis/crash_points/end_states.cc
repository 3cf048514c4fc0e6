#include "models/analysis/crash_points/end_states.h"

#include "models/properties/cluster_summary.h"
#include "sim/explain/outcome.h"

namespace slotlab::cli {

EndStates collect_end_states(const sim::SystemSpace& space, const properties::ActorRoles& roles,
                             const sim::Budget& budget) {
  EndStates result;
  sim::EventGraph graph;
  if (!sim::build_event_graph(space, {.budget = budget}, graph).empty()) return result;
  const auto collect = [&](const sim::LabelMask& allowed, std::set<std::string>& summaries) {
    const sim::Outcome outcome =
        sim::compute_outcome(graph, 0, sim::ViolationKind::permanent, allowed);
    for (const std::uint32_t s : outcome.order) {
      if (outcome.safe[s] == 0 && outcome.violating[s] == 0) continue;
      space.visit_state(graph.tuple(s), [&](const sim::SystemView& view) {
        summaries.insert(properties::format_summary(properties::summarize_cluster(roles, view)));
      });
    }
  };
  collect(sim::allow_faults(graph, {}), result.without_faults);
  collect(sim::allow_all(graph), result.with_faults);
  result.complete = true;
  return result;
}

}  // namespace slotlab::cli
