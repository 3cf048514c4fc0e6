// The first counterexample found may have two crashes where one suffices, and a random walk does
// not show how many delays are needed. These functions search the low levels again, with a limit on
// faults. They return no run, because OrderSearch keeps the best one that any search finds.
#include <algorithm>

#include "tools/analysis/check/order_search.h"
#include "tools/analysis/check/stages.h"

namespace slotlab {
namespace {

void simplify_counterexample(OrderSearch& search, std::size_t property, std::uint64_t work_limit) {
  const FoundRun known = *search.properties()[property].worst;
  const std::uint32_t known_faults = count_faults(*known.result.run);
  BoundedSearch request = search.make_request();
  // If only one failure is reported, that of a still undecided property will do as well.
  if (!search.settings().ends_at_first_failure) request.properties.clear();
  request.properties.push_back(property);
  request.options.stop_at = known.result.severity;

  // Returns true if there is nothing more to do: it has found as severe a run, or run out of work.
  const auto try_level = [&](std::size_t order, std::uint32_t faults, std::uint32_t delays) {
    request.options.max_faults = faults;
    request.options.max_delays = delays;
    request.options.max_level_work = search.work_until(work_limit);
    const sim::ExploreResult found = search.search_order(order, request);
    const bool is_complete = found.stopped_by == sim::StopCause::delays;
    const auto is_as_severe = [&](auto& each) { return each.severity >= known.result.severity; };
    return !is_complete || std::ranges::any_of(found.properties, is_as_severe);
  };

  // First try fewer faults, in every order. The levels below known.delays have no such run.
  const bool tries_fewer_faults = search.properties()[property].prefers_fewer_faults;
  const auto max_delays =
      std::min(search.requested_delays().value_or(kRequiredDelays), kRequiredDelays);
  for (std::uint32_t faults = 0; tries_fewer_faults && faults < known_faults; ++faults) {
    for (std::uint32_t delays = known.delays; delays <= max_delays; ++delays) {
      for (std::size_t order = 0; order < search.orders().size(); ++order) {
        if (try_level(order, faults, delays)) return;
      }
    }
  }

  // Then find the exact number of delays. The search of a new level first repeats the one below, so
  // it is hopeless if that alone takes half of the work.
  const bool needs_new_level =
      known.delays > kRequiredDelays && known.delays == search.next_level();
  const std::uint64_t min_work = 2 * search.last_level_work() / search.orders().size();
  const bool is_hopeless = needs_new_level && min_work > search.work_until(work_limit);
  if (known.has_exact_delays || is_hopeless) return;
  for (std::uint32_t delays = known.delays; delays <= kMaxDefaultDelays; ++delays) {
    if (try_level(known.order, known_faults, delays)) return;
  }
}

}  // namespace

void simplify_counterexamples(OrderSearch& search, std::uint64_t budget) {
  std::optional<sim::Severity> worst;
  for (const PropertyEvidence& each : search.properties()) worst = std::max(worst, each.severity());
  // A search for the first failure shows no run for a milder violation.
  if (!worst || (search.settings().ends_at_first_failure && !search.has_failure())) return;
  const std::uint64_t work_limit = search.work() + std::max(budget / 6, kMinUsefulWork);
  for (std::size_t p = 0; p < search.properties().size() && !search.is_cancelled(); ++p) {
    if (search.properties()[p].severity() == worst) simplify_counterexample(search, p, work_limit);
  }
}

}  // namespace slotlab
