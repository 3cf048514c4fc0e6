#include "tools/analysis/check/explanation.h"

#include <fmt/format.h>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/search/run_path.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/check/stop_text.h"
#include "tools/analysis/check/trace_replay.h"

namespace slotlab {
namespace {

// Default state limit. It is lower than that of a search, because the graph stores all transitions.
constexpr std::uint64_t kDefaultMaxGraphStates = 200'000;

std::vector<std::uint32_t> run_to_edges(const sim::EventGraph& graph, const sim::Run& run) {
  std::vector<std::uint32_t> edges;
  std::uint32_t state = 0;  // the initial state
  for (const sim::Action action : run.actions) {
    const std::uint32_t edge = graph.find_edge(state, action);
    SIM_ASSERT(edge != UINT32_MAX, std::string("the run is not a path in the graph"));
    edges.push_back(edge);
    state = graph.target[edge];
  }
  return edges;
}

sim::Run edges_to_run(const sim::EventGraph& graph, const std::vector<std::uint32_t>& edges) {
  return {.actions = map_to_vector(edges, [&](std::uint32_t edge) { return graph.action[edge]; })};
}

// Returns why the search leaves open whether there is a violation to explain, or "" if it does not.
std::string find_undecided_reason(const sim::ExploreResult& search,
                                  std::optional<std::size_t> selected) {
  if (search.stopped_by == sim::StopCause::delays || search.stopped_by == sim::StopCause::decided) {
    return "explanations require a complete exhaustive search";  // This one has ended early.
  }
  if (!search.complete) {
    return fmt::format("the search is incomplete ({})", format_stop_cause(*search.stopped_by));
  }
  for (std::size_t i = 0; i < search.properties.size(); ++i) {
    const sim::PropertyResult& property = search.properties[i];
    if (property.verdict == sim::Verdict::inconclusive && selected.value_or(i) == i) {
      return fmt::format("'{}' is inconclusive: {}", property.name, property.explanation);
    }
  }
  return {};
}

std::string describe_last_violation(const CheckTarget& target, const ExplanationReport& report) {
  const std::size_t property = *report.property;
  const auto states =
      sim::states_along(*target.space, edges_to_run(report.graph, report.explanation->run));
  const bool leads_to = target.space->property_modality(property) == sim::Modality::leads_to;
  for (std::size_t i = states.size(); i-- > 0;) {
    // Bit N of check() is the value of property N. For a leads-to property, try every state.
    const bool holds = !leads_to && (target.space->check(states[i]) >> property & 1) != 0;
    if (holds) continue;
    std::string text = target.space->explain(property, states[i]);
    if (!text.empty()) return text;
  }
  return fmt::format("'{}' does not hold", target.space->property_name(property));
}

// Builds the graph of `target`, and fills in `report`. REQUIRES: report.property is violated.
void explain_graph(const CheckTarget& target, const SearchOptions& options, const sim::Trace* trace,
                   ExplanationReport& report) {
  const sim::Space& space = *target.space;
  const std::size_t property = *report.property;
  const bool is_actor_system = dynamic_cast<const sim::SystemSpace*>(&space) != nullptr;
  report.inconclusive_reason = sim::build_event_graph(  // Only actor systems mark their faults.
      space, {.has_faults = is_actor_system, .budget = options.budget}, report.graph);
  if (!report.inconclusive_reason.empty()) return;
  const sim::Modality modality = space.property_modality(property);
  if (modality == sim::Modality::leads_to) {
    // A state alone does not show whether an earlier P still awaits its Q, so add that as a flag.
    report.graph = sim::track_obligations(report.graph, property);
  }
  sim::ExplainOptions analysis{.property = property, .budget = options.budget};
  analysis.violation_kind = sim::select_violation_kind(report.graph, property, modality);
  if (trace != nullptr) {  // project_trace() skips the messages that `space` drops.
    analysis.run = run_to_edges(report.graph, project_trace(space, *trace));
  }
  report.explanation = sim::explain(report.graph, analysis);
  if (!report.explanation) {
    report.inconclusive_reason = "the analysis found no complete run that violates the property";
    return;
  }
  report.run = make_timeline(space, edges_to_run(report.graph, report.explanation->run));
  if (const auto& safe_run = report.explanation->safe_run) {
    report.safe_run = make_timeline(space, edges_to_run(report.graph, *safe_run));
  }
  report.violation = describe_last_violation(target, report);
}

}  // namespace

ExplanationReport explain_result(const CheckTarget& target, const CheckResult& result,
                                 const SearchOptions& options, const sim::Trace* trace,
                                 const AnalysisContext& context) {
  SIM_ASSERT(trace == nullptr || !target.pruned);
  const sim::ExploreResult& search = result.search;
  ExplanationReport report;
  report.property =
      result.selected_property ? result.selected_property : find_reported_property(result);
  report.inconclusive_reason = find_undecided_reason(search, report.property);
  if (!report.inconclusive_reason.empty() || !report.property) return report;
  const sim::PropertyResult& property = search.properties[*report.property];
  if (property.verdict != sim::Verdict::violated || !property.run) return report;
  const std::uint64_t max_states = options.max_states.value_or(kDefaultMaxGraphStates);
  // Both kinds are exhaustive: `exact` drops the messages without effect, and `full` keeps them.
  if (!target.is_textbook() && target.search == SearchKind::full) {
    report.inconclusive_reason = "explanations require the exact search";
  } else if (search.states > max_states) {
    report.inconclusive_reason =
        fmt::format("the state space has {}, above the limit of {} for explanations",
                    format_count(search.states, "state"), format_number(max_states));
  } else {
    context.on_progress("analysing the state graph");
    const CheckTarget& found_in = find_run_target(target, result, *report.property);
    explain_graph(found_in.after_pruning(), options, trace, report);
  }
  return report;
}

void require_explainable(const CheckTarget& target, std::size_t property) {
  if (target.space->property_modality(property) != sim::Modality::sometimes) return;
  throw InputError(
      fmt::format("cannot explain the 'sometimes' property '{}'; choose an "
                  "'always', 'eventually-always' or 'leads-to' property",
                  target.space->property_name(property)));
}

}  // namespace slotlab
