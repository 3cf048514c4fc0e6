#include "sim/os/clock.h"

#include <chrono>
#include <thread>

namespace slotlab::live {

std::uint64_t real_microseconds() {
  const auto since = std::chrono::steady_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(since).count());
}

Milliseconds real_now() { return static_cast<Milliseconds>(real_microseconds() / 1000); }

void sleep_for_real(Milliseconds time) {
  std::this_thread::sleep_for(std::chrono::milliseconds(time));
}

void sleep_unless(const std::atomic<bool>* interrupt, Milliseconds time) {
  if (interrupt != nullptr && *interrupt) throw Interrupted{};
  sleep_for_real(time);
  if (interrupt != nullptr && *interrupt) throw Interrupted{};
}

}  // namespace slotlab::live
