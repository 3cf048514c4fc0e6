#include "sim/os/stopwatch.h"

#include <sys/resource.h>

#include <chrono>

namespace slotlab::os {

namespace {

double wall_now() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

double timeval_to_seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) * 1e-6;
}

double cpu_now(int who = RUSAGE_SELF) {
  rusage usage{};
  getrusage(who, &usage);
  return timeval_to_seconds(usage.ru_utime) + timeval_to_seconds(usage.ru_stime);
}

}  // namespace

Stopwatch::Stopwatch() : wall_start_(wall_now()), cpu_start_(cpu_now()) {}

double Stopwatch::seconds() const { return wall_now() - wall_start_; }

double Stopwatch::cpu_seconds() const { return cpu_now() - cpu_start_; }

#ifdef RUSAGE_CHILDREN  // WebAssembly has no child processes.
double cpu_seconds_with_children() { return cpu_now() + cpu_now(RUSAGE_CHILDREN); }
#endif

}  // namespace slotlab::os
