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

enum class Attempt : std::uint8_t { found_run, found_none, gave_up };

// Returns a request that stops at a run as severe as the counterexample of `property`.
BoundedSearch make_simplifying_request(const OrderSearch& search, std::size_t property) {
  // The request starts with the undecided properties. If each property gets its own verdict, they
  // are irrelevant here. If only one failure is reported, a simpler run of any of them will do.
  BoundedSearch request = search.make_request();
  if (!search.settings().ends_at_first_failure) request.properties.clear();
  request.properties.push_back(property);
  request.options.stop_at = search.properties()[property].severity();
  return request;
}

Attempt attempt_level(OrderSearch& search, BoundedSearch request, std::uint32_t level,
                      std::size_t order, std::uint64_t work_limit) {
  request.options.max_delays = level;
  request.options.max_level_work = search.progress().remaining_work(work_limit);
  const sim::ExploreResult found = search.search_order(order, request);
  const auto is_as_severe = [&](auto& each) { return each.severity >= request.options.stop_at; };
  if (std::ranges::any_of(found.properties, is_as_severe)) return Attempt::found_run;
  return has_completed_levels(found) ? Attempt::found_none : Attempt::gave_up;
}

// Uses only the cheap levels that every check requires. Those below `min_delays` have no such run.
Attempt search_fewer_faults(OrderSearch& search, BoundedSearch request, const FoundRun& known,
                            std::uint64_t work_limit) {
  const std::uint32_t last_level = std::min(search.progress().required_level, kRequiredDelays);
  for (std::uint32_t faults = 0; faults < count_faults(*known.result.run); ++faults) {
    request.options.max_faults = faults;
    for (std::uint32_t level = known.min_delays; level <= last_level; ++level) {
      for (std::size_t order = 0; order < search.orders().size(); ++order) {
        const Attempt attempt = attempt_level(search, request, level, order, work_limit);
        if (attempt != Attempt::found_none) return attempt;
      }
    }
  }
  return Attempt::found_none;
}

// The lowest level that has a run like `known` gives the exact number of delays. No bound of the
// user applies: with one, only levels are searched, and their runs already have that number.
void search_exact_delays(OrderSearch& search, BoundedSearch request, const FoundRun& known,
                         std::uint64_t work_limit) {
  // The main search may have left out an optional level because of its cost. Begin that level only
  // if one order is affordable, assuming that it costs twice as much as the level before it.
  const StageProgress& progress = search.progress();
  const std::uint32_t first_level = known.min_delays;
  const bool was_left_out = first_level > kRequiredDelays && first_level == progress.next_level();
  const std::uint64_t expected_work = 2 * progress.last_level_work / search.orders().size();
  if (was_left_out && expected_work > progress.remaining_work(work_limit)) return;

  request.options.max_faults = count_faults(*known.result.run);
  for (std::uint32_t level = first_level; level <= kMaxDefaultDelays; ++level) {
    if (attempt_level(search, request, level, known.order, work_limit) != Attempt::found_none)
      return;
  }
}

void simplify_counterexample(OrderSearch& search, std::size_t property, std::uint64_t work_limit) {
  const FoundRun known = *search.properties()[property].kept_run;  // A search may replace it.
  const BoundedSearch request = make_simplifying_request(search, property);
  if (search.properties()[property].prefers_fewer_faults) {
    if (search_fewer_faults(search, request, known, work_limit) != Attempt::found_none) return;
  }
  if (!known.has_exact_delays) search_exact_delays(search, request, known, work_limit);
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
