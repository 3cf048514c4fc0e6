// Intercepts a child process's sleeps, so that they elapse in virtual time. The kernel notifies the
// parent of each sleep, and the parent completes it (seccomp_unotify(2)). This is sound because a
// sleep guarantees only a minimum duration. Waits for files or locks are not intercepted.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/time/instant.h"

namespace slotlab::os {

class SleepInterceptor {
 public:
  SleepInterceptor();
  ~SleepInterceptor();
  SleepInterceptor(const SleepInterceptor&) = delete;
  SleepInterceptor& operator=(const SleepInterceptor&) = delete;

  // Call in the child, between fork and exec. If the kernel rejects the filter, sleeps take real
  // time.
  void install() const;
  // Call once in the parent, after fork. Returns a descriptor that is readable while a sleep is
  // pending, or -1 if interception is unavailable.
  int receive_listener();

  struct Sleep {
    std::uint64_t id = 0;
    sim::Duration time;
  };
  bool has_child_exited() const;
  // Returns the pending sleep, or nullopt if there is none or it was left to the kernel.
  std::optional<Sleep> next() const;
  void complete(const Sleep& sleep) const;
  // Lets the sleep take real time.
  void release(const Sleep& sleep) const;

 private:
  int poll_events() const;  // the listener's revents; does not block
  void respond(std::uint64_t id, std::uint32_t flags) const;
  int sockets_[2] = {-1, -1};  // socket pair that passes the listener to the parent
  int listener_ = -1;
};

}  // namespace slotlab::os
