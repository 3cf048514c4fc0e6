#include "sim/parallel/budget.h"

#include "sim/os/memory.h"

namespace slotlab::sim {

const char* to_text(StopCause cause) {
  switch (cause) {
    case StopCause::interrupt:
      return "interrupt";
    case StopCause::time:
      return "time";
    case StopCause::memory:
      return "memory";
    case StopCause::depth:
      return "depth";
    case StopCause::states:
      return "states";
    case StopCause::decided:
      return "decided";
    case StopCause::delays:
      return "delays";
  }
  return "";
}

std::optional<StopCause> Budget::exhausted() const {
  if (interrupt != nullptr && interrupt->load(std::memory_order_relaxed))
    return StopCause::interrupt;
  if (max_seconds > 0 && stopwatch.seconds() > max_seconds) return StopCause::time;
  if (max_memory_bytes != 0 && os::resident_bytes() > max_memory_bytes) return StopCause::memory;
  return std::nullopt;
}

void Budget::check() const {
  if (const auto reason = exhausted()) throw BudgetExceeded{*reason};
}

}  // namespace slotlab::sim
