#include "tools/analysis/show/state_graph.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/export/view_graph.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stop_text.h"
#include "tools/analysis/check/trace_replay.h"

namespace slotlab::show {
namespace {

constexpr std::uint64_t kMaxDotStates = 50'000;  // unless the caller sets a limit

}  // namespace

StateGraph build_state_graph(const CheckTarget& target, const sim::Trace* trace,
                             const SearchOptions& search, const AnalysisContext& context) {
  sim::ExploreOptions options = make_explore_options(search, kMaxDotStates);
  options.progress = context.on_search_progress;
  const sim::ExploreResult result = slotlab::search(target, GraphSearch{options}).search;
  if (!result.complete) {
    return {.dot = {},
            .error = fmt::format("the search stopped ({}) after {}",
                                 format_stop_cause(*result.stopped_by),
                                 format_count(result.states, "state"))};
  }
  sim::EventGraph graph;
  const bool has_faults = dynamic_cast<const sim::SystemSpace*>(target.space.get()) != nullptr;
  const std::string error = sim::build_event_graph(
      *target.space, {.has_faults = has_faults, .budget = options.budget}, graph);
  if (!error.empty()) return {.dot = {}, .error = error};
  sim::ViewGraphOptions view_options;
  if (trace != nullptr) {
    view_options.around_run = true;
    std::uint32_t state = 0;
    for (const sim::Action action : project_trace(*target.space, *trace).actions) {
      view_options.run.push_back(graph.find_edge(state, action));
      state = graph.target[view_options.run.back()];
    }
  }
  return {
      .dot = sim::to_dot(sim::build_view_graph(*target.space, graph, view_options), target.title),
      .error = {}};
}

}  // namespace slotlab::show
