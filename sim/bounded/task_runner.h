// Runs batches of tasks of a bounded search on threads or MPI ranks. Each has its own transition
// cache, so tasks exchange runs and fingerprints, never interned states.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/bounded/history_cache.h"
#include "sim/bounded/property_monitor.h"
#include "sim/bounded/routine_events.h"
#include "sim/parallel/batch.h"
#include "sim/parallel/worker_pool.h"

namespace slotlab::sim {

// The data of one thread or rank. Apart from caches, it keeps nothing between tasks.
struct TaskWorker {
  explicit TaskWorker(const BoundedModel& model);
  ScheduledState replay(const RunPrefix& prefix);  // without its history
  ScheduledState replay_with_history(const RunPrefix& prefix);

  SystemSpace space;
  WorkMeter meter;
  DelayScheduler scheduler;
  HistoryCache history;
  PropertyMonitor monitor;
  RoutineEvents routine;
};

// The limits that any worker's transitions have reached.
struct ReachedLimits {
  std::vector<std::uint8_t> bounds;         // parallel to System::bounds()
  std::vector<std::string> approximations;  // by property; see Space::describe_approximation()
  std::string omission;                     // see Space::describe_omission()

  void add(const ReachedLimits& other);
  auto members() { return std::tie(bounds, approximations, omission); }
};

// All ranks must call run() and finish() together.
class TaskRunner {
 public:
  // The arguments must outlive the runner.
  TaskRunner(const BoundedModel& model, const BoundedOptions& options);

  // Calls task(worker, i, results[i]) for each i below `count`, and returns all results on all
  // ranks. Result has members() and a TaskReport named `report`, which this function sets.
  template <class Result, class Task>
  std::vector<Result> run(std::size_t count, const KnownRuns& known, const Task& task) {
    std::vector<Result> results(count);
    distribute(count, [&](TaskWorker& worker, std::size_t i) {
      results[i].report = run_task(worker, known, [&] { task(worker, i, results[i]); });
    });
    share_results(options_.communicator, results);
    return results;
  }
  // Frees the caches that have grown large. This changes no result.
  void trim_caches();
  // Frees all caches.
  ReachedLimits finish();

 private:
  void distribute(std::size_t count, const std::function<void(TaskWorker&, std::size_t)>& task);
  TaskReport run_task(TaskWorker& worker, const KnownRuns& known,
                      const std::function<void()>& task) const;
  void release(std::unique_ptr<TaskWorker>& worker);

  const BoundedModel& model_;
  const BoundedOptions& options_;
  WorkerPool pool_;
  std::vector<std::unique_ptr<TaskWorker>> workers_;  // by thread; created on first use
  ReachedLimits limits_;                              // of the released workers
};

}  // namespace slotlab::sim
