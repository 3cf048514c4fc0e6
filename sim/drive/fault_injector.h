// Places faults between the steps of a procedure, and injects them when they are due.
//
// A window is a range of the procedure's phases, and its length is known only afterwards. So the
// caller first makes its run without the fault, and samples an instant from the times of that run.
// The seed then repeats the run up to that instant. What a fault does is left to the caller.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <span>

#include "sim/random/random.h"
#include "sim/system/fault.h"

namespace slotlab::sim {

// The course of a procedure in one run.
struct PhaseTimes {
  std::span<const Duration> starts;  // by phase, as far as the procedure has got
  Duration end = {};                 // A window that is still open closes then.
};

// The fault is due `offset` after the procedure has reached `phase`, or else when `window` closes.
struct FaultInstant {
  Window window = {};
  std::uint32_t phase = 0;
  Duration offset = {};
};

// Returns for how long the windows are open. One closes when the phase after its last begins.
Duration measure_windows(std::span<const Window> windows, const PhaseTimes& times);

// Every microsecond in which one of the windows is open is equally likely.
// REQUIRES: there is one.
FaultInstant sample_instant(std::span<const Window> windows, const PhaseTimes& times,
                            Random& random);

// For runs that look for races and count nothing: the fault follows one of the phases up to `last`
// at once, within a millisecond, or within `max_delay`. REQUIRES: window.first <= last.
FaultInstant sample_race(const Window& window, std::uint32_t last, Duration max_delay,
                         Random& random);

class FaultInjector {
 public:
  using Task = std::function<void()>;
  struct Entry {
    FaultInstant instant;
    std::function<std::uint32_t()> get_phase;  // of the procedure, now
    Task inject;                               // It is called at most once.
    bool is_armed = false, is_done = false;
  };

  // `set_timer` is that of the run's event loop. Its tasks must not outlive the injector.
  explicit FaultInjector(std::function<void(Duration, Task)> set_timer)
      : set_timer_(std::move(set_timer)) {}

  Entry& add(Entry entry) { return entries_.emplace_back(std::move(entry)); }
  void update();         // Call it at the start, and after each step of a procedure.
  void arm_remaining();  // also those whose phase the procedure has not reached
  static void inject_now(Entry& entry);  // unless its window has yet to open

  void schedule(Duration delay, const Task& task);  // such as a recovery
  bool is_idle() const { return pending_ == 0; }    // No fault or such task is scheduled.

 private:
  void arm(Entry& entry);

  std::function<void(Duration, Task)> set_timer_;
  std::list<Entry> entries_;  // The timers refer to its elements.
  std::size_t pending_ = 0;
};

}  // namespace slotlab::sim
