// Synchronization uses atomic waits. Workers wait for a new generation, and the caller waits for
// the busy count to reach zero.
#include "sim/parallel/worker_pool.h"

namespace slotlab::sim {

WorkerPool::WorkerPool(unsigned threads) {
  for (unsigned i = 1; i < threads; ++i) workers_.emplace_back([this] { run_worker(); });
}

WorkerPool::~WorkerPool() {
  stopping_ = true;
  ++generation_;
  generation_.notify_all();
  for (auto& worker : workers_) worker.join();
}

void WorkerPool::run(std::size_t count, const std::function<void(std::size_t)>& task) {
  if (workers_.empty()) {
    for (std::size_t i = 0; i < count; ++i) task(i);
    return;
  }
  task_ = &task;
  count_ = count;
  next_ = 1;
  failure_ = nullptr;
  busy_ = static_cast<std::uint32_t>(workers_.size());
  ++generation_;
  generation_.notify_all();
  run_tasks(0);
  for (std::uint32_t busy = busy_; busy != 0; busy = busy_) busy_.wait(busy);
  if (failure_) std::rethrow_exception(failure_);
}

void WorkerPool::run_worker() {
  std::uint32_t seen = 0;
  while (true) {
    generation_.wait(seen);
    seen = generation_;
    if (stopping_) return;
    run_tasks(next_++);
    if (--busy_ == 0) busy_.notify_all();
  }
}

void WorkerPool::run_tasks(std::size_t first) {
  try {
    for (std::size_t i = first; i < count_; i = next_++) (*task_)(i);
  } catch (...) {
    const std::lock_guard lock(failure_mutex_);
    if (!failure_) failure_ = std::current_exception();
    next_ = count_;  // skip the remaining tasks
  }
}

}  // namespace slotlab::sim
