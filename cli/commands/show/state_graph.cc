#include "cli/commands/show/state_graph.h"

#include <fmt/format.h>

#include "cli/interrupt.h"
#include "cli/report/progress.h"
#include "sim/base/quantities.h"
#include "models/analysis/check/trace_replay.h"
#include "sim/behaviour/system_space.h"
#include "sim/export/view_graph.h"

namespace slotlab::cli {
namespace {

constexpr std::uint64_t kDrawnStatesMax = 50'000;  // default for --max-states

}  // namespace

StateGraph state_graph(const Subject& subject, const sim::Trace* trace,
                       const SearchOptions& search) {
  const Interrupt interrupt;
  ProgressLine line(true);
  sim::ExploreOptions how = explore_options(search, kDrawnStatesMax);
  how.skip_long_run = true;
  how.progress = [&](const sim::Progress& progress) { line.show(progress); };
  const sim::ExploreResult result = sim::explore(*subject.space, how);
  if (!result.complete) {
    return {.dot = {},
            .gave_up = fmt::format("the search was stopped by {} after {}", result.stopped_by,
                                   counted(result.states, "state"))};
  }
  sim::EventGraph graph;
  const bool has_faults = dynamic_cast<const sim::SystemSpace*>(subject.space.get()) != nullptr;
  const std::string gave_up = sim::build_event_graph(
      *subject.space, {.has_faults = has_faults, .budget = how.budget}, graph);
  if (!gave_up.empty()) return {.dot = {}, .gave_up = gave_up};
  sim::BeliefGraphOptions collapse;
  if (trace != nullptr) {
    collapse.around_run = true;
    std::uint32_t state = 0;
    for (const sim::Action action : abstract(*subject.space, *trace).actions) {
      collapse.run.push_back(graph.edge_of(state, action));
      state = graph.target[collapse.run.back()];
    }
  }
  return {.dot = sim::to_dot(sim::belief_graph(*subject.space, graph, collapse), subject.title),
          .gave_up = {}};
}

}  // namespace slotlab::cli
