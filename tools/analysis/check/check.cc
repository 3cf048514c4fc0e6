// Runs the search, and makes its runs ready for a report. A run passes through three targets:
//   target             the user's scenario;
//   run_target         a copy with the initial config epochs and node IDs that the run needs;
//   run_target.pruned  if not null, that copy without most nodes that no step or fault involves.
// The run is found and shrunk in the last of these, and then mapped to the full `run_target`.
#include "tools/analysis/check/check.h"

#include <fmt/format.h>

#include "sim/base/input_error.h"
#include "tools/analysis/check/run_verdicts.h"
#include "tools/analysis/check/search.h"
#include "tools/analysis/check/stages.h"
#include "tools/analysis/check/validation.h"
#include "tools/analysis/check/violation.h"

namespace slotlab {
namespace {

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

// Maps the run of property `index` from the pruned cluster to the full one. Returns false if it
// does not reproduce there, which means that a pruned node affects the result.
bool map_run_to_full_cluster(const CheckTarget& run_target, std::size_t index,
                             sim::PropertyResult& property) {
  const std::size_t events = property.run->actions.size();
  const Timeline timeline = *make_property_timeline(*run_target.pruned, property);
  property.run = validate_counterexample(run_target, timeline, index);
  if (!property.run) return false;
  // Validation has inserted the operators' commands to the pruned nodes, which changes the depth.
  if (property.modality == sim::Modality::always) {
    property.depth = static_cast<std::uint32_t>(
        evaluate_property(run_target, index, *property.run).event.value());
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

CheckResult run_search(const CheckTarget& target, const SearchOptions& options,
                       const AnalysisContext& context) {
  if (!target.is_textbook()) return search_in_stages(target, options, context);
  if (options.max_delays) {
    throw InputError(
        fmt::format("the textbook model '{}' is always searched exhaustively; omit the delay bound",
                    target.name));
  }
  return search(target, ExhaustiveSearch{make_exhaustive_options(target, options, context)});
}

// Shrinks the runs, and adds their outcomes and timelines. Returns false if one does not reproduce
// on the full cluster.
bool prepare_runs(const CheckTarget& target, std::optional<sim::Severity> fail_on,
                  const sim::Budget& budget, CheckResult& result) {
  if (fail_on || has_default_checks(target))
    tolerate_mild_violations(target, fail_on.value_or(sim::Severity::permanent), result);
  shrink_counterexamples(target, budget.scale_time(kSearchShare), result);
  if (!map_runs_to_full_cluster(target, result)) return false;
  for (std::size_t i = 0; i < result.search.properties.size(); ++i) {
    result.timelines.push_back(
        make_property_timeline(find_run_target(target, result, i), result.search.properties[i]));
  }
  return true;
}

// Returns a result without verdicts, since the runs in `found` could not be replayed in time.
CheckResult make_stopped_result(const CheckTarget& target, sim::ExploreResult found,
                                sim::StopCause cause) {
  CheckResult result;
  for (const sim::PropertyResult& each : std::exchange(found.properties, {})) {
    if (each.severity == sim::Severity::permanent) result.unconfirmed_property = each.name;
  }
  result.search = std::move(found);
  result.search.stopped_by = cause;
  result.search.complete = false;
  for (std::size_t i = 0; i < target.space->property_count(); ++i) {
    result.gaps.push_back(format_stop_cause(cause));
    result.search.properties.push_back({.name = target.space->property_name(i),
                                        .modality = target.space->property_modality(i),
                                        .verdict = sim::Verdict::inconclusive,
                                        .explanation = result.gaps[i]});
  }
  result.timelines.resize(result.gaps.size());
  result.violations.resize(result.gaps.size());
  return result;
}

}  // namespace

CheckResult check_target(CheckTarget& target, const SearchOptions& options,
                         const AnalysisContext& context) {
  // Under MPI, only the search has limits, because the ranks would reach others at different
  // points, and then report different runs.
  const sim::Budget budget = context.communicator ? sim::Budget{} : options.budget;
  CheckResult result;
  const auto stop = sim::finish_within(budget, [&] {
    result = run_search(target, options, context);
    if (prepare_runs(target, options.fail_on, budget, result)) return;
    target.pruned = nullptr;  // A pruned node matters after all, so search the full cluster.
    target.pruned_nodes.clear();
    result = run_search(target, options, context);
    prepare_runs(target, options.fail_on, budget, result);
  });
  if (stop) result = make_stopped_result(target, result.search, *stop);
  if (target.pruned) target.settings = target.pruned->settings;  // Report what was searched.
  add_search_limits(target, options, result);
  draw_conclusions(target, result);
  return result;
}

const CheckTarget& find_run_target(const CheckTarget& target, const CheckResult& result,
                                   std::size_t property) {
  return result.origins.empty() ? target : *result.origins.at(property).target;
}

}  // namespace slotlab
