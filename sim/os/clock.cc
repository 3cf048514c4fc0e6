#include "sim/os/clock.h"

#include <chrono>

namespace slotlab::os {

std::uint64_t monotonic_us() {
  const auto elapsed = std::chrono::steady_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(elapsed / std::chrono::microseconds(1));
}

std::uint64_t unix_time_ms() {
  const auto elapsed = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(elapsed / std::chrono::milliseconds(1));
}

}  // namespace slotlab::os
