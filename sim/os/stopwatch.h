// The checker's only real clock. It measures wall and CPU time for budgets, progress and reports.
// Results do not depend on it, except that a time budget can stop a search early and leave it
// inconclusive.
#pragma once

#include <cstdint>

namespace slotlab::sim {

class Stopwatch {
 public:
  Stopwatch();
  double seconds() const;      // wall time since construction
  double cpu_seconds() const;  // user and system time of the whole process since construction

 private:
  double wall_start_;
  double cpu_start_;
};

// Returns the peak resident set size of the process, in bytes.
std::uint64_t peak_memory_bytes();

// Returns the current resident set size of the process in bytes, or 0 if it is unavailable.
std::uint64_t resident_bytes();

}  // namespace slotlab::sim
