// The sleeps of a program that we have started, so that they can pass on a clock of ours. The
// kernel asks before one begins and is told that it is over (seccomp_unotify(2)). That is sound for
// a sleep, of which nothing is promised but that it lasts at least so long; other ways to wait, for
// a file or a lock, are left alone.
#pragma once

#include <cstdint>
#include <optional>

#include "sim/time/instant.h"

namespace slotlab::live {

class Sleeps {
 public:
  Sleeps();
  ~Sleeps();
  Sleeps(const Sleeps&) = delete;
  Sleeps& operator=(const Sleeps&) = delete;

  // In the child, between fork and exec. Where the kernel refuses, sleeps take their real time.
  void share() const;
  // In the parent, once, after that. What says when there is a sleep to end; -1: they are real.
  int take();

  struct Sleep {
    std::uint64_t id = 0;
    sim::Duration time;
  };
  bool are_over() const;  // the program has ended
  // The one that waits; none: there is none, or it is left to take its real time.
  std::optional<Sleep> next() const;
  void end(const Sleep& sleep) const;

 private:
  int looked_at() const;  // what poll() says
  void answer(std::uint64_t id, std::uint32_t flags) const;
  int ends_[2] = {-1, -1};  // of a pair of sockets
  int listener_ = -1;
};

}  // namespace slotlab::live
