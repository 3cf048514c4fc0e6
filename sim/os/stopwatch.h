// Measures wall and CPU time for budgets, progress and reports. Results do not depend on it, except
// that a time budget can stop a search early and leave it inconclusive.
#pragma once

namespace slotlab::os {

class Stopwatch {
 public:
  Stopwatch();
  double seconds() const;      // wall time since construction
  double cpu_seconds() const;  // user and system time of the whole process since construction

 private:
  double wall_start_;
  double cpu_start_;
};

// Returns the CPU time of this process and of the children that it has reaped, in seconds.
double cpu_seconds_with_children();

}  // namespace slotlab::os
