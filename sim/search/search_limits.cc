// Work done between chunks: checking limits, reporting progress and growing the visited set.
#include <algorithm>

#include "sim/os/memory.h"
#include "sim/search/search.h"

namespace slotlab::sim {

// Returns the reason to stop (see Budget::exhausted), if any. Also grows the visited set when
// necessary.
std::optional<StopCause> Search::check_limits() {
  states_bytes_ =
      std::max(states_bytes_, visited_.bytes() + log_.bytes() + current_.bytes() + next_.bytes());
  if (communicator_.rank() == 0) report_progress();
  const std::uint64_t max_memory = budget_.max_memory_bytes;
  if (const auto stop_reason = budget_.exhausted()) return stop_reason;
  if (max_memory != 0 && memory_bytes() > max_memory) return StopCause::memory;
  if (!visited_.should_grow()) return std::nullopt;
  const std::uint64_t growth =
      (visited_.bytes_after_growth() + VisitedSet::kGrowthOverheadBytes - visited_.bytes()) *
      growing_ranks_;
  if (max_memory != 0 && memory_used() + growth > max_memory) return StopCause::memory;
  visited_.grow();
  return std::nullopt;
}

void Search::report_progress() {
  constexpr double kProgressSeconds = 0.5;
  if (!options_.progress || budget_.stopwatch.seconds() - progress_at_ < kProgressSeconds) return;
  progress_at_ = budget_.stopwatch.seconds();
  options_.progress({.states = states_,
                     .depth = level_,
                     .frontier = level_end_ - first_,
                     .memory_bytes = memory_bytes(),
                     .seconds = progress_at_,
                     .round = round_});
}

// Sums the tail of a geometric series with the ratio of the last two level sizes. This tends to
// overestimate, because levels usually shrink at an increasing rate.
std::optional<std::uint64_t> Search::estimate_states_left() const {
  const std::size_t count = level_sizes_.size();
  if (count < 3) return std::nullopt;
  const std::uint64_t before = level_sizes_[count - 2];
  const std::uint64_t last = level_sizes_[count - 1];
  if (last >= before || before >= level_sizes_[count - 3]) return std::nullopt;
  return last * last / (before - last);
}

bool Search::is_state_limit_reached() const {
  return (level_expanded_ % kStateLimitInterval == 0 && states_ >= options_.max_states) ||
         states_ > kMaxStateCount / 16 * 15;
}

// Both values underestimate: our accounting omits allocator overhead and the program itself, and
// the resident size omits untouched pages.
std::uint64_t Search::memory_used() const { return std::max(memory_bytes(), os::resident_bytes()); }

// Estimates the process total from this rank, since states are spread evenly over the threads.
std::uint64_t Search::memory_bytes() const {
  return (visited_.bytes() + log_.bytes() + current_.bytes() + next_.bytes() + RecentSet::bytes() +
          successors_.changes.capacity() * sizeof(ComponentChange) +
          candidates_.capacity() * sizeof(Candidate) +
          local_states_.capacity() * sizeof(std::uint32_t)) *
             ranks_in_process_ +
         space_.memory_bytes();
}

}  // namespace slotlab::sim
