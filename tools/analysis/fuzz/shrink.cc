#include "tools/analysis/fuzz/shrink.h"

#include <fmt/format.h>

#include "sim/base/quantities.h"
#include "sim/explain/explain.h"
#include "sim/statespace/concretize.h"
#include "sim/statespace/system_space.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stages.h"

namespace slotlab::fuzz {
namespace {

constexpr std::uint64_t kMaxMinimizationStates = 50'000;  // State limit of find_minimal_run().

const sim::System* find_system(const sim::Space& space) {
  const auto* system_space = dynamic_cast<const sim::SystemSpace*>(&space);
  return system_space == nullptr ? nullptr : &system_space->system();
}

// Returns the counterexample with the fewest faults, then the fewest events, in the reduced space.
// Returns nullopt if the property is not an invariant or the search is incomplete.
std::optional<sim::Run> find_minimal_run(const CheckTarget& target, std::size_t property,
                                         const sim::Budget& budget) {
  const sim::Space& reduced = *target.space;
  if (reduced.property_modality(property) != sim::Modality::always) return std::nullopt;
  const GraphSearch request{{.budget = budget, .max_states = kMaxMinimizationStates}};
  if (!slotlab::search(target, request).search.complete) return std::nullopt;
  sim::EventGraph graph;
  const bool has_faults = find_system(reduced) != nullptr;
  if (!sim::build_event_graph(reduced, {.has_faults = has_faults, .budget = budget}, graph)
           .empty()) {
    return std::nullopt;
  }
  const sim::LabelMask all = sim::allow_all(graph);
  const sim::Outcome outcome =
      sim::compute_outcome(graph, property, sim::ViolationKind::any_state, all);
  const auto edges = sim::find_cheapest_run(graph, outcome, all, {0}, outcome.violating);
  if (!edges) return std::nullopt;
  sim::Run run;
  for (const std::uint32_t edge : *edges) run.actions.push_back(graph.action[edge]);
  return run;
}

// Shrinks the runs of one target by removing and reordering events.
class RunShrinker {
 public:
  RunShrinker(const CheckTarget& target, const sim::Run& original, std::size_t property,
              const sim::Budget& budget, const AnalysisContext& context)
      : full_space_(target.full_space()),
        options_{.property = property, .system = find_system(*full_space_), .budget = budget} {
    options_.progress = [&context](const sim::RunCost& cost) {
      context.on_progress(fmt::format("shrinking: {}, {}", format_count(cost.faults, "fault"),
                                      format_count(cost.events, "event")));
    };
    if (!target.system) return;  // A textbook model has no severities.
    const sim::Property& violated = target.properties[property];
    const sim::RunClassifier classify = make_bounded_model(target).make_classifier();
    options_.accept = [&violated, classify, severity = classify(violated, original)](
                          const sim::Run& run) { return classify(violated, run) >= severity; };
  }

  const sim::Space& full_space() const { return *full_space_; }
  sim::RunCost cost(const sim::Run& run) const { return sim::compute_cost(run, options_.system); }
  bool is_as_severe(const sim::Run& run) const { return !options_.accept || options_.accept(run); }
  sim::Run shrink_run(const sim::Run& run) const {
    const sim::Run prefix = *sim::extract_counterexample(*full_space_, run, options_.property);
    return sim::shrink(*full_space_, is_as_severe(prefix) ? prefix : run, options_);
  }
  ShrinkResult shrink_with_costs(const sim::Run& run) const {
    ShrinkResult result{.run = shrink_run(run), .summary = {}};
    result.summary.before = cost(run);
    result.summary.after = cost(result.run);
    if (!options_.budget.exhausted()) result.summary.minimality = Minimality::local;
    return result;
  }

 private:
  const std::unique_ptr<sim::Space> full_space_;
  sim::ShrinkOptions options_;
};

}  // namespace

ShrinkResult shrink_locally(const CheckTarget& target, const sim::Run& run, std::size_t property,
                            const sim::Budget& budget, const AnalysisContext& context) {
  return RunShrinker(target, run, property, budget, context).shrink_with_costs(run);
}

ShrinkResult shrink_counterexample(const CheckTarget& target, const sim::Run& run,
                                   std::size_t property, const sim::Budget& budget,
                                   const AnalysisContext& context) {
  const RunShrinker shrinker(target, run, property, budget, context);
  ShrinkResult result = shrinker.shrink_with_costs(run);
  ShrinkSummary& summary = result.summary;
  if (summary.minimality == Minimality::unknown) return result;
  if (const auto best = find_minimal_run(target, property, budget)) {
    const sim::RunCost min_cost = shrinker.cost(*best);
    sim::Run candidate =
        shrinker.shrink_run(concretize(*target.space, shrinker.full_space(), *best));
    const sim::RunCost cost = shrinker.cost(candidate);
    if (cost < summary.after && shrinker.is_as_severe(candidate)) {
      result.run = std::move(candidate);
      summary.after = cost;
    }
    if (summary.after.faults == min_cost.faults && summary.after.events == min_cost.events) {
      summary.minimality = Minimality::global;
      return result;
    }
  }
  if (budget.exhausted()) summary.minimality = Minimality::unknown;
  return result;
}

}  // namespace slotlab::fuzz
