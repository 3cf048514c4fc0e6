#include "tools/analysis/fuzz/seed_search.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/input_error.h"
#include "tools/analysis/check/search.h"

namespace slotlab::fuzz {
namespace {

// ERRORS: throws InputError unless a single run can violate a selected property.
std::vector<std::size_t> select_properties(const CheckTarget& target, const RunOptions& options) {
  std::vector<std::size_t> indices;
  bool is_refutable = false;
  for (std::size_t i = 0; i < target.properties.size(); ++i) {
    if (options.property && i != *options.property) continue;
    indices.push_back(i);
    is_refutable = is_refutable || target.properties[i].modality != sim::Modality::sometimes;
  }
  if (is_refutable) return indices;
  throw InputError(
      fmt::format("'{}': no selected property can be violated by a run, expected an "
                  "'always', 'eventually-always' or 'leads-to' check",
                  target.name));
}

SeedResults summarize_walks(const CheckTarget& target, const CheckResult& walked) {
  SeedResults results;
  results.unchecked = walked.unchecked();
  const std::optional<sim::StopCause> cause = walked.search.stopped_by;
  if (cause != sim::StopCause::states) results.stopped_by = cause;  // The levels had no budget.
  if (walked.bounded->walks == 0) return results;
  results.statistics.runs = walked.bounded->walks;
  results.statistics.events = walked.walks.events;
  results.statistics.unsettled_runs = walked.walks.unsettled;
  const sim::SearchCoverage& coverage = walked.walks.coverage;
  for (std::size_t rule = 0; rule < coverage.injected.size(); ++rule) {
    results.statistics.faults.push_back(
        {.name = target.system->spec().faults[rule].name, .injected = coverage.injected[rule]});
  }
  for (const sim::ActorId op : target.roles->operators) {
    results.completed_steps.push_back(coverage.max_phase[sim::index(op)]);
  }
  return results;
}

}  // namespace

SeedResults search_seeds(const CheckTarget& target, const RunOptions& options,
                         const AnalysisContext& context) {
  const std::vector<std::size_t> indices = select_properties(target, options);
  const sim::BoundedOptions walks{.max_level_work = 0,
                                  .max_total_work = UINT64_MAX,
                                  .max_walks = options.runs,
                                  .max_walk_events = static_cast<std::size_t>(options.max_events),
                                  .settles_every_walk = true,
                                  .seed = options.seed,
                                  .stop_at = options.fail_on,
                                  .shrinks_counterexamples = false,
                                  .threads = options.threads,
                                  .budget = options.budget,
                                  .communicator = context.communicator,
                                  .progress = context.on_progress};
  const CheckResult walked = slotlab::search(target, BoundedSearch{walks, indices});
  SeedResults results = summarize_walks(target, walked);
  for (std::size_t i = 0; i < indices.size(); ++i) {
    const sim::PropertyResult& property = walked.search.properties[i];
    if (property.modality == sim::Modality::sometimes) {
      if (property.run) results.reached_goals.push_back(indices[i]);
      continue;
    }
    const bool has_gap = !walked.gaps[i].empty();
    if (has_gap) results.approximation = walked.gaps[i];
    if (has_gap && !property.severity) continue;
    if (property.severity && property.severity < options.fail_on) {
      results.tolerated.push_back({property.name, *property.severity});
    } else if (property.run) {
      results.failures.push_back(
          {.seed = options.seed, .property = indices[i], .run = *property.run});
    }
  }
  return results;
}

}  // namespace slotlab::fuzz
