#include "sim/os/pinned_workers.h"

#include <sched.h>
#include <sys/resource.h>

#include <algorithm>
#include <future>
#include <thread>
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
void pin_to_core([[maybe_unused]] std::size_t core) {
#ifdef __linux__
  cpu_set_t only;
  CPU_ZERO(&only);
  CPU_SET(core, &only);
  sched_setaffinity(0, sizeof only, &only);
#endif
}

}  // namespace

unsigned available_cores() {
  const auto count = static_cast<unsigned>(list_cores().size());
  return count > 0 ? count : std::max(1U, std::thread::hardware_concurrency());
}

void run_pinned_workers(unsigned count, const std::function<void(unsigned worker)>& work) {
  const std::vector<std::size_t> cores = list_cores();
  std::vector<std::future<void>> workers;  // their destructors wait
  for (unsigned worker = 0; worker < count; ++worker) {
    workers.push_back(std::async(std::launch::async, [&, worker] {
      if (!cores.empty()) pin_to_core(cores[worker % cores.size()]);
      work(worker);
    }));
  }
  for (std::future<void>& worker : workers) worker.get();
}

double cpu_seconds_with_children() {
  double seconds = 0;
  for (const auto who : {RUSAGE_SELF, RUSAGE_CHILDREN}) {
    rusage usage = {};
    getrusage(who, &usage);
    seconds += static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
               static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
  }
  return seconds;
}

}  // namespace slotlab::os
