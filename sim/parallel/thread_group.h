// A group of threads with one Communicator each. They exchange buffers without copying.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <vector>

#include "sim/parallel/communicator.h"
#include "sim/parallel/worker_pool.h"

namespace slotlab::sim {

class ThreadGroup {
 public:
  // `shared_space` is the value returned by Communicator::is_single_process().
  explicit ThreadGroup(unsigned size, bool shared_space = true);
  ~ThreadGroup();

  unsigned size() const { return pool_.threads(); }
  Communicator& rank(unsigned rank);
  // Runs task(rank) concurrently for all ranks and waits for them to finish.
  // ERRORS: rethrows the first exception. The other ranks are cancelled at their next barrier.
  void run(const std::function<void(unsigned)>& task);

 private:
  class ThreadCommunicator;
  struct Cancelled {};  // thrown at a barrier after another rank has failed

  void wait_at_barrier();  // blocks until all ranks have arrived

  WorkerPool pool_;
  std::vector<std::unique_ptr<ThreadCommunicator>> ranks_;
  std::atomic<std::uint32_t> arrived_{0};
  std::atomic<std::uint32_t> generation_{0};  // incremented to release the barrier
  std::atomic<bool> failed_{false};
};

}  // namespace slotlab::sim
