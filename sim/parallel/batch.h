// Computes a batch of independent results on threads and ranks. The results are in the order of the
// tasks, however the work was divided.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <type_traits>
#include <vector>

#include "sim/os/pinned_workers.h"
#include "sim/parallel/budget.h"
#include "sim/parallel/communicator.h"
#include "sim/parallel/worker_pool.h"

namespace slotlab::sim {

struct Workers {
  unsigned threads = 1;           // at least 1
  Communicator* ranks = nullptr;  // null for a single process
  bool is_pinned = false;  // each thread is new and stays on one core, as sim/process requires
  bool threads_per_rank = false;  // otherwise each rank has one thread

  unsigned local_threads() const { return ranks == nullptr || threads_per_rank ? threads : 1; }
  // A measure of the parallelism that is equal on all ranks.
  std::size_t count() const { return ranks == nullptr ? threads : ranks->size(); }
};

// Gives every rank the results of all. Rank i % size has computed results[i].
// REQUIRES: put_object() can serialize a Result.
template <class Result>
void share_results(Communicator* ranks, std::vector<Result>& results) {
  if (ranks == nullptr) return;
  SendBuffer outgoing;
  for (std::size_t i = ranks->rank(); i < results.size(); i += ranks->size()) {
    put_object(outgoing, results[i]);
  }
  const auto received = ranks->all_gather(outgoing);
  std::vector<BufferReader> readers(received.begin(), received.end());
  for (std::size_t i = 0; i < results.size(); ++i)
    take_object(readers[i % ranks->size()], results[i]);
}

// Returns the results of task(0) to task(count - 1), computed in this process. Each thread calls
// and destroys its own copy of `task`, so the task may keep state that is bound to a thread.
// ERRORS: rethrows an exception of a task, after skipping the tasks that have not started.
template <class Task>
auto run_local_batch(const Workers& workers, std::size_t count, const Task& task) {
  using Result = std::invoke_result_t<Task&, std::size_t>;
  static_assert(!std::is_same_v<Result, bool>, "threads cannot share a std::vector<bool>");
  std::vector<Result> results(count);
  std::atomic<std::size_t> next = 0;
  struct SkipRemaining {
    std::atomic<std::size_t>& next;
    std::size_t end;
    ~SkipRemaining() { next = end; }
  };
  const auto work = [&, caller = BudgetScope::current()](std::size_t) {
    const BudgetScope scope({}, /*grace_seconds=*/0, caller);
    const SkipRemaining on_exit{next, count};
    Task own = task;
    for (std::size_t i = next++; i < count; i = next++) results[i] = own(i);
  };
  const auto threads =
      static_cast<unsigned>(std::clamp<std::size_t>(count, 1, workers.local_threads()));
  if (workers.is_pinned) {
    os::run_pinned_workers(threads, work);
  } else {
    WorkerPool(threads).run(threads, work);
  }
  return results;
}

// Calls `work` on a new thread that stays on one core, where simulated binaries are much faster.
inline void run_pinned(const std::function<void()>& work) {
  os::run_pinned_workers(1, [&, caller = BudgetScope::current()](unsigned) {
    const BudgetScope scope({}, /*grace_seconds=*/0, caller);
    work();
  });
}

// Like run_local_batch(), but the ranks divide the tasks round-robin, and all return all results.
// A task must return its errors as values, so that all ranks stop together.
template <class Task>
auto run_batch(const Workers& workers, std::size_t count, const Task& task) {
  using Result = std::invoke_result_t<Task&, std::size_t>;
  Communicator* const ranks = workers.ranks;
  auto results = run_local_batch(workers, count, [ranks, own = Task(task)](std::size_t i) mutable {
    return ranks == nullptr || i % ranks->size() == ranks->rank() ? own(i) : Result();
  });
  share_results(ranks, results);
  return results;
}

}  // namespace slotlab::sim
