// Explains a property violation: explores the state space without inert messages, builds its event
// graph and analyses that with sim/explain.
#include <fmt/format.h>

#include "cli/report/explanation_report.h"
#include "models/analysis/explain/reordering.h"
#include "cli/report/progress.h"
#include "models/analysis/check/trace_replay.h"
#include "models/analysis/check/check.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/system_space.h"
#include "sim/explain/shrink.h"
#include "sim/search/run_path.h"

namespace slotlab::cli {
namespace {

constexpr std::uint64_t kExplainedStatesMax = 200'000;

// Converts a run from initial state 0 to edge indices of `graph`.
std::vector<std::uint32_t> edges_of(const sim::EventGraph& graph, const sim::Run& run) {
  std::vector<std::uint32_t> edges;
  std::uint32_t state = 0;
  for (const sim::Action action : run.actions) {
    const std::uint32_t edge = graph.edge_of(state, action);
    SIM_ASSERT(edge != UINT32_MAX, std::string("the run is not a path in the graph"));
    edges.push_back(edge);
    state = graph.target[edge];
  }
  return edges;
}

sim::Run run_of_edges(const sim::EventGraph& graph, const std::vector<std::uint32_t>& edges) {
  sim::Run run;
  for (const std::uint32_t edge : edges) run.actions.push_back(graph.action[edge]);
  return run;
}

// Returns the index of the named property, or else of the first violated one.
std::optional<std::size_t> choose_property(const Subject& subject,
                                           const std::optional<std::string>& property,
                                           const sim::ExploreResult& result) {
  const auto explicable = [&](std::size_t p) {
    return subject.space->property_modality(p) != sim::Modality::sometimes;
  };
  if (property) {
    const std::size_t named = property_named(*subject.space, *property, "--property");
    if (!explicable(named)) {
      throw InputError(
          fmt::format("--property: cannot explain the 'sometimes' property '{}'; choose an "
                      "'always', 'eventually-always' or 'leads-to' property",
                      *property));
    }
    return named;
  }
  for (std::size_t p = 0; p < result.properties.size(); ++p) {
    const bool violated = result.properties[p].verdict == sim::Verdict::violated;
    if (explicable(p) && violated) return p;
  }
  return std::nullopt;
}

// Describes the last violating state of the counterexample.
std::string what_is_wrong(const Subject& subject, const ExplanationReport& explained) {
  const std::size_t property = *explained.property;
  const auto states =
      sim::states_along(*subject.space, run_of_edges(explained.graph, explained.why->run));
  const bool leads_to = subject.space->property_modality(property) == sim::Modality::leads_to;
  for (std::size_t i = states.size(); i-- > 0;) {
    if (!leads_to && (subject.space->check(states[i]) >> property & 1) != 0) continue;
    std::string text = subject.space->explain(property, states[i]);
    if (!text.empty()) return text;
  }
  return fmt::format("'{}' does not hold", subject.space->property_name(property));
}

std::vector<std::pair<std::string, std::uint32_t>> lines_of_steps(const Subject& subject,
                                                                  const Cause& cause) {
  std::vector<std::pair<std::string, std::uint32_t>> steps;
  if (subject.scenario_text.empty() || cause.early.empty()) return steps;
  const scenario::Scenario scenario = scenario::load_text(subject.scenario_text, subject.name);
  for (const std::string& label : {cause.early, cause.late}) {
    for (const scenario::OperatorSpec& op : scenario.operators) {
      for (const scenario::StepSpec& step : op.steps) {
        if (step.label.value == label) steps.emplace_back(label, step.label.at.line);
      }
    }
  }
  return steps;
}

void explain_graph(const Subject& subject, const sim::Trace* trace, const sim::Budget& budget,
                   ExplanationReport& explained) {
  const bool has_faults = dynamic_cast<const sim::SystemSpace*>(subject.space.get()) != nullptr;
  explained.gave_up = sim::build_event_graph(
      *subject.space, {.has_faults = has_faults, .budget = budget}, explained.graph);
  if (!explained.gave_up.empty()) return;
  const sim::Modality modality = subject.space->property_modality(*explained.property);
  if (modality == sim::Modality::leads_to) {
    explained.graph = sim::with_debts(explained.graph, *explained.property);
  }
  sim::ExplainOptions how{.property = *explained.property, .budget = budget};
  how.question = sim::question_of(explained.graph, how.property, modality);
  if (trace != nullptr) {
    how.run = edges_of(explained.graph, abstract(*subject.space, *trace));
  }
  explained.why = sim::explain(explained.graph, how);
  if (!explained.why) return;
  explained.run = tell(*subject.space, run_of_edges(explained.graph, explained.why->run));
  if (explained.why->safe_run) {
    explained.safe_run =
        tell(*subject.space, run_of_edges(explained.graph, *explained.why->safe_run));
  }
  explained.what = what_is_wrong(subject, explained);
  explained.cause = cause_of(subject, explained.graph, how.property, *explained.why);
  explained.remedy = other_order(subject, explained.search, how.property, explained.cause,
                                 kExplainedStatesMax, budget);
  explained.steps = lines_of_steps(subject, explained.cause);
}

}  // namespace

ExplanationReport explain_found(const Subject& subject, const sim::ExploreResult& found,
                                std::size_t property, const sim::Budget& budget) {
  ExplanationReport explained;
  explained.search = found;
  explained.property = property;
  explain_graph(subject, nullptr, budget, explained);
  return explained;
}

sim::Run run_explained(const ExplanationReport& explained) {
  return run_of_edges(explained.graph, explained.why->run);
}

ExplanationReport explain_subject(const Subject& subject, const sim::Trace* trace,
                                  const std::optional<std::string>& property,
                                  const SearchOptions& search, ProgressLine& line) {
  sim::ExploreOptions how = explore_options(search, kExplainedStatesMax);
  how.progress = [&line](const sim::Progress& progress) { line.show(progress); };
  ExplanationReport explained;
  explained.search = sim::explore(*subject.space, how);
  require_coverage(subject, explained.search);
  explained.property = choose_property(subject, property, explained.search);
  if (!explained.search.complete) {
    explained.gave_up = fmt::format("the search is incomplete (reason: {})", explained.search.stopped_by);
    return explained;
  }
  for (std::size_t p = 0; p < explained.search.properties.size(); ++p) {
    const sim::PropertyResult& result = explained.search.properties[p];
    if (result.verdict == sim::Verdict::inconclusive && explained.property.value_or(p) == p) {
      explained.gave_up = fmt::format("'{}' is inconclusive: {}", result.name, result.explanation);
      return explained;
    }
  }
  if (explained.property) {
    line.show_text("analysing the state graph");
    explain_graph(subject, trace, search.budget, explained);
  }
  return explained;
}

}  // namespace slotlab::cli
