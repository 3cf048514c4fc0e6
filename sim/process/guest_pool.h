// The real processes of a simulation and the memory that they share. This is the coordinator's
// only platform-specific part. Functions throw SimulationError and BudgetExceeded.
#pragma once

#include <memory>
#include <optional>

#include "sim/process/kernel.h"
#include "sim/process/types.h"

namespace slotlab::sim::process {

// A real process, which is suspended between calls. The destructor kills and reaps it.
class Guest {
 public:
  virtual ~Guest() = default;
  virtual int pid() const = 0;
  // Runs the process as `task` until it blocks. If it ends, returns the kind, code and stack.
  virtual std::optional<Termination> run(Ref<Task> task, Duration hang_cpu_time) = 0;
  virtual std::unique_ptr<Guest> copy() = 0;
};

class GuestPool {
 public:
  // The guests share the ownership of their pool.
  static std::shared_ptr<GuestPool> create(bool debuggable);

  virtual ~GuestPool() = default;
  virtual Kernel& kernel() = 0;
  // Loads a program, and suspends it before its constructors run.
  virtual std::unique_ptr<Guest> load(const Program& program) = 0;
};

// Returns totals of zero for the counters of an executable that GCC has built with -fprofile-arcs.
// Returns null for any other executable, or if it is stripped. Each process of a Program with this
// Coverage adds its counters when it ends or is destroyed, in any simulation and on any thread.
std::shared_ptr<Coverage> track_coverage(const std::string& path);

// Adds the totals to the executable's .gcda files, which is where gcov reads them. For this, the
// program runs outside any simulation, and the counters of that run are added too.
// REQUIRES: `program` has a Coverage, and arguments with which it exits at once with status 0.
// ERRORS: throws SimulationError if it does not, or cannot write a file.
void save_coverage(const Program& program);

}  // namespace slotlab::sim::process
