// Threads that each stay on one core, together with the processes that they start.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

namespace slotlab::os {

// Calls work(0) to work(count - 1) on one new thread each, and waits for all of them. The threads
// are pinned to different cores while there are enough. Meanwhile only they handle SIGINT and
// SIGTERM.
// ERRORS: rethrows the exception of the lowest-numbered worker that failed.
void run_pinned_workers(unsigned count, const std::function<void(unsigned worker)>& work);

// Keeps the calling thread on its present core while it exists. That thread must destroy it.
class PinnedScope {
 public:
  PinnedScope();
  ~PinnedScope();
  PinnedScope(const PinnedScope&) = delete;
  PinnedScope& operator=(const PinnedScope&) = delete;

 private:
  std::vector<std::size_t> permitted_cores_;
};

}  // namespace slotlab::os
