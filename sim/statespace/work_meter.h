// Counts the work of one thread and polls its budget. Cache misses are not counted, because they
// depend on the tasks that the thread has run before.
#pragma once

#include <cstdint>

#include "sim/parallel/budget.h"

namespace slotlab::sim {

class WorkMeter {
 public:
  // ERRORS: as BudgetScope::check().
  void add(std::uint64_t work) {
    constexpr std::uint64_t kWorkBetweenPolls = 4096;
    total_ += work;
    if (total_ < next_poll_) return;
    next_poll_ = total_ + kWorkBetweenPolls;
    BudgetScope::check();
  }
  std::uint64_t total() const { return total_; }

 private:
  std::uint64_t total_ = 0;
  std::uint64_t next_poll_ = 0;
};

}  // namespace slotlab::sim
