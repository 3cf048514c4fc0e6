#include "models/analysis/crash_points/end_states.h"

#include "models/properties/cluster_summary.h"
#include "sim/explain/outcome.h"

namespace slotlab::cli {

EndStates end_states(const sim::SystemSpace& space, const properties::Cast& cast,
                     const sim::Budget& budget) {
  EndStates ends;
  sim::EventGraph graph;
  if (!sim::build_event_graph(space, {.budget = budget}, graph).empty()) return ends;
  const auto collect = [&](const sim::Allowed& allowed, std::set<std::string>& into) {
    const sim::Outcome outcome = sim::outcome_of(graph, 0, sim::Question::for_good, allowed);
    for (const std::uint32_t s : outcome.order) {
      if (outcome.good[s] == 0 && outcome.bad[s] == 0) continue;
      space.show(graph.tuple(s), [&](const sim::SystemView& view) {
        into.insert(properties::picture_text(properties::picture_of(cast, view)));
      });
    }
  };
  collect(sim::allow_faults(graph, {}), ends.without_faults);
  collect(sim::allow_all(graph), ends.with_faults);
  ends.complete = true;
  return ends;
}

}  // namespace slotlab::cli
