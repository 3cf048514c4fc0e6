// How far the searches of one scenario have got. There is an exhaustive search, and a bounded one
// that goes level by level. Level N has the runs with up to N delays, such as late messages. Effort
// is measured as work, about one unit per transition, which is the same on every machine.
#pragma once

#include "sim/bounded/bounded_search.h"

namespace slotlab {

inline constexpr std::uint32_t kMaxDefaultDelays = 2;  // The last level, unless the user sets one.
inline constexpr std::uint64_t kMinUsefulWork = 20'000;  // A shorter search finds too little.

struct StageProgress {
  bool has_explored_all_states = false;      // Whether an exhaustive search has finished.
  std::uint64_t exhaustive_state_limit = 0;  // Of the latest exhaustive search; 0 before the first.
  sim::ExploreResult exhaustive_counts;      // The states and transitions of that search.

  std::optional<sim::ExploreResult> level_counts;  // The same for the latest level that was begun.
  std::uint64_t last_level_work = 0;               // What the highest complete level has cost.
  sim::BoundedSummary summary;  // The size of each complete level, and the work so far.

  sim::SearchCoverage coverage;  // The steps and faults that some run has reached.
  sim::StopCause limited_by = sim::StopCause::states;  // Why the latest incomplete search ended.
  std::optional<sim::StopCause> cancelled_by;  // An interrupt, or the limit on time or memory.

  std::uint32_t next_level() const {
    return static_cast<std::uint32_t>(summary.level_states.size());
  }
  bool has_completed_level(std::uint32_t level) const { return level < next_level(); }
  std::uint64_t work() const { return summary.work; }
  std::uint64_t remaining_work(std::uint64_t limit) const {
    return limit - std::min(limit, work());
  }
};

}  // namespace slotlab
