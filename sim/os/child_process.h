// Starts and controls child processes.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/os/sleep_interceptor.h"

namespace slotlab::os {

// A program that runs in its own process group, without input. The destructor kills it, and so does
// the kernel if the thread that started it exits first.
class ChildProcess {
 public:
  static constexpr int kExecFailed = 127;  // the exit status if the program cannot be executed

  // The descriptor `output` receives both output streams; -1 discards them. If `interceptor` is not
  // null, it intercepts the program's sleeps.
  // ERRORS: throws InputError if no process can be created.
  explicit ChildProcess(std::vector<std::string> args, int output = -1,
                        const SleepInterceptor* interceptor = nullptr);
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // Also kills the rest of the process group. Has no effect once the exit has been observed,
  // because the process ID may be reused.
  void kill() const;

  // Blocks until the process exits. Returns its exit status, or 128 plus the fatal signal.
  int wait();
  // Returns a descriptor that becomes readable when the process exits. The caller closes it.
  // ERRORS: throws InputError if the kernel does not support this (before Linux 5.3).
  int open_exit_descriptor() const;

  struct Activity {
    bool is_runnable = false;     // a thread computes, or waits for a CPU or a disk
    sim::Duration cpu_time = {};  // of the threads that still exist, in steps of a clock tick
  };
  // Inspects all threads of the process and of its descendants. The result is not atomic.
  Activity read_activity() const;

 private:
  pid_t pid_ = 0;
  std::optional<int> exit_status_;
};

// Returns the absolute path of a program. A name without a slash is looked up in PATH.
// ERRORS: throws InputError if that lookup fails.
std::string find_executable(const std::string& program);

}  // namespace slotlab::os
