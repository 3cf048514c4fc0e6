#include "sim/parallel/budget.h"

#include <array>

#include "sim/os/memory.h"

namespace slotlab::sim {

const char* to_text(StopCause cause) {
  constexpr std::array kNames = {"interrupt", "time",    "memory", "depth",
                                 "states",    "decided", "delays"};
  return kNames.at(static_cast<std::size_t>(cause));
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
