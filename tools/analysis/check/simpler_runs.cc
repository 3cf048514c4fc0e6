// The first counterexample found may have two crashes where one suffices, and a random walk does
// not show how many delays are needed. RunSimplifier searches the low levels again, with a limit on
// faults. It returns no run, because OrderSearch keeps the best one that any search finds.
#include <algorithm>

#include "tools/analysis/check/order_search.h"
#include "tools/analysis/check/stages.h"

namespace slotlab {
namespace {

class RunSimplifier {
 public:
  RunSimplifier(OrderSearch& search, std::size_t property, std::uint64_t work_limit)
      : search_(search),
        known_(*search.properties()[property].kept_run),
        work_limit_(work_limit),
        request_(search.make_request()) {
    // The request lists the properties that may yet fail. If only one failure is reported, one of
    // theirs will do as well. Otherwise only `property` is of interest.
    if (!search.settings().ends_at_first_failure) request_.properties.clear();
    request_.properties.push_back(property);
    request_.options.stop_at = known_.result.severity;
  }

  // Keeps to the cheap levels that every check searches, which are those up to kRequiredDelays.
  void try_fewer_faults() {
    const auto last = std::min(search_.requested_delays().value_or(UINT32_MAX), kRequiredDelays);
    for (std::uint32_t faults = 0; faults < count_faults(*known_.result.run); ++faults) {
      for (std::uint32_t level = known_.min_delays; level <= last; ++level) {
        for (std::size_t order = 0; order < search_.orders().size(); ++order)
          try_level(level, order, faults);
      }
    }
  }

  // The lowest level that has such a run gives the exact number of delays.
  void find_exact_delays() {
    if (known_.has_exact_delays || !is_affordable(known_.min_delays)) return;
    for (std::uint32_t level = known_.min_delays; level <= kMaxDefaultDelays; ++level)
      try_level(level, known_.order, count_faults(*known_.result.run));
  }

 private:
  // The cheap levels are always tried. A new, higher level first repeats the last complete one, so
  // it is hopeless if that, in one order, takes over half of the remaining work.
  bool is_affordable(std::uint32_t level) const {
    const StageProgress& progress = search_.progress();
    if (level <= kRequiredDelays || level != progress.next_level()) return true;
    const std::uint64_t work_needed = 2 * progress.last_level_work / search_.orders().size();
    return work_needed <= progress.remaining_work(work_limit_);
  }

  void try_level(std::uint32_t level, std::size_t order, std::uint32_t max_faults) {
    if (is_done_) return;
    request_.options.max_faults = max_faults;
    request_.options.max_delays = level;
    request_.options.max_level_work = search_.progress().remaining_work(work_limit_);
    const sim::ExploreResult found = search_.search_order(order, request_);
    const auto is_as_severe = [&](auto& each) { return each.severity >= known_.result.severity; };
    is_done_ = std::ranges::any_of(found.properties, is_as_severe) || !has_completed_levels(found);
  }

  OrderSearch& search_;
  const FoundRun known_;  // The counterexample to improve on.
  const std::uint64_t work_limit_;
  BoundedSearch request_;
  bool is_done_ = false;  // An equally severe run has been found, or the work is used up.
};

}  // namespace

void simplify_counterexamples(OrderSearch& search, std::uint64_t budget) {
  std::optional<sim::Severity> worst;
  for (const PropertyEvidence& each : search.properties()) worst = std::max(worst, each.severity());
  // A search for the first failure shows no run for a milder violation.
  if (!worst || (search.settings().ends_at_first_failure && !search.has_failure())) return;
  const std::uint64_t work_limit = search.progress().work() + std::max(budget / 6, kMinUsefulWork);
  for (std::size_t p = 0; p < search.properties().size() && !search.is_cancelled(); ++p) {
    if (search.properties()[p].severity() != worst) continue;
    RunSimplifier simplifier(search, p, work_limit);
    if (search.properties()[p].prefers_fewer_faults) simplifier.try_fewer_faults();
    simplifier.find_exact_delays();
  }
}

}  // namespace slotlab
