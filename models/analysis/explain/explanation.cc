// Explains a property violation: explores the state space without inert messages, builds its event
// graph and analyses that with sim/explain.
#include <fmt/format.h>

#include "cli/report/explanation_report.h"
#include "cli/report/progress.h"
#include "models/analysis/check/check.h"
#include "models/analysis/check/trace_replay.h"
#include "models/analysis/explain/reordering.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/system_space.h"
#include "sim/explain/shrink.h"
#include "sim/search/run_path.h"

namespace slotlab::cli {
namespace {

constexpr std::uint64_t kDefaultMaxExplainStates = 200'000;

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

// Returns the index of the named property, or else of the first violated one.
std::optional<std::size_t> choose_property(const CheckTarget& target,
                                           const std::optional<std::string>& property,
                                           const sim::ExploreResult& result) {
  const auto can_explain = [&](std::size_t p) {
    return target.space->property_modality(p) != sim::Modality::sometimes;
  };
  if (property) {
    const std::size_t index = find_property_index(*target.space, *property, "--property");
    if (!can_explain(index)) {
      throw InputError(
          fmt::format("--property: cannot explain the 'sometimes' property '{}'; choose an "
                      "'always', 'eventually-always' or 'leads-to' property",
                      *property));
    }
    return index;
  }
  for (std::size_t p = 0; p < result.properties.size(); ++p) {
    const bool violated = result.properties[p].verdict == sim::Verdict::violated;
    if (can_explain(p) && violated) return p;
  }
  return std::nullopt;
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

std::vector<std::pair<std::string, std::uint32_t>> find_step_lines(const CheckTarget& target,
                                                                   const Cause& cause) {
  std::vector<std::pair<std::string, std::uint32_t>> steps;
  if (target.scenario_text.empty() || cause.early_step.empty()) return steps;
  const scenario::Scenario scenario = scenario::load_text(target.scenario_text, target.name);
  for (const std::string& label : {cause.early_step, cause.late_step}) {
    for (const scenario::OperatorSpec& op : scenario.operators) {
      for (const scenario::StepSpec& step : op.steps) {
        if (step.label.value == label) steps.emplace_back(label, step.label.at.line);
      }
    }
  }
  return steps;
}

void explain_graph(const CheckTarget& target, const sim::Trace* trace, const sim::Budget& budget,
                   ExplanationReport& report) {
  const bool has_faults = dynamic_cast<const sim::SystemSpace*>(target.space.get()) != nullptr;
  report.inconclusive_reason = sim::build_event_graph(
      *target.space, {.has_faults = has_faults, .budget = budget}, report.graph);
  if (!report.inconclusive_reason.empty()) return;
  const sim::Modality modality = target.space->property_modality(*report.property);
  if (modality == sim::Modality::leads_to) {
    report.graph = sim::track_obligations(report.graph, *report.property);
  }
  sim::ExplainOptions options{.property = *report.property, .budget = budget};
  options.violation_kind = sim::select_violation_kind(report.graph, options.property, modality);
  if (trace != nullptr) {
    options.run = run_to_edges(report.graph, project_trace(*target.space, *trace));
  }
  report.explanation = sim::explain(report.graph, options);
  if (!report.explanation) return;
  report.run = make_timeline(*target.space, edges_to_run(report.graph, report.explanation->run));
  if (report.explanation->safe_run) {
    report.safe_run =
        make_timeline(*target.space, edges_to_run(report.graph, *report.explanation->safe_run));
  }
  report.violation = describe_violating_state(target, report);
  report.cause = find_violation_cause(target, report.graph, options.property, *report.explanation);
  report.suggestion = suggest_reordering(target, report.search, options.property, report.cause,
                                         kDefaultMaxExplainStates, budget);
  report.steps = find_step_lines(target, report.cause);
}

}  // namespace

ExplanationReport explain_search_result(const CheckTarget& target, const sim::ExploreResult& search,
                                        std::size_t property, const sim::Budget& budget) {
  ExplanationReport report;
  report.search = search;
  report.property = property;
  explain_graph(target, nullptr, budget, report);
  return report;
}

sim::Run make_explained_run(const ExplanationReport& report) {
  return edges_to_run(report.graph, report.explanation->run);
}

ExplanationReport explain_target(const CheckTarget& target, const sim::Trace* trace,
                                 const std::optional<std::string>& property,
                                 const SearchOptions& search, ProgressLine& progress_line) {
  sim::ExploreOptions options = make_explore_options(search, kDefaultMaxExplainStates);
  options.progress = [&progress_line](const sim::Progress& progress) {
    progress_line.show(progress);
  };
  ExplanationReport report;
  report.search = sim::explore(*target.space, options);
  require_coverage(target, report.search);
  report.property = choose_property(target, property, report.search);
  if (!report.search.complete) {
    report.inconclusive_reason =
        fmt::format("the search is incomplete (reason: {})", report.search.stopped_by);
    return report;
  }
  for (std::size_t p = 0; p < report.search.properties.size(); ++p) {
    const sim::PropertyResult& result = report.search.properties[p];
    if (result.verdict == sim::Verdict::inconclusive && report.property.value_or(p) == p) {
      report.inconclusive_reason =
          fmt::format("'{}' is inconclusive: {}", result.name, result.explanation);
      return report;
    }
  }
  if (report.property) {
    progress_line.show_text("analysing the state graph");
    explain_graph(target, trace, search.budget, report);
  }
  return report;
}

}  // namespace slotlab::cli
