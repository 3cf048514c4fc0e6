#include "tools/analysis/explain/explanation.h"

#include <fmt/format.h>

#include "sim/base/assert.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "sim/explain/shrink.h"
#include "sim/search/run_path.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stop_text.h"
#include "tools/analysis/check/trace_replay.h"

namespace slotlab::explain {
namespace {

// Converts a run from initial state 0 to edge indices of `graph`.
std::vector<std::uint32_t> run_to_edges(const sim::EventGraph& graph, const sim::Run& run) {
  std::vector<std::uint32_t> edges;
  std::uint32_t state = 0;
  for (const sim::Action action : run.actions) {
    const std::uint32_t edge = graph.find_edge(state, action);
    SIM_ASSERT(edge != UINT32_MAX, std::string("the run is not a path in the graph"));
    edges.push_back(edge);
    state = graph.target[edge];
  }
  return edges;
}

sim::Run edges_to_run(const sim::EventGraph& graph, const std::vector<std::uint32_t>& edges) {
  sim::Run run;
  for (const std::uint32_t edge : edges) run.actions.push_back(graph.action[edge]);
  return run;
}

std::optional<std::size_t> find_first_violated(const sim::ExploreResult& search) {
  for (std::size_t i = 0; i < search.properties.size(); ++i) {
    const sim::PropertyResult& property = search.properties[i];
    if (property.modality == sim::Modality::sometimes) continue;
    if (property.verdict == sim::Verdict::violated) return i;
  }
  return std::nullopt;
}

// Returns why the search does not decide whether there is a violation to explain, or "".
std::string find_undecided_reason(const ExplanationReport& report) {
  if (report.search.stopped_by == sim::StopCause::delays ||
      report.search.stopped_by == sim::StopCause::decided) {
    return "explanations require a complete exhaustive search";
  }
  if (!report.search.complete) {
    return fmt::format("the search is incomplete ({})",
                       format_stop_cause(*report.search.stopped_by));
  }
  for (std::size_t i = 0; i < report.search.properties.size(); ++i) {
    const sim::PropertyResult& property = report.search.properties[i];
    if (property.verdict == sim::Verdict::inconclusive && report.property.value_or(i) == i) {
      return fmt::format("'{}' is inconclusive: {}", property.name, property.explanation);
    }
  }
  return {};
}

// Describes the last violating state of the counterexample.
std::string describe_violating_state(const CheckTarget& target, const ExplanationReport& report) {
  const std::size_t property = *report.property;
  const auto states =
      sim::states_along(*target.space, edges_to_run(report.graph, report.explanation->run));
  const bool leads_to = target.space->property_modality(property) == sim::Modality::leads_to;
  for (std::size_t i = states.size(); i-- > 0;) {
    if (!leads_to && (target.space->check(states[i]) >> property & 1) != 0) continue;
    std::string text = target.space->explain(property, states[i]);
    if (!text.empty()) return text;
  }
  return fmt::format("'{}' does not hold", target.space->property_name(property));
}

std::vector<StepLocation> locate_steps(const CheckTarget& target, const Cause& cause) {
  std::vector<StepLocation> steps;
  if (!target.scenario || cause.early_step.empty()) return steps;
  for (const std::string& label : {cause.early_step, cause.late_step}) {
    for (const scenario::OperatorSpec& op : target.scenario->operators) {
      if (op.name.value != cause.operator_name) continue;
      for (const oper::Step& step : op.steps) {
        if (step.label.value == label) steps.push_back({label, step.label.at.line});
      }
    }
  }
  return steps;
}

// Builds and analyses the event graph. REQUIRES: report.property is violated.
void explain_graph(const CheckTarget& target, const ExplainOptions& options,
                   ExplanationReport& report) {
  const CheckTarget& explored = target.reduced ? *target.reduced : target;
  const sim::Space& space = *explored.space;
  const std::size_t property = *report.property;
  const bool has_faults = dynamic_cast<const sim::SystemSpace*>(&space) != nullptr;
  report.inconclusive_reason = sim::build_event_graph(
      space, {.has_faults = has_faults, .budget = options.budget}, report.graph);
  if (!report.inconclusive_reason.empty()) return;
  const sim::Modality modality = space.property_modality(property);
  if (modality == sim::Modality::leads_to) {
    report.graph = sim::track_obligations(report.graph, property);
  }
  sim::ExplainOptions analysis{.property = property, .budget = options.budget};
  analysis.violation_kind = sim::select_violation_kind(report.graph, property, modality);
  if (options.trace != nullptr) {
    analysis.run = run_to_edges(report.graph, project_trace(space, *options.trace));
  }
  report.explanation = sim::explain(report.graph, analysis);
  if (!report.explanation) {
    report.inconclusive_reason = "the analysis found no complete run that violates the property";
    return;
  }
  report.run = make_timeline(space, make_explained_run(report));
  if (const auto& safe_run = report.explanation->safe_run) {
    report.safe_run = make_timeline(space, edges_to_run(report.graph, *safe_run));
  }
  report.violation = describe_violating_state(explored, report);
  report.cause = find_violation_cause(explored, report.graph, property, *report.explanation);
  report.steps = locate_steps(target, report.cause);
}

ExplanationReport explain_search(const CheckTarget& target, const sim::ExploreResult& search,
                                 std::optional<std::size_t> property, const ExplainOptions& options,
                                 const AnalysisContext& context) {
  ExplanationReport report;
  report.search = search;
  report.property = property;
  report.inconclusive_reason = find_undecided_reason(report);
  if (!report.inconclusive_reason.empty() || !property) return report;
  const sim::PropertyResult& result = search.properties[*property];
  if (result.verdict != sim::Verdict::violated || !result.run) return report;
  if (target.system && target.search == SearchKind::full) {
    report.inconclusive_reason = "explanations require the exact search";
  } else if (search.states > options.max_states) {
    report.inconclusive_reason =
        fmt::format("the state space has {}, above the limit of {} for explanations",
                    format_count(search.states, "state"), format_number(options.max_states));
  } else {
    context.on_progress("analysing the state graph");
    explain_graph(target, options, report);
  }
  return report;
}

}  // namespace

ExplanationReport explain_result(const CheckTarget& target, const CheckResult& result,
                                 const ExplainOptions& options, const AnalysisContext& context) {
  SIM_ASSERT(options.trace == nullptr || !target.reduced);
  const auto property =
      result.selected_property ? result.selected_property : find_reported_property(result);
  return explain_search(target, result.search, property, options, context);
}

ExplanationReport explain_target(const CheckTarget& target, const sim::Trace* trace,
                                 const std::optional<std::string>& property,
                                 const SearchOptions& search, const AnalysisContext& context) {
  SIM_ASSERT(!target.reduced);
  std::optional<std::size_t> index;
  if (property) {
    index = find_property_index(*target.space, *property, "--property");
    require_explainable(target, *index);
  }
  sim::ExploreOptions options = make_explore_options(search, kDefaultMaxGraphStates);
  options.progress = context.on_search_progress;
  const sim::ExploreResult result = slotlab::search(target, ExhaustiveSearch{options}).search;
  return explain_search(target, result, index ? index : find_first_violated(result),
                        {.trace = trace, .max_states = result.states, .budget = search.budget},
                        context);
}

void require_explainable(const CheckTarget& target, std::size_t property) {
  if (target.space->property_modality(property) != sim::Modality::sometimes) return;
  throw InputError(
      fmt::format("cannot explain the 'sometimes' property '{}'; choose an "
                  "'always', 'eventually-always' or 'leads-to' property",
                  target.space->property_name(property)));
}

sim::Run make_explained_run(const ExplanationReport& report) {
  return edges_to_run(report.graph, report.explanation->run);
}

}  // namespace slotlab::explain
