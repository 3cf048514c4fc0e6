// The first counterexample found may have two crashes where one suffices, and a random walk does
// not show how many delays are needed. So the low levels are searched again, with a limit on
// faults. No run is returned, because OrderSearch keeps the best one that any search finds.
//   level N  all runs with up to N delays, such as late messages
//   order    one choice of the initial config epochs and node IDs
#include <algorithm>

#include "tools/analysis/check/order_search.h"
#include "tools/analysis/check/stages.h"

namespace slotlab {
namespace {

// The main search has completed level 2, say, and has stopped before the optional level 3. Returns
// whether `level` is that next level, and is too expensive even for the single order of a known
// run. A level is assumed to cost at least twice as much as the one before it.
bool is_level_out_of_reach(OrderSearch& search, std::uint32_t level, std::uint64_t work_limit) {
  const StageProgress& progress = search.progress();
  const std::uint64_t work_per_order = 2 * progress.last_level_work / search.orders().size();
  return level > kRequiredDelays && level == progress.next_level() &&
         work_per_order > progress.remaining_work(work_limit);
}

void simplify_counterexample(OrderSearch& search, std::size_t property, std::uint64_t work_limit) {
  const FoundRun known = *search.properties()[property].kept_run;
  const std::uint32_t known_faults = count_faults(*known.result.run);
  // The request starts with the undecided properties. If each property gets its own verdict, they
  // are irrelevant here. If only one failure is reported, a simpler run of any of them will do.
  BoundedSearch request = search.make_request();
  if (!search.settings().ends_at_first_failure) request.properties.clear();
  request.properties.push_back(property);
  request.options.stop_at = known.result.severity;
  // Searches one level for an equally severe run. It gives up when the work is used up.
  const auto finds_run_or_gives_up = [&](std::uint32_t level, std::size_t order,
                                         std::uint32_t max_faults) {
    request.options.max_faults = max_faults;
    request.options.max_delays = level;
    request.options.max_level_work = search.progress().remaining_work(work_limit);
    const sim::ExploreResult found = search.search_order(order, request);
    const auto is_as_severe = [&](auto& each) { return each.severity >= known.result.severity; };
    return std::ranges::any_of(found.properties, is_as_severe) || !has_completed_levels(found);
  };

  // First try fewer faults, unless OrderSearch would not keep such a run. Use only the cheap levels
  // that every check requires. Those below `min_delays` are known to have no such run.
  const bool wants_fewer_faults = search.properties()[property].prefers_fewer_faults;
  const auto last_level = std::min(search.requested_delays().value_or(UINT32_MAX), kRequiredDelays);
  for (std::uint32_t faults = 0; wants_fewer_faults && faults < known_faults; ++faults) {
    for (std::uint32_t level = known.min_delays; level <= last_level; ++level) {
      for (std::size_t order = 0; order < search.orders().size(); ++order)
        if (finds_run_or_gives_up(level, order, faults)) return;
    }
  }
  // Then keep the faults. The lowest level that has such a run gives the exact number of delays.
  if (known.has_exact_delays || is_level_out_of_reach(search, known.min_delays, work_limit)) return;
  for (std::uint32_t level = known.min_delays; level <= kMaxDefaultDelays; ++level)
    if (finds_run_or_gives_up(level, known.order, known_faults)) return;
}

}  // namespace

void simplify_counterexamples(OrderSearch& search, std::uint64_t budget) {
  std::optional<sim::Severity> worst;
  for (const PropertyEvidence& each : search.properties()) worst = std::max(worst, each.severity());
  // A failure is a permanent violation. A search for the first failure reports no other run.
  if (!worst || (search.settings().ends_at_first_failure && !search.has_failure())) return;
  // The verdict is already known, so a simpler run is worth only a small part of the budget.
  const std::uint64_t work_limit = search.progress().work() + std::max(budget / 6, kMinUsefulWork);
  for (std::size_t p = 0; p < search.properties().size() && !search.is_cancelled(); ++p) {
    if (search.properties()[p].severity() == worst) simplify_counterexample(search, p, work_limit);
  }
}

}  // namespace slotlab
