// The real clock, for interaction with live servers and external programs. Simulation results must
// not depend on it.
#pragma once

#include <cstdint>

namespace slotlab::os {

using Milliseconds = std::int64_t;

Milliseconds monotonic_ms();   // milliseconds since an unspecified origin
std::uint64_t monotonic_us();  // microseconds since the same origin
std::uint64_t unix_time_ms();
void sleep_ms(Milliseconds time);

// Thrown when a wait is cancelled.
struct Interrupted {};

}  // namespace slotlab::os
