#include "sim/os/clock.h"

#include <chrono>
#include <thread>

namespace slotlab::os {

std::uint64_t monotonic_us() {
  const auto elapsed = std::chrono::steady_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(elapsed / std::chrono::microseconds(1));
}

std::uint64_t unix_time_ms() {
  const auto elapsed = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(elapsed / std::chrono::milliseconds(1));
}

Milliseconds monotonic_ms() { return static_cast<Milliseconds>(monotonic_us() / 1000); }

void sleep_ms(Milliseconds time) { std::this_thread::sleep_for(std::chrono::milliseconds(time)); }

}  // namespace slotlab::os
