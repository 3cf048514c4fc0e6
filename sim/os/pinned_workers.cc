#include "sim/os/pinned_workers.h"

#include <sched.h>

#include <algorithm>
#include <csignal>
#include <future>
#include <vector>

namespace slotlab::os {
namespace {

// Returns the permitted cores, or none if they are unknown. The current one comes first, so that
// several programs with few workers do not all choose the same core.
std::vector<std::size_t> list_cores() {
  std::vector<std::size_t> cores;
#ifdef __linux__
  cpu_set_t permitted;
  if (sched_getaffinity(0, sizeof permitted, &permitted) != 0) return cores;
  const auto first = static_cast<std::size_t>(std::max(sched_getcpu(), 0));
  for (std::size_t i = 0; i < CPU_SETSIZE; ++i) {
    const std::size_t core = (first + i) % CPU_SETSIZE;
    if (CPU_ISSET(core, &permitted)) cores.push_back(core);
  }
#endif
  return cores;
}

// A failure only costs speed.
void pin_to_cores([[maybe_unused]] const std::vector<std::size_t>& cores) {
#ifdef __linux__
  cpu_set_t only;
  CPU_ZERO(&only);
  for (const std::size_t core : cores) CPU_SET(core, &only);
  sched_setaffinity(0, sizeof only, &only);
#endif
}

// Blocks SIGINT and SIGTERM in the calling thread, and in the threads that it starts meanwhile.
class BlockedInterrupts {
 public:
  BlockedInterrupts() {
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    pthread_sigmask(SIG_BLOCK, &signals, &previous_);
  }
  ~BlockedInterrupts() { restore_mask(); }
  BlockedInterrupts(const BlockedInterrupts&) = delete;
  BlockedInterrupts& operator=(const BlockedInterrupts&) = delete;

  // Gives the calling thread the signal mask that was in effect before.
  void restore_mask() const { pthread_sigmask(SIG_SETMASK, &previous_, nullptr); }

 private:
  sigset_t previous_;
};

}  // namespace

PinnedScope::PinnedScope() : permitted_cores_(list_cores()) {
  if (permitted_cores_.size() > 1) pin_to_cores({permitted_cores_.front()});
}

PinnedScope::~PinnedScope() {
  if (permitted_cores_.size() > 1) pin_to_cores(permitted_cores_);
}

void run_pinned_workers(unsigned count, const std::function<void(unsigned worker)>& work) {
  const std::vector<std::size_t> cores = list_cores();
  // The kernel prefers the main thread for a signal. Under load, it can wait for a core while a
  // worker completes and records a run that the signal should have cancelled.
  const BlockedInterrupts blocked;
  std::vector<std::future<void>> workers;  // their destructors wait
  for (unsigned worker = 0; worker < count; ++worker) {
    workers.push_back(std::async(std::launch::async, [&, worker] {
      blocked.restore_mask();
      if (!cores.empty()) pin_to_cores({cores[worker % cores.size()]});
      work(worker);
    }));
  }
  for (std::future<void>& worker : workers) worker.get();
}

}  // namespace slotlab::os
