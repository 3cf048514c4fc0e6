// A fixed-size thread pool for parallel loops. With one thread, tasks run in order on the calling
// thread, without locking. Otherwise task 0 runs on the calling thread, and the assignment of the
// other tasks to threads is nondeterministic.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace slotlab::sim {

class WorkerPool {
 public:
  // `threads` includes the calling thread. REQUIRES: threads >= 1.
  explicit WorkerPool(unsigned threads);
  ~WorkerPool();
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  unsigned threads() const { return static_cast<unsigned>(workers_.size()) + 1; }

  // Runs task(0) to task(count - 1) once each and waits for them to finish.
  // ERRORS: rethrows the first exception from a task, after all threads have stopped.
  void run(std::size_t count, const std::function<void(std::size_t)>& task);

 private:
  void run_worker();
  void run_tasks(std::size_t first);

  std::vector<std::thread> workers_;
  const std::function<void(std::size_t)>* task_ = nullptr;
  std::size_t count_ = 0;
  std::atomic<std::size_t> next_{0};
  std::atomic<std::uint32_t> generation_{0};  // incremented to wake the workers
  std::atomic<std::uint32_t> busy_{0};        // workers that have not finished this generation
  std::atomic<bool> stopping_{false};
  std::mutex failure_mutex_;
  std::exception_ptr failure_;
};

}  // namespace slotlab::sim
