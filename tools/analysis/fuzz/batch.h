// Computes a batch of independent results on threads or MPI ranks.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <vector>

#include "sim/os/pinned_workers.h"
#include "sim/parallel/communicator.h"

namespace slotlab::fuzz {

// Runs each task on a thread that stays on one core, as simulations require.
struct PinnedPool {
  unsigned threads = 1;

  void run(std::size_t count, const std::function<void(std::size_t)>& task) const {
    std::atomic<std::size_t> next = 0;
    os::run_pinned_workers(threads, [&](unsigned) {
      for (std::size_t i = next++; i < count; i = next++) task(i);
    });
  }
};

// Returns compute(0) to compute(count - 1) on every rank. Ranks split the batch round-robin;
// `ranks` is null for a single process. `pool` has the run() of sim::WorkerPool.
// REQUIRES: sim::put_object() can serialize Result.
template <class Result, class Pool>
std::vector<Result> run_batch(std::size_t count, Pool& pool, sim::Communicator* ranks,
                              const std::function<Result(std::size_t)>& compute) {
  std::vector<Result> batch(count);
  pool.run(count, [&](std::size_t i) {
    if (ranks == nullptr || i % ranks->size() == ranks->rank()) batch[i] = compute(i);
  });
  if (ranks == nullptr) return batch;
  sim::SendBuffer outgoing;
  for (std::size_t i = ranks->rank(); i < count; i += ranks->size()) {
    sim::put_object(outgoing, batch[i]);
  }
  const auto received = ranks->all_gather(outgoing);
  std::vector<sim::BufferReader> readers(received.begin(), received.end());
  for (std::size_t i = 0; i < count; ++i) sim::take_object(readers[i % ranks->size()], batch[i]);
  return batch;
}

}  // namespace slotlab::fuzz
