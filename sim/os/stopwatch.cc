// No other file of the checker may read the wall clock.
#include "sim/os/stopwatch.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>

namespace slotlab::sim {

namespace {

double wall_now() {
  return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count();
}

double timeval_to_seconds(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) * 1e-6;
}

double cpu_now() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return timeval_to_seconds(usage.ru_utime) + timeval_to_seconds(usage.ru_stime);
}

}  // namespace

Stopwatch::Stopwatch() : wall_start_(wall_now()), cpu_start_(cpu_now()) {}

double Stopwatch::seconds() const { return wall_now() - wall_start_; }

double Stopwatch::cpu_seconds() const { return cpu_now() - cpu_start_; }

std::uint64_t peak_memory_bytes() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  return static_cast<std::uint64_t>(usage.ru_maxrss) * 1024;  // Linux counts in KiB
}

std::uint64_t resident_bytes() {
  static const int file = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);  // kept open for reuse
  char text[128];
  const ssize_t size = pread(file, text, sizeof(text) - 1, 0);
  text[std::max<ssize_t>(size, 0)] = '\0';
  unsigned long pages = 0;
  const int found = std::sscanf(text, "%*u %lu", &pages);
  return found == 1 ? pages * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE)) : 0;
}

}  // namespace slotlab::sim
