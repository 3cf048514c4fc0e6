#include "sim/bounded/bounded_search.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "sim/base/assert.h"
#include "sim/base/quantities.h"
#include "sim/bounded/delay_levels.h"
#include "sim/bounded/guided_walks.h"
#include "sim/os/memory.h"

namespace slotlab::sim {
namespace {

class BoundedSearch {
 public:
  BoundedSearch(const BoundedModel& model, const BoundedOptions& options)
      : model_(model),
        options_(options),
        runner_(model, options),
        collector_(model, options),
        levels_(model, options, runner_, collector_),
        walks_(model, options, runner_, collector_) {}

  BoundedResult run() {
    const os::Stopwatch stopwatch;
    ExploreResult& search = result_.search;
    try {
      search.stopped_by = search_levels();
      walks_.search();
    } catch (const BudgetExceeded& error) {
      search.stopped_by = error.reason;
    }
    result_.summary.walks = walks_.count();
    result_.summary.unsettled_walks = walks_.count_unsettled();
    result_.summary.work = collector_.work();
    result_.ends = collector_.ends();
    if (search.stopped_by == StopCause::delays) result_.forks = levels_.take_forks();
    result_.gaps = collector_.gaps();
    result_.needs_longer_links = collector_.needs_longer_links();
    search.properties = collector_.results();
    const ReachedLimits limits = runner_.finish();
    for (std::size_t p = 0; p < search.properties.size(); ++p) decide(p, limits.approximations[p]);
    search.omission = limits.omission;
    search.bounds = model_.system->bounds();
    for (std::size_t i = 0; i < search.bounds.size(); ++i)
      search.bounds[i].hit = limits.bounds[i] != 0;
    search.states = levels_.states();
    search.transitions = levels_.transitions();
    search.depth = levels_.depth();
    const auto states = static_cast<double>(search.states);
    search.collision_probability = std::ldexp(states * states, -65);  // the birthday bound
    search.seconds = stopwatch.seconds();
    search.cpu_seconds = stopwatch.cpu_seconds();
    search.peak_memory_bytes = os::peak_memory_bytes();
    return std::move(result_);
  }

 private:
  StopCause search_levels() {
    result_.summary.level_states.resize(options_.min_delays);
    for (std::uint32_t level = options_.min_delays; level <= options_.max_delays; ++level) {
      if (const auto cause = levels_.search(level)) return *cause;
      result_.summary.level_states.push_back(levels_.states());
      result_.coverage = levels_.coverage();
    }
    return StopCause::delays;
  }

  void decide(std::size_t p, const std::string& approximation) {
    PropertyResult& property = result_.search.properties[p];
    if (property.severity && !approximation.empty()) result_.gaps[p] = approximation;
    // An approximate predicate may wrongly be true, so only an invariant violation remains valid.
    if (property.run && (property.modality == Modality::always || approximation.empty())) return;
    if (!approximation.empty()) result_.gaps[p] = approximation;
    property.verdict = Verdict::inconclusive;
    property.run.reset();
    property.depth.reset();
    property.severity.reset();
    if (!result_.gaps[p].empty()) {
      property.explanation = result_.gaps[p];
    } else if (result_.summary.level_states.empty()) {
      property.explanation =
          fmt::format("level 0 is incomplete (reason: {})", to_text(*result_.search.stopped_by));
    } else if (property.modality == Modality::sometimes) {
      property.explanation = "not reached " + describe_scope();
    } else {
      property.verdict = Verdict::bounded;
      property.explanation = "no violation " + describe_scope();
      if (property.modality == Modality::leads_to && !collector_.was_satisfied(p)) {
        property.explanation += ", vacuously: its premise is never reached";
      }
      if (const std::string& bound = collector_.blocking_bound(p); !bound.empty()) {
        property.explanation += fmt::format(", with no delay after {}", bound);
      }
    }
  }

  std::string describe_scope() const {
    const std::uint64_t walks = result_.summary.walks;
    return format_delay_bound(result_.summary) +
           (walks == 0 ? "" : " or in " + format_count(walks, "walk"));
  }

  const BoundedModel& model_;
  const BoundedOptions& options_;
  TaskRunner runner_;
  ResultCollector collector_;
  DelayLevels levels_;
  GuidedWalks walks_;
  BoundedResult result_;
};

}  // namespace

void SearchCoverage::add(const SearchCoverage& other) {
  injected.resize(std::max(injected.size(), other.injected.size()));
  max_phase.resize(std::max(max_phase.size(), other.max_phase.size()));
  for (std::size_t i = 0; i < other.injected.size(); ++i) injected[i] += other.injected[i];
  for (std::size_t i = 0; i < other.max_phase.size(); ++i) {
    max_phase[i] = std::max(max_phase[i], other.max_phase[i]);
  }
}

BoundedResult search_bounded(const BoundedModel& model, const BoundedOptions& options) {
  return BoundedSearch(model, options).run();
}

std::string format_delay_bound(const BoundedSummary& summary) {
  SIM_ASSERT(!summary.level_states.empty());
  const std::size_t delays = summary.level_states.size() - 1;
  return (delays == 0 ? "with " : "with up to ") + format_count(delays, "delay");
}

}  // namespace slotlab::sim
