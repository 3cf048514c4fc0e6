// The real clock, for interaction with live servers and external programs. Simulation results must
// not depend on it.
#pragma once

#include <atomic>
#include <cstdint>

namespace slotlab::live {

using Milliseconds = std::int64_t;

Milliseconds real_now();  // milliseconds since an unspecified origin
std::uint64_t real_microseconds();  // microseconds since the same origin
void sleep_for_real(Milliseconds time);

// Thrown when a wait is cancelled.
struct Interrupted {};
// ERRORS: throws Interrupted if `*interrupt` is set before or after the sleep. `interrupt` may be
// null.
void sleep_unless(const std::atomic<bool>* interrupt, Milliseconds time);

}  // namespace slotlab::live
