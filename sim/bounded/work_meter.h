// Counts the work of a bounded search, polls its budget and reports its progress.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "sim/bounded/bounded_search.h"

namespace slotlab::sim {

// Approximate costs, relative to one cached transition.
inline constexpr std::uint64_t kCacheMissWork = 4;
inline constexpr std::uint64_t kContinuationWork = 2000;  // Space::find_blocking_bound()

class WorkMeter {
 public:
  // `options` must outlive the meter. `describe` returns the progress line.
  WorkMeter(const BoundedOptions& options, std::function<std::string()> describe);

  // Collective: all ranks must add the same amounts in the same order.
  // ERRORS: throws BudgetExceeded on all ranks if the budget of any rank is exhausted.
  void add(std::uint64_t work) {
    total_ += work;
    if (total_ >= next_poll_) poll();
  }
  std::uint64_t total() const { return total_; }
  // Like add(), but also throws if `extra_bytes` more would exceed the memory budget.
  void poll(std::uint64_t extra_bytes = 0);

 private:
  const BoundedOptions& options_;
  std::function<std::string()> describe_;
  std::uint64_t total_ = 0;
  std::uint64_t next_poll_ = 0;
  double reported_seconds_;
};

}  // namespace slotlab::sim
