// Delay-bounded depth-first search. Level k visits every state that the DelayScheduler can reach
// with at most k delays.
//
// The pending choices are divided among several stacks. In one batch, each stack is advanced by a
// fixed amount of work against the visited set of the previous batch. The schedule of this work is
// therefore the same for any number of threads or ranks.
#pragma once

#include <optional>
#include <vector>

#include "sim/bounded/delay_table.h"
#include "sim/bounded/result_collector.h"
#include "sim/bounded/task_runner.h"

namespace slotlab::sim {

class DelayLevels {
 public:
  // All arguments must outlive the search.
  DelayLevels(const BoundedModel& model, const BoundedOptions& options, TaskRunner& runner,
              ResultCollector& collector)
      : model_(model), options_(options), runner_(runner), collector_(collector) {}

  // Returns nullopt if the level is complete, and otherwise why it is not.
  // REQUIRES: no higher level has been searched. ERRORS: propagates BudgetExceeded.
  std::optional<StopCause> search(std::uint32_t max_delays);

  // Totals over all levels.
  std::uint64_t states() const { return visited_.size(); }
  std::uint64_t transitions() const { return transitions_; }
  std::uint32_t depth() const { return depth_; }
  const SearchCoverage& coverage() const { return coverage_; }
  std::optional<Forks> take_forks() { return std::move(forks_); }

 private:
  struct Branch;
  struct TaskResult;
  class Task;
  using Stack = std::vector<Branch>;

  static Stack make_stack(std::span<const Fork> starts);
  bool is_visited(Fingerprint key, std::uint32_t delays_left) const;
  void check_memory() const;
  void split_stacks(std::vector<Stack>& stacks) const;
  void merge(TaskResult& result);
  void add_forks(Forks& forks);

  const BoundedModel& model_;
  const BoundedOptions& options_;
  TaskRunner& runner_;
  ResultCollector& collector_;
  // Key of a state -> the fewest delays left with which another visit can find something new.
  DelayTable visited_;
  bool is_truncated_ = false;
  std::uint64_t transitions_ = 0;
  std::uint32_t depth_ = 0;
  SearchCoverage coverage_;
  std::optional<Forks> forks_ = Forks();
  std::uint64_t fork_events_ = 0;
};

}  // namespace slotlab::sim
