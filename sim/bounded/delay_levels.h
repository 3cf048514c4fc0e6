// Delay-bounded depth-first search. Level k visits every state that the DelayScheduler can reach
// with at most k delays. Liveness is checked from quiescent states and from cycles.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "sim/bounded/property_monitor.h"

namespace slotlab::sim {

class DelayLevels {
 public:
  // All arguments must outlive the search.
  DelayLevels(const BoundedOptions& options, DelayScheduler& scheduler, PropertyMonitor& monitor,
              WorkMeter& meter);

  // Returns nullopt if the level is complete, and otherwise why it is not.
  // REQUIRES: all lower levels are complete. ERRORS: propagates BudgetExceeded.
  std::optional<StopCause> search(std::uint32_t max_delays);

  // Totals over all levels.
  std::uint64_t states() const { return visited_.size(); }
  std::uint64_t transitions() const { return transitions_; }
  std::uint32_t depth() const { return depth_; }
  const SearchCoverage& coverage() const { return coverage_; }

 private:
  struct Frame {
    ScheduledState state;
    Fingerprint key = 0;
    std::uint32_t delays_left = 0;
    std::size_t path_length = 0;
    std::vector<Choice> choices;
    std::size_t next_choice = 0;
  };
  struct Visit {
    std::uint32_t min_delays = 0;  // a visit with fewer delays left finds nothing new
    std::uint32_t frame = 0;       // its position on the stack at the last visit
  };
  void enter();
  void check_cycle(std::size_t first_frame);
  void record_coverage(const ScheduledState& state);

  const BoundedOptions& options_;
  DelayScheduler& scheduler_;
  PropertyMonitor& monitor_;
  WorkMeter& meter_;
  boost::unordered_flat_map<Fingerprint, Visit, IntegerHash> visited_;
  std::deque<Frame> frames_;  // the stack, followed by at least one frame for reuse
  std::uint32_t height_ = 0;
  std::vector<Action> path_;
  bool is_truncated_ = false;
  std::uint64_t transitions_ = 0;
  std::uint32_t depth_ = 0;
  SearchCoverage coverage_;
};

}  // namespace slotlab::sim
