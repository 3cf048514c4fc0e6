// Threads that each stay on one core, together with the processes that they start.
#pragma once

#include <functional>

namespace slotlab::os {

// Calls work(0) to work(count - 1) on one new thread each, and waits for all of them. The threads
// are pinned to different cores while there are enough. Meanwhile only they handle SIGINT and
// SIGTERM.
// ERRORS: rethrows the exception of the lowest-numbered worker that failed.
void run_pinned_workers(unsigned count, const std::function<void(unsigned worker)>& work);

}  // namespace slotlab::os
