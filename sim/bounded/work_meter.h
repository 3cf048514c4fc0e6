// Counts the work of one thread and polls its budget. Cache misses are not counted, because they
// depend on the tasks that the thread has run before.
#pragma once

#include <cstdint>

#include "sim/parallel/budget.h"

namespace slotlab::sim {

class WorkMeter {
 public:
  explicit WorkMeter(const Budget& budget = {}) : budget_(budget) {}

  // ERRORS (both functions): throws BudgetExceeded soon after the budget is exhausted.
  void add(std::uint64_t work) {
    total_ += work;
    poll(work);
  }
  // Accounts for time that does not count as work.
  void poll(std::uint64_t work) {
    constexpr std::uint64_t kWorkBetweenPolls = 4096;
    since_poll_ += work;
    if (since_poll_ < kWorkBetweenPolls) return;
    since_poll_ = 0;
    budget_.check();
  }
  std::uint64_t total() const { return total_; }

 private:
  Budget budget_;
  std::uint64_t total_ = 0;
  std::uint64_t since_poll_ = 0;
};

}  // namespace slotlab::sim
