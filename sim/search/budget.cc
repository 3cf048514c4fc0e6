#include "sim/search/budget.h"

namespace slotlab::sim {

const char* Budget::exhausted() const {
  if (interrupt != nullptr && interrupt->load(std::memory_order_relaxed)) return "interrupt";
  if (max_seconds > 0 && stopwatch.seconds() > max_seconds) return "time";
  if (max_memory_bytes != 0 && resident_bytes() > max_memory_bytes) return "memory";
  return nullptr;
}

void Budget::check() const {
  if (const char* const reason = exhausted()) throw BudgetExceeded{reason};
}

}  // namespace slotlab::sim
