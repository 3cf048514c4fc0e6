// check_target() runs the search, shortens its counterexamples, and lists its assumptions.
// The search may change the user's target in two ways. It tries other initial config epochs and
// node IDs, and find_run_target() returns the copy in which a run was found. It also prunes most
// bystanders, the nodes that no step or fault involves. A target's `pruned` is that smaller
// cluster, or null. Its runs are replayed on the full cluster before they are reported.
#include "tools/analysis/check/check.h"

#include <fmt/format.h>

#include "models/scenario/budgets.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stages.h"
#include "tools/analysis/check/validation.h"
#include "tools/analysis/check/violation.h"

namespace slotlab {
namespace {

// Appends the limits in `options` to the scenario's bounds, since both restrict the search.
void add_option_bounds(const SearchOptions& options, std::uint64_t max_states,
                       sim::ExploreResult& result) {
  const auto add = [&](const std::string& name, sim::StopCause reason) {
    result.bounds.push_back({.name = name, .hit = result.stopped_by == reason});
  };
  if (options.max_depth) add(fmt::format("depth {}", *options.max_depth), sim::StopCause::depth);
  if (options.max_states || result.stopped_by == sim::StopCause::states) {
    add(format_count(max_states, "state"), sim::StopCause::states);
  }
  const sim::Budget& budget = options.budget;
  if (budget.max_memory_bytes != 0)
    add(format_bytes(budget.max_memory_bytes) + " of memory", sim::StopCause::memory);
  if (budget.max_seconds > 0) add(fmt::format("{:g} s", budget.max_seconds), sim::StopCause::time);
}

std::optional<Timeline> make_property_timeline(const CheckTarget& target,
                                               const sim::PropertyResult& property) {
  if (!property.run) return std::nullopt;
  if (target.is_textbook()) return make_timeline(*target.full_space(), *property.run);
  Timeline timeline = make_timeline(target.system, *property.run);
  // A report hides routine events such as gossip, but not the event that violates the property.
  // Events count from 1. A cycle has no such event, hence 0.
  const std::size_t deciding_event = timeline.cycle_start ? 0 : property.depth.value_or(0);
  mark_routine_events(target, deciding_event, timeline);
  return timeline;
}

// Counts the events before the first violating state. REQUIRES: `run` violates the invariant.
std::uint32_t count_events_to_violation(const CheckTarget& target, std::size_t property,
                                        const sim::Run& run) {
  sim::World world(target.system);
  std::uint32_t events = 0;
  while (target.properties[property].holds(world)) {
    world.take(run.actions[events++], sim::TraceLevel::none);
  }
  return events;
}

// Maps the run of property `index` from the pruned cluster to the full one. Returns false if it
// does not reproduce there, which means that a pruned node affects the result.
bool map_run_to_full_cluster(const CheckTarget& target, std::size_t index,
                             sim::PropertyResult& property) {
  const std::size_t events = property.run->actions.size();
  const Timeline timeline = *make_property_timeline(*target.pruned, property);
  property.run = validate_counterexample(target, timeline, index);
  if (!property.run) return false;
  // Validation has inserted the operators' commands to the pruned nodes, which changes the depth.
  if (property.modality == sim::Modality::always) {
    property.depth = count_events_to_violation(target, index, *property.run);
  } else if (property.depth) {
    *property.depth += static_cast<std::uint32_t>(property.run->actions.size() - events);
  }
  return true;
}

// Returns false if a run of the pruned cluster does not reproduce on the full one.
bool map_runs_to_full_cluster(const CheckTarget& target, CheckResult& result) {
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    const CheckTarget& run_target = find_run_target(target, result, i);
    if (!property.run || !run_target.pruned) continue;
    if (!map_run_to_full_cluster(run_target, i, property)) return false;
  }
  return true;
}

// Whether the search has shown that the verdicts do not depend on `assumption`: it has tried all
// orders of the epochs or IDs, or no run has reached a limit such as "at most 2 elections".
bool is_needless_assumption(const scenario::Assumption& assumption, const CheckResult& result) {
  if (assumption.name == "initial-order") return result.varies_epochs;
  if (assumption.name == "node-ids") return result.varies_ids;
  return std::ranges::any_of(result.search.bounds, [&](const sim::Bound& bound) {
    const std::optional<scenario::Assumption> limit = scenario::describe_budget(bound.budget);
    return limit && limit->name == assumption.name && !bound.hit;
  });
}

// Returns the scenario's assumptions that still matter, followed by those that the search has made.
std::vector<scenario::Assumption> select_assumptions(const CheckTarget& target,
                                                     const CheckResult& result) {
  if (target.is_textbook()) return {};
  std::vector<scenario::Assumption> list = target.after_pruning().assumptions;
  list.insert(list.end(), result.assumptions.begin(), result.assumptions.end());
  std::erase_if(list, [&](const auto& each) { return is_needless_assumption(each, result); });
  if (target.system->link_count() > 0 && !result.search.bounds.empty()) {
    const sim::Bound& link_capacity = result.search.bounds.back();  // sim::System lists it last.
    if (link_capacity.hit) list.push_back({"link-capacity", "at most " + link_capacity.name});
  }
  if (!result.unreached_step.empty()) list.push_back({"unreached-steps", result.unreached_step});
  const auto is_bounded_non_invariant = [](const sim::PropertyResult& property) {
    return property.verdict == sim::Verdict::bounded && property.modality != sim::Modality::always;
  };
  if (std::ranges::any_of(result.search.properties, is_bounded_non_invariant)) {
    list.push_back(
        {"bounded-liveness", "liveness checked on a sample of the fair continuations of each run"});
  }
  if (target.pruned) list.push_back({"pruned-nodes", "pruned: " + target.pruned_description});
  // A bounded search does not delay the gossip of the bystanders that remain after pruning.
  if (result.bounded && !result.search.complete &&
      !make_bounded_model(target.after_pruning()).bystanders.empty()) {
    list.push_back({"bystanders", "routine gossip with uninvolved nodes is on time"});
  }
  return list;
}

// The search has found only a mild violation of the property at `index`. Returns the verdict on
// whether it can also be violated permanently.
sim::PropertyResult judge_permanent_violations(const CheckResult& result, std::size_t index) {
  const sim::PropertyResult& found = result.search.properties[index];
  const auto make_result = std::bind_front(make_property_result, found.name, found.modality);
  // Only a bounded search goes on to look for a more severe violation after the first one. Its
  // `gaps` say why it may have missed one, such as "the search stopped early".
  const std::string doubt =
      result.bounded ? result.gaps[index] : "the search for a permanent violation is incomplete";
  if (!doubt.empty()) return make_result(sim::Verdict::inconclusive, doubt);
  if (result.always_recovers)  // A separate exhaustive search has proved that each violation ends.
    return make_result(sim::Verdict::holds, "apart from transient violations");
  return make_result(sim::Verdict::bounded,
                     "no permanent violation " + sim::format_delay_bound(*result.bounded));
}

// The default properties fail only on permanent damage. Moves the other violations to `tolerated`.
void tolerate_mild_violations(const CheckTarget& target, CheckResult& result) {
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    sim::PropertyResult& property = result.search.properties[i];
    if (property.verdict != sim::Verdict::violated || !property.run) continue;
    const properties::Violation violation =
        select_outcome(find_run_target(target, result, i).after_pruning(), i, *property.run);
    if (violation.severity == sim::Severity::permanent) continue;
    result.tolerated.push_back(violation);
    property = judge_permanent_violations(result, i);
  }
}

CheckResult run_search(const CheckTarget& target, const SearchOptions& options,
                       const AnalysisContext& context) {
  if (options.allow_bounded && !target.is_textbook())
    return search_in_stages(target, options, context);
  if (options.max_delays && target.is_textbook()) {
    throw InputError(
        fmt::format("the textbook model '{}' is always searched exhaustively; omit the delay bound",
                    target.name));
  }
  return search(target.after_pruning(),
                ExhaustiveSearch{make_exhaustive_options(target, options, context)});
}

}  // namespace

CheckResult check_target(CheckTarget& target, const SearchOptions& options,
                         const AnalysisContext& context) {
  CheckResult result = run_search(target, options, context);
  if (has_default_checks(target)) tolerate_mild_violations(target, result);
  // This shortens the counterexamples. Under MPI it gets no limit on time or memory, because the
  // ranks would reach it at different points, and then report different runs.
  summarize_violations(target, context.communicator ? sim::Budget{} : options.budget, result);
  if (!map_runs_to_full_cluster(target, result)) {
    target.pruned = nullptr;  // A pruned node matters after all, so search the full cluster.
    target.pruned_nodes.clear();
    return check_target(target, options, context);
  }
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    result.timelines.push_back(
        make_property_timeline(find_run_target(target, result, i), result.search.properties[i]));
  }
  if (target.pruned) target.settings = target.pruned->settings;  // Report what was searched.
  // The assumptions come from the scenario's own bounds, so those of the options are added later.
  result.assumptions = select_assumptions(target, result);
  add_option_bounds(options, choose_max_states(target, options), result.search);
  result.initial_states = target.space->initial().size();
  draw_conclusions(target, result);
  return result;
}

const CheckTarget& find_run_target(const CheckTarget& target, const CheckResult& result,
                                   std::size_t property) {
  return result.origins.empty() ? target : *result.origins.at(property).target;
}

}  // namespace slotlab
