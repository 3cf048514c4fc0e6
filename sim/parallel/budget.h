// Resource limits for one invocation: wall time, process memory and an interrupt flag. One budget
// covers all searches and the work around them. Every long-running operation polls it, including
// the computation of a single transition.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>

#include "sim/os/stopwatch.h"

namespace slotlab::sim {

// Why a search ended before it was complete.
enum class StopCause : std::uint8_t {
  interrupt,
  time,
  memory,
  depth,
  states,
  decided,  // all verdicts were already final
  delays,   // all runs within the delay bound were explored (sim/bounded)
};
const char* to_text(StopCause cause);  // the name of the enumerator

struct Budget {
  std::uint64_t max_memory_bytes = 0;            // 0: unlimited
  double max_seconds = 0;                        // 0: unlimited
  const std::atomic<bool>* interrupt = nullptr;  // set from a signal handler
  os::Stopwatch stopwatch = {};                  // measures the elapsed time

  // Returns `interrupt`, `time` or `memory` if the budget is exhausted.
  std::optional<StopCause> exhausted() const;
  // ERRORS: throws BudgetExceeded if the budget is exhausted.
  void check() const;
};

// Thrown to abandon a computation. The caller that started it reports the partial result.
struct BudgetExceeded {
  StopCause reason;  // as returned by Budget::exhausted()
};

}  // namespace slotlab::sim
